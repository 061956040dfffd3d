import assert from 'node:assert/strict';
import { test } from 'node:test';
import { payment } from '../payments/payment.fixture.ts';
import { excerpt } from './excerpt.ts';

test('the lens draws the payment in focus, however long its chain is', () => {
  const chain = [...'abcdefghij'].map((id, i) => payment({ id, firstSeen: i === 0 ? null : i }));
  const drawn = (focus: string | null) => excerpt(chain, focus).map((p) => p.id).join('');
  assert.deepEqual([drawn('b'), drawn('h'), drawn('j'), drawn(null)], ['bcdefg', 'cdefgh', 'efghij', 'efghij']);
});
