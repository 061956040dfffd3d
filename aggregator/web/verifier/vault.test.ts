import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { fastCurves } from './curves.ts';
import { fromBigInt, toBigInt } from './bytes.ts';
import { bodyOf, usualGas } from './committee.ts';
import { accountOf, Batch, Certificate, Committee, concat, encode, encodeEnvelope, type Envelope, fromHex, H, type Hex, idOf, Lane, type Member, QC, Raw, Reader, readEnvelope, signingHashOf, signTx, toHex, Tx, txIdOf, zeros } from './index.ts';
import { hashesOf, levels } from './merkle.ts';
import { signSecp256k1 } from './signature.ts';
import { parseSuccession } from './succession.ts';
import { addressOf } from './transaction.ts';
import { vaultContext, verifyVaultVote } from './vault.ts';
import { batchDigest } from './vote.ts';

interface Vectors {
  vault: Hex;
  committee: { chain_id: number; epoch: number; start: number; end: number; lane_kind: 2; members: { key: Hex; weight: number; node_key: Hex }[]; id: Hex; quorum: number; topic_prefix: string };
  body: Hex;
  seed: Hex;
  voter: Hex;
  payments: { rlp: Hex; payout: boolean; context: Hex; tx_id: Hex; fastpay_tx: Hex }[];
  batch: { ids: Hex[]; root: Hex; digest: Hex; signature: Hex; bytes: Hex };
  qc: Hex;
  change: { after: { id: Hex }; succession: Hex };
}

const vectors = JSON.parse(readFileSync(new URL('../../../fastpay/testdata/vault.json', import.meta.url), 'utf8')) as Vectors;

const v = vectors.committee;
const members = v.members.map((m): Member => ({ key: m.key, weight: BigInt(m.weight), nodeKey: m.node_key }));
const vaultOf = (vault: Hex | null, of: readonly Member[]) => new Committee(fastCurves, BigInt(v.chain_id), BigInt(v.epoch), BigInt(v.start), BigInt(v.end), v.lane_kind, of, usualGas, vault);
const c = vaultOf(vectors.vault, members);
const ordinary = new Committee(fastCurves, c.chainId, c.epoch, c.start, c.end, 0, members.map((m) => ({ ...m, nodeKey: zeros })));
const committeeOf = (id: Hex) => [c, ordinary].find((known) => known.id === id)!;
const parseTx = (raw: Uint8Array) => Tx.parse(raw, committeeOf, () => {});

/** flipped returns the bytes with one bit changed. */
function flipped(raw: Uint8Array, bit: number): Uint8Array {
  const bad = raw.slice();
  bad[bit >> 3]! ^= 1 << (bit & 7);
  return bad;
}

test('a committee of a vault, and the address of a member’s votes', () => {
  assert.deepEqual([bodyOf(c), c.id, c.quorum, c.topicPrefix], [vectors.body, v.id, BigInt(v.quorum), v.topic_prefix]);
  const voter = fromHex(accountOf(H('vaultkey', fromHex(vectors.seed))));
  assert.deepEqual([toHex(concat(new Uint8Array(12), voter)), members[0]!.nodeKey], [vectors.voter, vectors.voter]);
  assert.throws(() => new Lane(c.chainId, vectors.vault, vectors.vault).nonceKey(c), /no nonce key/);
});

test('payments in a vault: envelope, context, tx id, payer', () => {
  assert.deepEqual(vectors.payments.map((p) => p.payout), [false, true]);
  for (const p of vectors.payments) {
    const e = readEnvelope(Reader.of(encode([new Raw(fromHex(p.rlp))]), 'test'));
    assert.equal(toHex(encodeEnvelope(e)), p.rlp);
    assert.deepEqual([e.payout ?? false, vaultContext(e), txIdOf(e, c)], [p.payout, p.context, p.tx_id]);
    const raw = fromHex(p.fastpay_tx);
    const tx = parseTx(raw);
    assert.deepEqual([tx.id, tx.envelope, idOf(raw, c.vault)], [p.tx_id, e, p.tx_id]);
    assert.deepEqual(encode([new Raw(fromHex(p.rlp)), tx.signature]), raw);
    for (let bit = 8 * (raw.length - tx.signature.length); bit < 8 * raw.length; bit++) {
      assert.throws(() => parseTx(flipped(raw, bit)), { code: 'INVALID_FORMAT' }, `bit ${bit} flipped`);
    }
  }
});

test('a batch of votes for payments in a vault', () => {
  const want = vectors.batch;
  const raw = fromHex(want.bytes);
  const b = Batch.parse(raw, committeeOf);
  assert.deepEqual([b.ids, toHex(b.signature)], [want.ids, want.signature]);
  const root = levels(want.ids, hashesOf(c)).at(-1)![0]!;
  const digest = batchDigest(c, b.signer, b.ids.length, root);
  assert.deepEqual([toHex(root), toHex(digest)], [want.root, want.digest]);
  const long = signSecp256k1(digest, H('vaultkey', fromHex(vectors.seed)));
  long[32]! |= (long[64]! - 27) << 7;
  assert.equal(toHex(long.slice(0, 64)), want.signature);
  for (let bit = 8 * (raw.length - 64); bit < 8 * raw.length; bit++) {
    assert.throws(() => Batch.parse(flipped(raw, bit), committeeOf), { code: 'INVALID_FORMAT' }, `bit ${bit} flipped`);
  }
  const vote = Certificate.ofBatch(b, 1);
  assert.equal(Certificate.parse(c, want.ids[1]!, vote.raw).id, want.ids[1]);
  assert.throws(() => Certificate.parse(c, want.ids[2]!, vote.raw), /does not verify/, 'a vote for another payment');
});

test('a vote with a high s is refused, whoever’s address it leads to', () => {
  const digest = fromHex(vectors.batch.digest);
  const r = fromHex(vectors.batch.signature).slice(0, 32);
  const half = secp256k1.Point.Fn.ORDER / 2n;
  for (const [s, good] of [[half, true], [half + 1n, false]] as const) {
    const signature = concat(r, fromBigInt(s, 32));
    const key = secp256k1.Signature.fromBytes(signature, 'compact').addRecoveryBit(0).recoverPublicKey(digest);
    assert.equal(verifyVaultVote(fastCurves, toHex(addressOf(key.toBytes(false).slice(1))), digest, signature), good);
  }
  const other = fromHex(vectors.batch.signature); // of the same member, by the other s
  const parity = other[32]! >> 7;
  other[32]! &= 0x7f;
  other.set(fromBigInt(secp256k1.Point.Fn.ORDER - toBigInt(other.slice(32)), 32), 32);
  other[32]! |= (1 - parity) << 7;
  assert.equal(verifyVaultVote(fastCurves, vectors.voter, digest, other), false);
});

test('QC of a payment in a vault, and one with any byte changed is refused', () => {
  const raw = fromHex(vectors.qc);
  const qc = QC.parseFor(c, raw);
  assert.deepEqual([qc.tx.id, qc.weight, qc.certificates.length], [vectors.payments[0]!.tx_id, 3n, 3]);
  assert.deepEqual(QC.assemble(c, qc.tx, qc.certificates)?.raw, raw);
  for (let i = 0; i < raw.length; i++) { // each takes some milliseconds
    assert.throws(() => QC.parseFor(c, flipped(raw, 8 * i + (i & 7))), { name: 'Refusal' }, `byte ${i} changed`);
  }
});

test('what only the other kind of committee takes is refused', () => {
  const key = fromHex(vectors.seed);
  const { envelope } = parseTx(fromHex(vectors.payments[0]!.fastpay_tx));
  const plan = (to: Committee, change: Partial<Envelope>): Envelope => ({ ...envelope, committeeId: to.id, sender: accountOf(key), ...change });
  const pay = (to: Committee, change: Partial<Envelope>) => parseTx(signTx(plan(to, change), to, key));
  assert.equal(pay(c, { payout: true }).envelope.payout, true);
  assert.equal(pay(ordinary, { maxFee: 1n }).envelope.maxFee, 1n);
  const payout = plan(ordinary, { payout: true });
  const noVault = /INVALID_FORMAT: a payout requires a vault/;
  assert.throws(() => txIdOf(payout), noVault);
  assert.throws(() => signingHashOf(payout, ordinary), noVault);
  const raw = encode([new Raw(encodeEnvelope(payout)), new Uint8Array(65)]);
  assert.throws(() => Tx.parse(raw, committeeOf, () => assert.fail('the form comes first')), noVault);
  assert.throws(() => pay(c, { maxFee: 1n }), /INVALID_FORMAT: max_fee is 1/);
  assert.throws(() => pay(c, { recipient: vectors.vault }), /INVALID_FORMAT: .* is the vault/);
});

test('committees that no vault can have', () => {
  const second = (change: Partial<Member>) => members.map((m, i) => (i === 1 ? { ...m, ...change } : m));
  for (const [vault, of, text] of [
    [null, members, /a vault is required with/], [`0x${'00'.repeat(20)}`, members, /requires an address/], [vectors.vault, second({ nodeKey: zeros }), /not the address/],
    [vectors.vault, second({ nodeKey: `0x01${vectors.voter.slice(4)}` }), /not the address/], [vectors.vault, second({ nodeKey: vectors.voter }), /as another member/],
    [vectors.vault, second({ weight: 1n << 32n }), /below 2\^32/],
  ] as const) {
    assert.throws(() => vaultOf(vault, of), text);
  }
  assert.throws(() => new Committee(fastCurves, c.chainId, c.epoch, c.start, c.end, 0, ordinary.members, usualGas, vectors.vault), /a vault is required with/);
});

test('a succession in a vault needs both signatures of each member, and the same vault', () => {
  const raw = fromHex(vectors.change.succession);
  const { committee, seats } = parseSuccession(c, raw);
  assert.deepEqual([committee.id, committee.vault, seats.length], [vectors.change.after.id, vectors.vault, committee.members.length]);
  const changed = (at: number) => () => parseSuccession(c, flipped(raw, 8 * at));
  const placeOf = (part: Hex) => Buffer.from(raw).indexOf(fromHex(part));
  assert.throws(changed(raw.length - 1), /validator 2 for the vault does not verify/);
  assert.throws(changed(raw.length - 70), /validator 2 does not verify/);
  assert.throws(changed(placeOf(seats[0]!.sponsor)), /validator 0 does not verify/);
  assert.throws(changed(placeOf(vectors.vault)), /its vault is/);
});
