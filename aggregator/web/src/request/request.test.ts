import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fromHex } from '../../verifier/bytes.ts';
import { H } from '../../verifier/hash.ts';
import { noteHash } from '../../verifier/index.ts';
import { signSecp256k1 } from '../../verifier/signature.ts';
import { requestLink } from './link.ts';
import { choosePeers } from './peers.ts';
import { type Asked, refusal } from './refusal.ts';
import { parseRequest, requestFault, requestURI, type PaymentRequest } from './request.ts';
import { shopOf } from './shop.ts';

interface Vectors {
  valid: { name: string; uri: string; network: string; payee: string; asset: string; amount: string; note: string; note_hash: string; expires: string; peers: string[] }[];
  pasted: { name: string; text: string; uri: string }[];
  links: { uri: string; page: string; since: number; link: string; shop: string; return_url: string; key: string; shop_link: string }[];
  invalid: { name: string; uri: string; says: string }[];
}

const vectors = JSON.parse(readFileSync(new URL('../../../../client/request/testdata/requests.json', import.meta.url), 'utf8')) as Vectors;

test('requests are read and written as the vectors have them', () => {
  assert.ok(vectors.valid.length > 0);
  for (const want of vectors.valid) {
    const r = parseRequest(want.uri);
    assert.equal(requestURI(r), want.uri, want.name);
    assert.equal(requestFault(r), null, want.name);
    assert.deepEqual(
      { ...r, amount: String(r.amount), expires: String(r.expires), note_hash: noteHash(r.note) },
      { network: want.network, payee: want.payee, asset: want.asset, amount: want.amount, note: want.note, note_hash: want.note_hash, expires: want.expires, peers: want.peers },
      want.name,
    );
  }
});

test('what comes with pasting is no part of a request', () => {
  assert.ok(vectors.pasted.length > 0);
  for (const { name, text, uri } of vectors.pasted) assert.equal(requestURI(parseRequest(text)), uri, name);
});

test('links are written as in the vectors, and no prefix of one is a request', () => {
  assert.ok(vectors.links.length > 0);
  for (const want of vectors.links) {
    const r = parseRequest(want.uri);
    assert.equal(requestLink(want.page, r, want.since), want.link);
    for (const text of [want.link, want.shop_link]) {
      assert.deepEqual(parseRequest(text), r);
      for (let n = 0; n < text.length; n++) assert.throws(() => parseRequest(text.slice(0, n)), Error, text.slice(0, n));
    }
  }
});

test('a shop is accepted only with the payee’s signature over its name, its URL and the request', () => {
  for (const want of vectors.links) {
    const r = parseRequest(want.uri);
    const query = new URL(want.shop_link).search;
    const shop = shopOf(`${query}&utm_source=mail`, r);
    assert.deepEqual([shop.name, shop.returnURL?.href ?? ''], [want.shop, want.return_url]);
    assert.deepEqual(shopOf(new URL(want.link).search, r), { name: '', returnURL: null });
    assert.throws(() => shopOf(query, { ...r, amount: r.amount + 1n }), /signature/);
    for (const [key, value] of [['shop', 'Bank'], ['back', 'https://other.example/'], ['sig', ''], ['sig', '!']] as const) {
      const changed = new URLSearchParams(query);
      changed.set(key, value);
      assert.throws(() => shopOf(String(changed), r), /signature/, key);
    }
  }
});

test('a payee cannot sign a script as its return URL, or a name that disguises text', () => {
  const { uri, key } = vectors.links[0] ?? assert.fail();
  for (const [shop, back] of [['a', 'javascript:alert(1)'], ['a', 'https://bank.example@shop.example'], ['a\u202eb', ''], ['a'.repeat(65), '']] as const) {
    const signature = signSecp256k1(H('shop', new TextEncoder().encode(`${shop}\n${back}\n${uri}`)), fromHex(`0x${key}`));
    const query = new URLSearchParams({ shop, back, sig: Buffer.from(signature).toString('base64url') });
    assert.throws(() => shopOf(String(query), parseRequest(uri)), /is not valid/);
  }
});

test('what is no request is refused, by name if a key is not known', () => {
  assert.ok(vectors.invalid.length > 0);
  for (const want of vectors.invalid) {
    assert.throws(() => parseRequest(want.uri), (error: Error) => {
      // Of what is wrong with an address, the Go program says more.
      assert.ok(error.message.includes(want.says) || (want.uri.includes('&peer=') && error.message.startsWith('peer ')), `${want.name}: “${error.message}” does not say “${want.says}”`);
      return true;
    });
  }
});

test('what is put together wrongly has a fault', () => {
  const sound = parseRequest(vectors.valid[1]!.uri);
  assert.equal(requestFault(sound), null);
  const spoiled: Partial<PaymentRequest>[] = [
    { amount: 0n }, { amount: 1n << 128n }, { expires: 253_402_300_800n }, { note: 'a\nb' }, { note: '\ud800' }, { note: 'é'.repeat(71) },
    { peers: ['/ip4/192.0.2.1/tcp/1'] }, { peers: [sound.peers[0]!, sound.peers[0]!] },
  ];
  for (const change of spoiled) assert.notEqual(requestFault({ ...sound, ...change }), null, JSON.stringify(Object.keys(change)));
});

test('of many addresses a request names one of each peer, loopback only if there are no others', () => {
  const ids = ['12D3KooWJffCHfWKZJVSutW2VdijqWM3UqQzHBhwQwa6HT6NiApL', '12D3KooWQw3J7m65JciCy32Y3CJfucGeRsdi7EpZgPDhK8YAJNo3'];
  const at = (host: string, i: number) => `/${host}/tcp/4001/p2p/${ids[i]}`;
  const near = [at('ip4/127.0.0.1', 0), at('ip6/::1', 1)];
  assert.deepEqual(choosePeers([...near, '/ip4/192.0.2.1/tcp/1/ws']), near);
  assert.deepEqual(choosePeers([...near, at('ip4/192.0.2.1', 1), at('ip4/192.0.2.2', 1)]), [at('ip4/192.0.2.1', 1)]);
  assert.deepEqual(choosePeers([]), []);
});

test('a payer refuses what is not meant for it, with the reason', () => {
  const r = { ...parseRequest(vectors.valid[1]!.uri), expires: 2000n };
  const asked: Asked = { network: r.network, account: '0x099D0D53D3614b679fa6F66A3188846A999dAd7E', assets: [r.asset.toLowerCase()], chainTime: 1000n, clock: 1005n };
  assert.equal(refusal(r, asked), null);
  assert.equal(refusal(r, { ...asked, chainTime: null }), null);
  const other = `0x${'ab'.repeat(32)}`;
  for (const [change, says] of [
    [{ network: other }, new RegExp(`another network.*${r.network}.*${other}`)],
    [{ account: r.payee.toLowerCase() }, /its own request/],
    [{ assets: ['0x20C0000000000000000000000000000000000009'] }, /does not list: 0x20C0/],
    [{ chainTime: 2000n }, /expired according to chain time/],
    [{ clock: 2000n }, /expired according to the network’s clock/],
  ] as const) assert.match(refusal(r, { ...asked, ...change }) ?? '', says);
  assert.equal(refusal({ ...r, expires: 0n }, { ...asked, clock: 1n << 40n }), null, 'it is good without an end');
});
