import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { p256 } from '@noble/curves/nist.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { stringify } from 'smol-toml';
import { key, World } from '../../peer/world.ts';
import { fromBigInt } from '../../verifier/bytes.ts';
import { type Curves, fastCurves } from '../../verifier/curves.ts';
import { VoteKey } from '../../verifier/ed25519.ts';
import { envelopeItem } from '../../verifier/envelope.ts';
import { concat, encode, fileOf, fromHex, type Hex, recoverSender, Refusal, signingHashOf, toHex } from '../../verifier/index.ts';
import { addressOf } from '../../verifier/transaction.ts';
import { withSmallCurves } from './curves.ts';
import { type Content, verify } from './index.ts';

const w = new World(4);
const tx = w.tx('alice');
const qc = fileOf(w.qc(tx));

async function outcome(qcFile: Content, networkFile: Content): Promise<string> {
  const verdict = await verify(qcFile, networkFile);
  return verdict.valid ? verdict.txId : verdict.code;
}

test('both files are read however they were saved', async () => {
  const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le');
  const forms: ((text: string) => Content)[] = [(s) => s, (s) => `\uFEFF${s.replaceAll('\n', '\r\n')}`, (s) => new TextEncoder().encode(s).buffer, utf16, (s) => utf16(s).swap16()];
  for (const saved of forms) assert.equal(await outcome(saved(JSON.stringify(qc, null, 2)), saved(stringify(w.file))), tx.id);
  assert.equal(await outcome(qc, w.file), tx.id);
});

test('a bad QC file gets a verdict, and a bad network file throws', async () => {
  for (const bad of ['', 'null', 'qc.json', { ...qc, qc: qc.qc.slice(0, -2) }, { ...qc, view: { ...qc.view, amount: '6' } }]) assert.equal(await outcome(bad, w.file), 'INVALID_FORMAT');
  assert.equal(await outcome(qc, new World(3).file), 'WRONG_COMMITTEE');
  await assert.rejects(verify(qc, 'network.toml'), /not its name/);
  await assert.rejects(verify(w.file, qc), /lists no \[\[committee/);
  await assert.rejects(verify(qc, { ...w.file, version: 2 }), /reads version 1/);
});

for (const vault of [null, `0x${'ab'.repeat(20)}`] as const) {
  test(`a P-256 payer's QC of a later committee is valid, and no forged one, with vault ${vault}`, async () => {
    const later = new World(2, vault).succeed(500n);
    const xy = p256.getPublicKey(key('passkey'), false).slice(1);
    const envelope = { ...later.tx('alice').envelope, sender: toHex(addressOf(xy)) };
    const rs = p256.sign(signingHashOf(envelope, later.committee), key('passkey'), { prehash: false });
    const good = fileOf(later.qc(later.network.parseTx(encode([envelopeItem(envelope), concat(Uint8Array.of(1), rs, xy, Uint8Array.of(0))]))));
    const file = { ...later.file, successions: later.network.successions };
    assert.equal(await outcome(good, file), good.tx_id);
    assert.equal(await outcome(good, later.file), 'WRONG_COMMITTEE');
    const [ofPayer, ofVote] = [toHex(rs).slice(-16), good.qc.slice(-16)];
    for (const digits of [ofPayer, ofVote]) assert.equal(await outcome({ ...good, qc: good.qc.replace(digits, '1'.repeat(16)) }, file), 'INVALID_FORMAT');
  });
}

const golden = (path: string): unknown => JSON.parse(readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8'));

test('the small curves say what Go says where Ed25519 verifiers differ', async () => {
  for (const v of golden('fastpay/testdata/ed25519.json') as { name: string; key: Hex; message: Hex; signature: Hex; valid: boolean }[]) {
    assert.equal(await withSmallCurves((curves) => new VoteKey(curves, fromHex(v.key)).verify(fromHex(v.message), fromHex(v.signature))), v.valid, v.name);
  }
});

test('the small curves find the payers of all vectors, and agree with the fast ones at the edges', async () => {
  const payer = (hash: Hex, signature: Uint8Array) => (curves: Curves) => {
    try {
      return recoverSender(curves, fromHex(hash), signature);
    } catch (problem) {
      assert.ok(problem instanceof Refusal);
      return problem.code;
    }
  };
  const { vectors } = golden('tempo/tx76/testdata/tempo-0x76.json') as { vectors: { name: string; signHash: Hex; signature: Hex; sender: Hex }[] };
  for (const v of vectors) assert.equal(await withSmallCurves(payer(v.signHash, fromHex(v.signature))), v.sender, v.name);

  const { n, Gx } = secp256k1.Point.CURVE();
  const hash = toHex(fromBigInt(7n, 32));
  // No point has x = 5. With r = Gx and s = hash, the key is the point at infinity.
  for (const r of [0n, 1n, 5n, Gx, n - 1n, n]) {
    for (const s of [0n, 7n, n / 2n, n / 2n + 1n]) {
      for (const v of [27, 28, 29]) {
        const check = payer(hash, concat(fromBigInt(r, 32), fromBigInt(s, 32), Uint8Array.of(v)));
        assert.equal(await withSmallCurves(check), check(fastCurves), `r ${r}, s ${s}, v ${v}`);
        if (r === 1n && s > 0n && v === 27) assert.equal(check(fastCurves) === 'INVALID_FORMAT', s > n / 2n);
      }
    }
  }
});
