import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InvoiceStatus } from '../api/documents.ts';
import { phaseOf, type Situation } from './phase.ts';

/** Returns the state, the headline's amount and whether the page asks for it, for a request of 100 units with a minimum of 10. */
function shown(changed: Partial<InvoiceStatus>, situation: Partial<Situation> = {}): string {
  const status: InvoiceStatus = {
    schema: 'allegro.invoice-status/v1', state: 'open', paid: '0', pending: '0', refunded: '0', open: '100', due: '100', excess: '0', entries: [], complete: true, problem: null, ...changed,
  };
  const { state, units, asks } = phaseOf({ status, checked: status.complete, problem: status.problem, amount: 100n, minimum: 10n, expired: false, own: null, money: String, ...situation });
  return `${state} ${units} ${asks}`;
}

test('the headline is the amount that nobody has sent yet', () => {
  assert.equal(shown({}), 'open 100 yes');
  assert.equal(shown({ state: 'part_paid', paid: '40', open: '60', pending: '10', due: '50' }), 'part_paid 50 yes');
  assert.equal(shown({ state: 'part_paid', paid: '95', open: '5', due: '5' }), 'part_paid 5 yes');
  assert.equal(shown({ state: 'refunded', paid: '40', refunded: '40' }), 'refunded 100 yes');
});

test('money that is on its way is not asked for, unless the customer insists', () => {
  assert.equal(shown({ pending: '100', due: '0' }), 'confirming 100 reluctantly');
  assert.equal(shown({ pending: '95', due: '5' }), 'confirming 100 reluctantly');
  assert.equal(shown({}, { own: 'sent' }), 'confirming 100 reluctantly');
  assert.equal(shown({}, { own: 'unclear' }), 'unknown 100 reluctantly');
  assert.equal(shown({ state: 'expired', pending: '100', due: '0' }, { expired: true }), 'confirming 100 no');
});

test('nothing is asked for before earlier payments have been checked', () => {
  assert.equal(shown({}, { status: null, checked: false }), 'checking 100 no');
  assert.equal(shown({ complete: false }), 'checking 100 no');
  assert.equal(shown({ complete: false, problem: 'pruned' }), 'unknown 100 reluctantly');
  assert.equal(shown({}, { problem: 'offline' }), 'unknown 100 yes');
});

test('a request that was paid in full or has expired is not payable', () => {
  const full = { paid: '100', open: '0', due: '0' };
  assert.equal(shown({ ...full, state: 'paid', complete: false, problem: 'busy' }, { expired: true }), 'paid 100 no');
  assert.equal(shown({ ...full, state: 'part_refunded', refunded: '30' }), 'part_refunded 30 no');
  assert.equal(shown({ ...full, state: 'refunded', refunded: '100' }), 'refunded 100 no');
  assert.equal(shown({ state: 'expired' }), 'expired 100 no');
  assert.equal(shown({ state: 'part_paid', paid: '40', open: '60', due: '60' }, { expired: true }), 'expired 60 no');
});
