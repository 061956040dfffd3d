import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TabPayment } from '../../peer/index.ts';
import { payment } from './payment.fixture.ts';
import { chainOf, sinceBegun, withTab } from './view.ts';

const seen: TabPayment = {
  txId: '0x01', from: '0xA', to: '0xB', asset: '0x20', fee: 0n, amount: 5n, parents: [], seq: 4n, validBefore: 9, weight: 1, certified: false, certifiedAt: null, stage: 'ACCEPTED', threshold: 2,
  votes: [{ signer: 0, name: 'dave', seenAt: 12 }], final: false, firstSeenAt: 10, heightSeen: 41, heightAtQC: null, lead: null, rejects: [{ name: 'edgar', code: 'EXPIRED', text: 'too late' }],
};
const at = (local: number) => local + 1000;

test('what only this tab saw is shown, on the one clock', () => {
  const view = withTab(null, seen, 2, at);
  assert.equal(view.stage, 'ACCEPTED');
  assert.equal(view.firstSeen, 1010);
  assert.deepEqual(view.votes, [{ name: 'dave', at: null, tabAt: 1012 }]);
  assert.deepEqual(view.waiting, [{ name: 'edgar', code: 'EXPIRED', problem: 'too late' }]);
  assert.equal(view.threshold, 2);
});

test('what both saw keeps the word of the aggregator and adds what the tab checked', () => {
  const told = payment({ stage: 'CERTIFIED', votes: [{ name: 'dave', at: 1011, tabAt: null }, { name: 'edgar', at: 1012, tabAt: null }], certifiedAt: 1012 });
  const view = withTab(told, seen, 2, at);
  assert.equal(view.stage, 'CERTIFIED');
  assert.deepEqual(view.votes.map((v) => v.tabAt), [1012, null]);
  assert.deepEqual(view.tab, { weight: 1, certified: false, votes: 1, certifiedAt: null });
});

test('what was over before the tab came has no moments, and is final if validators say so', () => {
  const view = withTab(null, { ...seen, stage: 'CERTIFIED', certified: true, final: true, firstSeenAt: null }, 2, at);
  assert.deepEqual([view.stage, view.firstSeen, view.certifiedAt], ['FINALIZED', null, null]);
});

test('a payment begins with its signature, and with the first sight of it where that is not known', () => {
  const p = payment({ firstSeen: 1010, certifiedAt: 1018 });
  assert.deepEqual(sinceBegun(p, p.certifiedAt), { ms: 8, from: 'it was seen' });
  assert.deepEqual(sinceBegun({ ...p, signedAt: 998 }, p.certifiedAt), { ms: 20, from: 'the signature' });
  assert.deepEqual(sinceBegun({ ...p, signedAt: 1300 }, p.certifiedAt), { ms: 8, from: 'the signature' }, 'clocks differ');
  assert.equal(sinceBegun(p, null), null);
  assert.equal(sinceBegun(payment(), 1018), null);
});

test('a chain holds what it cites and what cites it, and nothing else', () => {
  const all = new Map([
    payment({ id: 'a', firstSeen: 1 }), payment({ id: 'b', parents: ['a'], firstSeen: 2 }),
    payment({ id: 'c', parents: ['b', 'gone'], firstSeen: 3 }), payment({ id: 'other', firstSeen: 4 }),
  ].map((p) => [p.id, p]));
  for (const id of ['a', 'b', 'c']) assert.deepEqual(chainOf(id, all).map((p) => p.id), ['a', 'b', 'c']);
  assert.deepEqual(chainOf('unknown', all), []);
});

test('a payment that was seen before the one that it cites still follows it', () => {
  const all = new Map([payment({ id: 'a', firstSeen: 2 }), payment({ id: 'b', parents: ['a'], firstSeen: 1 })].map((p) => [p.id, p]));
  assert.deepEqual(chainOf('b', all).map((p) => p.id), ['a', 'b']);
});
