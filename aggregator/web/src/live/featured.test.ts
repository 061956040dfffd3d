import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noteHash } from '../../verifier/index.ts';
import type { NetworkJSON, Payment, Stage } from '../api/documents.ts';
import { network, putPayments } from '../state/store.ts';
import { featured } from './featured.ts';

const told = (id: string, from: string, seq: number, stage: Stage, note: string, seen: number) => ({
  tx_id: id, from, to: '0xc', asset: '0x20', amount: '1', seq: String(seq), stage, note: noteHash(note),
  first_seen_unix_micros: String(seen), valid_before: '1900000000', votes: [], timeline: [], waiting: [],
}) as unknown as Payment;

function featuredIn(demo: boolean, vault?: string): string[] {
  network.value = { demo, chain: { vault } } as unknown as NetworkJSON;
  return featured.value.map((p) => p.id);
}

test('a demo features its scene, and neither the second payment for a slot nor the refund', () => {
  putPayments([
    told('T1', '0xa', 0, 'CERTIFIED', 'T1', 1), told('T2', '0xb', 0, 'CERTIFIED', 'T2', 2),
    told('second', '0xa', 0, 'REJECTED', 'T1', 3), told('refund', '0xc', 0, 'CERTIFIED', 'allegro demo: money back', 4),
  ]);
  assert.deepEqual(featuredIn(true, '0x7a'), ['T2', 'T1']);
  assert.deepEqual(featuredIn(true), ['second', 'T2', 'T1'], 'without a vault a visitor has signed it');
  assert.deepEqual(featuredIn(false, '0x7a'), ['refund', 'second', 'T2', 'T1']);
  putPayments([told('refused', '0xb', 1, 'REJECTED', 'too much', 5)]);
  assert.deepEqual(featuredIn(true, '0x7a'), ['refused', 'T2', 'T1']);
});
