import assert from 'node:assert/strict';
import { test } from 'node:test';
import { payment } from '../payments/payment.fixture.ts';
import { MAX_WINDOW_BLOCKS, windowOf, type Window } from './window.ts';

const shows = ({ span, until }: Window, ...moments: number[]) => moments.every((at) => until - span < at && at < until);

test('without a run, or one whose time is unknown, the window follows the clock', () => {
  for (const run of [[], [payment()]]) assert.deepEqual(windowOf(run, null, 3, 5000), { span: 15_000, until: Infinity });
});

test('the window stops with the run in it, and leaves room for a block that has yet to come', () => {
  for (const blocks of [2, 3]) assert.ok(shows(windowOf([payment({ firstSeen: 1000 })], null, blocks, 5000), 1000, 6000));
});

test('it widens for a slow run', () => {
  assert.ok(shows(windowOf([payment({ firstSeen: 1000, includedAt: 31_000 })], null, 2, 5000), 1000, 31_000));
});

test('of an endless run it keeps the selected payment', () => {
  const run = [payment({ id: 'a', firstSeen: 0, includedAt: 800_000 }), payment({ id: 'b', firstSeen: 900_000 })];
  for (const p of run) {
    const w = windowOf(run, p.id, 3, 5000);
    assert.ok(shows(w, p.firstSeen!) && w.span <= MAX_WINDOW_BLOCKS * 5000);
  }
});
