import assert from 'node:assert/strict';
import { test } from 'node:test';
import { payment } from './payment.fixture.ts';
import { judge, verdictTexts } from './verdict.ts';

const at = (height: number, seen: number) => ({ height, at: seen });
const early = payment({ stage: 'CERTIFIED', firstSeen: 1010, heightSeen: 41, certifiedAt: 1018, heightAtQC: 41 });

test('a QC is judged only after the next block was seen', () => {
  assert.deepEqual(judge(early, at(41, 1000)), { kind: 'open', height: 41 });
  assert.deepEqual(judge(early, null), { kind: 'open', height: 41 });
  assert.deepEqual(judge(early, at(42, 6000)), { kind: 'before', block: 42, margin: 4982 });
});

test('the verdict is the same whatever blocks the page has seen', () => {
  const won = { ...early, stage: 'INCLUDED' as const, lead: 4981.5, includedHeight: 42 };
  for (const latest of [null, at(42, 6000), at(900, 9_000_000)]) assert.deepEqual(judge(won, latest), { kind: 'before', block: 42, margin: 4981.5 });
  const lost = { ...early, certifiedAt: 6220, heightAtQC: 42, lead: 4780 };
  for (const latest of [null, at(42, 6000), at(43, 11_000), at(900, 9_000_000)]) assert.deepEqual(judge(lost, latest), { kind: 'after', block: 42 });
});

test('a block that came while nobody here watched measures nothing', () => {
  assert.deepEqual(judge(early, at(50, 46_000)), { kind: 'unseen' });
  assert.deepEqual(judge({ ...early, stage: 'INCLUDED', includedHeight: 42 }, null), { kind: 'unseen' });
});

test('who learned of a payment after its block says nothing of the quorum', () => {
  assert.deepEqual(judge({ ...early, stage: 'FINALIZED', heightSeen: 50, heightAtQC: 50, includedHeight: 42 }, at(51, 46_000)), { kind: 'none' });
});

test('without a QC, its time or its height nothing is judged', () => {
  const p = { ...early, stage: 'ACCEPTED' as const };
  for (const none of [p, { ...early, certifiedAt: null }, { ...early, heightAtQC: null }]) assert.deepEqual(judge(none, at(42, 6000)), { kind: 'none' });
});

test('a bar says how early the certificate came, in as many words as fit', () => {
  assert.deepEqual(verdictTexts({ kind: 'before', block: 42, margin: 4716 }), ['certified 4.7\u00a0s before block 42', '4.7\u00a0s before block 42', '4.7\u00a0s before']);
});
