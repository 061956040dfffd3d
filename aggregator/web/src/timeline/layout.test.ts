import assert from 'node:assert/strict';
import { test } from 'node:test';
import { payment } from '../payments/payment.fixture.ts';
import { layout, type Input } from './layout.ts';

const vote = (name: string, at: number) => ({ name, at, tabAt: null });
const first = payment({
  id: 't1', from: 'alice', to: 'bob', stage: 'CERTIFIED', firstSeen: 1010, certifiedAt: 1018, votes: [vote('dave', 1014), vote('edgar', 1018)],
});
const second = payment({ id: 't2', from: 'bob', to: 'carol', parents: ['t1'], stage: 'CERTIFIED', firstSeen: 1024, certifiedAt: 1032 });
const input: Input = {
  payments: [second, first], blocks: [{ height: 41, at: 1000 }], validators: ['dave', 'edgar'], epoch: 1000, from: 0, until: Infinity, pixelsPerMs: 0.1, amountWidth: () => 50,
};

test('every account that pays or is paid has a row, in the order of the money', () => {
  assert.deepEqual(layout(input).accounts.map((row) => row.address), ['alice', 'bob', 'carol']);
});

test('a bar runs from the first sight over the QC to the block that included it', () => {
  const open = layout(input).bars[0];
  assert.ok(open && !open.ended && open.qc !== null && open.end > 10_000);
  const included = { ...first, stage: 'INCLUDED' as const, includedHeight: 42 };
  const bar = layout({ ...input, payments: [included], blocks: [...input.blocks, { height: 42, at: 6000 }] }).bars[0];
  assert.ok(bar?.ended);
  assert.equal(bar.start, 1);
  assert.ok(Math.abs((bar.qc ?? 0) - 1.8) < 1e-9);
  assert.equal(bar.end, 500);
});

test('a link leads from a QC to the payment that cites it, and from the last one to the payee', () => {
  const links = layout(input).links;
  assert.deepEqual(links.map((l) => [l.from, l.to]), [['t1', 't2'], ['t2', null]]);
  assert.ok(links.every((l) => l.toY > l.y));
});

test('payments of one payer that overlap lie in lanes of their own', () => {
  const many = [1, 2, 3, 4, 5, 6].map((n) => ({ ...first, id: `t${n}`, firstSeen: 1010 + n, parents: [] }));
  const l = layout({ ...input, payments: many });
  assert.equal(new Set(l.bars.map((b) => b.y)).size, 6);
  assert.equal(l.crowd, null);
  const later = { ...first, id: 'later', firstSeen: 7000, certifiedAt: 7010 };
  const done = { ...first, stage: 'INCLUDED' as const, includedAt: 6000 };
  const again = layout({ ...input, payments: [done, later] });
  assert.equal(new Set(again.bars.map((b) => b.y)).size, 1);
});

test('more than six payments at once are a tick each, and a count per block', () => {
  const payments = [1010, 1020, 1030, 6000, 6010, 6020, 6030].map((at) => payment({ id: `t${at}`, firstSeen: at }));
  const { bars, crowd } = layout({ ...input, payments, blocks: [...input.blocks, { height: 42, at: 6000 }, { height: 43, at: 11_000 }] });
  assert.deepEqual([bars.length, crowd?.ticks.length], [0, 7]);
  assert.deepEqual(crowd?.counts, [{ from: 0, to: 500, count: 3, partial: true }, { from: 500, to: 1000, count: 4, partial: false }]);
});

test('payments that follow each other stay bars, as long as their accounts have rows', () => {
  const inTurn = (length: number) => layout({
    ...input, payments: Array.from({ length }, (_, n) => payment({ id: `t${n}`, from: `p${n}`, stage: 'INCLUDED', firstSeen: 1000 * n, includedAt: 1000 * n + 900 })),
  });
  assert.equal(inTurn(11).bars.length, 11);
  assert.equal(inTurn(12).crowd?.ticks.length, 12);
});

test('an amount that does not fit into its bar stands behind it, and the next bar keeps clear of it', () => {
  const brief = { ...first, stage: 'INCLUDED' as const, includedAt: 1200 };
  const [a, b] = layout({ ...input, payments: [brief, { ...first, id: 'next', firstSeen: 1300, certifiedAt: 1310 }] }).bars;
  assert.deepEqual([a?.beside, b?.beside], [true, false]);
  assert.notEqual(a?.y, b?.y);
});

test('what began after the window is not drawn', () => {
  assert.deepEqual(layout({ ...input, until: 1020 }).bars.map((b) => b.payment.id), ['t1']);
});

test('what ended before the window is not drawn', () => {
  const done = { ...first, stage: 'FINALIZED' as const, includedAt: 2000 };
  assert.equal(layout({ ...input, payments: [done], from: 3000 }).bars.length, 0);
});

test('votes are ticks in the rows of those who gave them', () => {
  const rows = layout(input).validators;
  assert.deepEqual(rows.map((row) => [row.name, row.votes.map((v) => v.id)]), [['dave', ['t1']], ['edgar', ['t1']]]);
});
