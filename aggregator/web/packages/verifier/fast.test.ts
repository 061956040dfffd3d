import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { ed25519 } from '@noble/curves/ed25519.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { key, World } from '../../peer/world.ts';
import { fromBigInt, toBigInt } from '../../verifier/bytes.ts';
import { type Curves, fastCurves } from '../../verifier/curves.ts';
import { VoteKey } from '../../verifier/ed25519.ts';
import { accountOf, concat, fromHex, type Hex, recoverSender, Refusal, toHex } from '../../verifier/index.ts';
import { signSecp256k1 } from '../../verifier/signature.ts';
import { smallCurves } from './curves.ts';
import * as fast from './fast.ts';
import * as small from './index.ts';
import { withWebCrypto } from './webcrypto.ts';

const golden = (path: string): unknown => JSON.parse(readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8'));

/** Stand-ins for the WebCrypto of other platforms. */
const platforms: Record<string, object | undefined> = {
  'no WebCrypto': undefined,
  'no Ed25519': { importKey: () => Promise.reject(new DOMException('Unrecognized name', 'NotSupportedError')) },
  'the rules of ZIP 215': {
    importKey: (_: string, raw: Uint8Array) => Promise.resolve(raw),
    verify: (_: string, raw: Uint8Array, signature: Uint8Array, message: Uint8Array) => Promise.resolve(ed25519.verify(signature, message, raw, { zip215: true })),
  },
};

async function checkEd25519Vectors(): Promise<void> {
  for (const curves of [fast.curves, smallCurves]) {
    for (const v of golden('fastpay/testdata/ed25519.json') as { name: string; key: Hex; message: Hex; signature: Hex; valid: boolean }[]) {
      assert.equal(await withWebCrypto(() => new VoteKey(curves, fromHex(v.key)).verify(fromHex(v.message), fromHex(v.signature))), v.valid, v.name);
    }
  }
}

test("Ed25519 gives Go's results with this platform's WebCrypto", checkEd25519Vectors);

for (const [platform, subtle] of Object.entries(platforms)) {
  test(`Ed25519 gives Go's results on a platform with ${platform}`, (t: TestContext) => {
    t.mock.getter(globalThis, 'crypto', () => ({ subtle }));
    return checkEd25519Vectors();
  });
}

for (const [entry, { verify }] of Object.entries({ fast, small })) {
  test(`WebCrypto checks the votes, and forged ones are refused, with the ${entry} curves`, async (t: TestContext) => {
    const world = new World(4);
    const { raw } = world.qc(world.tx('alice'));
    assert.ok((await verify(raw, world.file)).valid);
    const native = t.mock.method(crypto.subtle, 'verify');
    assert.ok((await verify(raw, world.file)).valid);
    assert.equal(native.mock.callCount(), 3);

    const forged = raw.with(-40, (raw.at(-40) ?? 0) ^ 1);
    const verdicts = await Promise.all([raw, forged, raw].map((qc) => verify(qc, world.file)));
    assert.deepEqual(verdicts.map((v) => v.valid || v.code), [true, 'INVALID_FORMAT', true]);
    world.succeed(500n);
    const replaced = { ...world.file, successions: world.network.successions };
    const refusals = await Promise.all([raw, forged].map((qc) => verify(qc, replaced)));
    assert.deepEqual(refusals.map((v) => v.valid || v.code), ['WRONG_COMMITTEE', 'INVALID_FORMAT'], 'an error of the first run does not hide a forged vote');
  });

  test(`a bare QC is read as bytes or as hex, with the ${entry} curves`, async () => {
    const world = new World(2, `0x${'ab'.repeat(20)}`);
    const { raw, tx } = world.qc(world.tx('alice'));
    for (const form of [raw, raw.slice().buffer, Buffer.concat([Buffer.of(0), raw]).subarray(1), toHex(raw), Buffer.from(`${toHex(raw)}\n`)]) {
      const verdict = await verify(form, world.file);
      assert.equal(verdict.valid && verdict.txId, tx.id);
    }
    for (const bad of [raw.slice(0, -1), concat(raw, Uint8Array.of(0)), new Uint8Array(), '0x']) {
      const verdict = await verify(bad, world.file);
      assert.equal(verdict.valid || verdict.code, 'INVALID_FORMAT');
    }
  });
}

function senderOf(curves: Curves, hash: Uint8Array, signature: Uint8Array, expected: Hex): string {
  try {
    return recoverSender(curves, hash, signature, expected);
  } catch (problem) {
    assert.ok(problem instanceof Refusal);
    return problem.code;
  }
}

test('the payers of all vectors are found, also once they are frequent', () => {
  const { vectors } = golden('tempo/tx76/testdata/tempo-0x76.json') as { vectors: { name: string; signHash: Hex; signature: Hex; sender: Hex }[] };
  for (const v of vectors) {
    const signature = fromHex(v.signature);
    for (let i = 0; i < (signature.length === 65 ? 17 : 1); i++) assert.equal(senderOf(fast.curves, fromHex(v.signHash), signature, v.sender), v.sender, v.name);
  }
});

test("a frequent signer's table replaces recovery, with the same results", (t: TestContext) => {
  const secret = key('frequent');
  const address = accountOf(secret);
  const hashes = Array.from({ length: 16 }, (_, i) => key(`hash ${i}`));
  for (const hash of hashes) senderOf(fast.curves, hash, signSecp256k1(hash, secret), address);
  const { n } = secp256k1.Point.CURVE();
  const recoveries = t.mock.method(fastCurves, 'recoverSecp256k1');
  for (const hash of [...hashes.slice(0, 4), fromBigInt(0n, 32), fromBigInt(n, 32), fromBigInt(n + 1n, 32)]) {
    const good = signSecp256k1(hash, secret);
    recoveries.mock.resetCalls();
    assert.deepEqual([senderOf(fast.curves, hash, good, address), recoveries.mock.callCount()], [address, 0]);
    const [r, s, v] = [toBigInt(good.slice(0, 32)), toBigInt(good.slice(32, 64)), good[64] ?? 0];
    const signature = (a: bigint, b: bigint, c: number): Uint8Array => concat(fromBigInt(a, 32), fromBigInt(b, 32), Uint8Array.of(c));
    for (const bad of [signature(r, s, 55 - v), signature(r, n - s, 55 - v), signature(r + 1n, s, v), signature(0n, s, v), signature(r, 0n, v), signature(n, s, v), signSecp256k1(hash, key('other'))]) {
      const found = senderOf(fast.curves, hash, bad, address);
      assert.deepEqual([found, found === address], [senderOf(fastCurves, hash, bad, address), false]);
    }
  }
  // With this hash, hash·G + r·Q is the point at infinity.
  const infinite = [fromBigInt(n - toBigInt(secret), 32), concat(fromBigInt(1n, 32), fromBigInt(1n, 32), Uint8Array.of(27)), address] as const;
  assert.equal(senderOf(fast.curves, ...infinite), senderOf(fastCurves, ...infinite));
});
