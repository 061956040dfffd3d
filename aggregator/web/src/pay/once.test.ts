import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Payment, Stage, StageEvidence } from '../api/documents.ts';
import { payment } from '../payments/payment.fixture.ts';
import { cameToNothing, paidElsewhere, repeats } from './once.ts';

const evidence = (cause: StageEvidence['cause']): StageEvidence => ({ cause, block: '42', block_hash: '0x', block_time: '1', chain_tx_hash: null, outflow_tx_hash: null, parent: null, claimant: null, receipt: null });

test('only a payment that came to nothing for good is made again without being asked', () => {
  const stages: (Stage | null)[] = [null, 'ACCEPTED', 'CERTIFIED', 'QUEUED_ONCHAIN', 'INCLUDED', 'FINALIZED', 'REJECTED'];
  for (const stage of stages) assert.equal(cameToNothing(payment({ stage, evidence: evidence('settled') }), 42), false, String(stage));
  assert.equal(cameToNothing(payment({ stage: 'EXPIRED' }), 0), true);
  for (const stage of ['FAILED', 'CONFLICTED'] as const) {
    assert.equal(cameToNothing(payment({ stage, evidence: evidence('slot_taken') }), 42), true, stage);
    assert.equal(cameToNothing(payment({ stage, evidence: evidence('slot_taken') }), 41), false, `${stage}: its block may be taken back`);
    assert.equal(cameToNothing(payment({ stage, evidence: evidence('redirected') }), 42), false, `${stage}: the money went elsewhere`);
    assert.equal(cameToNothing(payment({ stage, evidence: evidence('receive_policy') }), 42), false, `${stage}: somebody can claim the money`);
    assert.equal(cameToNothing(payment({ stage }), 42), false, `${stage}: nobody has told why`);
  }
});

test('a request counts as paid if the account has paid its payee with its note', () => {
  const r = { network: '0x', payee: '0xB', asset: '0x20', amount: 1n, note: 'INV-7', expires: 0n, peers: [] };
  const noted = (note: string) => ({ note }) as Payment;
  const paid = payment({ stage: 'ACCEPTED', document: noted('0x77') });
  const found = (...all: (typeof paid)[]) => paidElsewhere(r, '0x77', '0xA', all, 0)?.id ?? null;
  assert.equal(found({ ...paid, id: '0x02', firstSeen: 1 }, { ...paid, firstSeen: 2 }), paid.id, 'the newest');
  for (const other of [{ from: '0xc' }, { to: '0xc' }, { asset: '0x21' }, { document: noted('0x78') }, { document: null }, { stage: 'EXPIRED' as const }]) assert.equal(found({ ...paid, ...other }), null);
});

test('an order is repeated if the same was paid without a request', () => {
  const p = payment({ stage: 'ACCEPTED' });
  const order = { from: p.from.toUpperCase(), to: p.to, asset: p.asset, amount: p.amount, request: null, before: null };
  assert.equal(repeats(order, p), true);
  for (const other of [{ from: '0xc' }, { to: '0xc' }, { asset: '0x21' }, { amount: p.amount + 1n }]) assert.equal(repeats({ ...order, ...other }, p), false);
  assert.equal(repeats(order, { ...p, document: { note: '0x77' } as Payment }), false, 'it was for something else');
});
