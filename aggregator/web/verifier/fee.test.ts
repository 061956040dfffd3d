import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { key, World } from '../peer/world.ts';
import { bodyOf, type Gas, type Terms, usualGas } from './committee.ts';
import { fastCurves } from './curves.ts';
import { envelopeItem } from './envelope.ts';
import {
  Committee, encode, encodeEnvelope, type Envelope, fileOf, fromHex, type Hex, idOf, type Item, maxU128, Network, type NetworkJSON, parseQCFile, parseSuccession, QC,
  type QCFile, Reader, readEnvelope, signingHashOf, signTx, toHex, transferOf, Tx,
} from './index.ts';

interface CommitteeVector {
  chain_id: number;
  epoch: number;
  start: number;
  end: number;
  lane_kind: 0 | 2;
  members: { key: Hex; weight: number; node_key: Hex }[];
  gas?: { tip: string; limit: number };
  id: Hex;
  topic_prefix: string;
}

interface Vectors {
  committee: CommitteeVector;
  fee: string;
  surcharge: string;
  sponsors?: Hex[];
  vault?: Hex;
  body?: Hex;
  payments: { rlp: Hex; tx_id: Hex; sign_hash: Hex; fastpay_tx: Hex; payout: boolean; fee: string; fee_recipient?: Hex }[];
  qc: QCFile;
  change?: { succession: Hex };
  successor?: Hex;
}

const golden = (name: string): unknown => JSON.parse(readFileSync(new URL(`../../../fastpay/testdata/${name}`, import.meta.url), 'utf8'));
const vectors = golden('fees.json') as Record<'ordinary' | 'vault', Vectors>;
const vault: Hex = `0x${'ab'.repeat(20)}`;
const fees = { base: 3n, surcharge: 10n };

function committeeOf(v: CommitteeVector, place: Hex | null = null, terms: Terms = {}): Committee {
  const gas: Gas = v.gas ? { tip: BigInt(v.gas.tip), limit: BigInt(v.gas.limit) } : usualGas;
  const members = v.members.map((m) => ({ key: m.key, weight: BigInt(m.weight), nodeKey: m.node_key }));
  return new Committee(fastCurves, BigInt(v.chain_id), BigInt(v.epoch), BigInt(v.start), BigInt(v.end), v.lane_kind, members, gas, place, terms);
}

for (const [kind, v] of Object.entries(vectors)) {
  const terms: Terms = { vaultVersion: v.vault ? 2 : 0, fees: { base: BigInt(v.fee), surcharge: BigInt(v.surcharge) }, sponsors: v.sponsors ?? [] };
  const c = committeeOf(v.committee, v.vault ?? null, terms);

  test(`${kind}: the id of a committee with fees`, () => {
    assert.deepEqual([c.id, c.topicPrefix, bodyOf(c)], [v.committee.id, v.committee.topic_prefix, v.body ?? v.committee.id]);
  });

  test(`${kind}: payments with fees`, () => {
    assert.ok(v.payments.length > 0);
    for (const p of v.payments) {
      const raw = fromHex(p.fastpay_tx);
      const { id, envelope: e } = Tx.parse(raw, () => c, () => {});
      assert.deepEqual([id, idOf(raw, c.vault, c.vaultVersion), toHex(signingHashOf(e, c))], [p.tx_id, p.tx_id, p.sign_hash]);
      assert.deepEqual([toHex(encodeEnvelope(e)), e.fee ?? 0n, e.payout ?? false], [p.rlp, BigInt(p.fee), p.payout]);
      if (!v.vault) assert.deepEqual(transferOf(e, c).fee, e.fee && { recipient: p.fee_recipient, amount: e.fee });
    }
  });

  test(`${kind}: a QC file states the fee`, () => {
    const parse = (file: QCFile): QC => parseQCFile(JSON.stringify(file), (raw) => QC.parseFor(c, raw));
    assert.equal(JSON.stringify(fileOf(parse(v.qc))), JSON.stringify(v.qc));
    for (const fee of ['1', undefined]) assert.throws(() => parse({ ...v.qc, view: { ...v.qc.view, fee } }), /view\.fee/);
  });
}

test('an ordinary network adopts fees by a succession', () => {
  const v = vectors.ordinary;
  const before = committeeOf((golden('vectors.json') as { committees: CommitteeVector[] }).committees[0] ?? assert.fail('no committee'));
  const { committee } = parseSuccession(before, fromHex(v.change?.succession ?? assert.fail('no succession')));
  assert.deepEqual([committee.id, committee.fees, committee.feeRecipients], [v.successor, { base: BigInt(v.fee), surcharge: BigInt(v.surcharge) }, v.sponsors]);
});

test('an envelope with a fee has one encoding', () => {
  const fields = envelopeItem(new World(2).tx('alice').envelope) as Item[];
  const read = (...tail: Item[]): Envelope => readEnvelope(Reader.of(encode([[...fields, ...tail]]), 'test'));
  assert.deepEqual([read(0n, 7n).fee, read(0n, 7n).payout, read(1n, 7n).payout], [7n, undefined, true]);
  for (const tail of [[0n], [0n, 0n], [1n, 0n], [2n, 7n], [0n, 7n, 0n]]) assert.throws(() => read(...tail), { code: 'INVALID_FORMAT' }, tail.join());
});

test('a fee is refused where the chain cannot collect it, and if the debit is too large', () => {
  for (const w of [new World(2), new World(2, vault)]) {
    const { envelope, signature } = w.tx('alice');
    const raw = encode([envelopeItem({ ...envelope, fee: 1n }), signature]);
    assert.throws(() => w.network.parseTx(raw), /INVALID_FORMAT: the payment has a fee/);
    assert.throws(() => signTx({ ...envelope, fee: 1n }, w.committee, key('alice')), /INVALID_FORMAT: the payment has a fee/);
  }
  const w = new World(2, null, fees);
  assert.equal(w.tx('alice', { amount: maxU128 - 1n, fee: 1n }).envelope.fee, 1n);
  assert.throws(() => w.tx('alice', { amount: maxU128, fee: 1n }), /amount plus fee/);
});

test('network files with impossible fees or vault versions are refused', () => {
  const changed = ({ file }: World, chain: object, committee: object): NetworkJSON => ({ ...file, chain: { ...file.chain, ...chain }, committee: [{ ...(file.committee[0] ?? assert.fail('no committee')), ...committee }] });
  for (const [file, text] of [
    [changed(new World(2, vault), {}, { fee: '1' }), /version 2 vault/], [changed(new World(2), {}, { surcharge: '1' }), /gas limit of at least/],
    [changed(new World(2, vault, fees), {}, { fee: String(1n << 64n) }), /below 2\^64/], [changed(new World(2), { vault_version: 2 }, {}), /requires lane vault/],
    [changed(new World(2, vault), { vault_version: 1 }, {}), /must be 2 or left out/], [changed(new World(2, vault), { vault_version: 3 }, {}), /must be 2 or left out/],
  ] as const) assert.throws(() => new Network(file), text);
});
