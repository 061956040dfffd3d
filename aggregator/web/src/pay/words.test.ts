import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Refusal } from '../../verifier/errors.ts';
import { FeeTooHigh } from '../../verifier/fee.ts';
import { APIError } from '../api/client.ts';
import { errorText, refusalText } from './words.ts';

const explained = (cause: unknown) => errorText(cause, (units) => `$${Number(units) / 1e6}`);

test('a refusal without fields is explained by its code', () => {
  for (const code of ['INSUFFICIENT_FUNDS', 'EXPIRED', 'FEE_TOO_LOW', 'SPONSOR_UNFUNDED', 'BUDGET_EXHAUSTED', 'PAYER_LIMIT', 'SETTLEMENT_BACKLOG']) {
    assert.match(refusalText(code, '5 units'), /^[A-Z]\D*\.$/);
  }
  for (const code of [null, '', 'TEMPORARY_UNAVAILABLE', 'constructor']) assert.equal(refusalText(code, '5 units'), '5 units');
  assert.equal(explained(new APIError(402, 'INSUFFICIENT_FUNDS', 'dave refused the payment: -3 units are spendable', null)), 'The account does not have enough money.');
  assert.equal(explained('not an error'), 'not an error');
});

test('amounts are shown in tokens, and times in the time zone of the visitor', () => {
  const shortfall = (amounts: Record<string, string>) => explained(new APIError(402, 'INSUFFICIENT_FUNDS', 'any text', null, { template: 'any template', amounts }));
  assert.equal(shortfall({ spendable: '5000000', needed: '12000000', confirmed: '5000000' }), '$5 can be spent now, and this payment needs $12.');
  assert.equal(
    shortfall({ spendable: '-3', needed: '2000000', spendable_in_all: '4000000' }),
    '$0 can be spent now, and this payment needs $2. Several smaller payments can move $4 in total.',
  );
  assert.equal(explained(new FeeTooHigh(9000n, 3000n)), 'the fee of $0.009 is above the maximum of $0.003: nothing was signed');
  const wait = new Refusal('TEMPORARY_UNAVAILABLE', { template: 'wait until {until}', times: { until: 1798118318n } });
  assert.equal(wait.message, 'TEMPORARY_UNAVAILABLE: wait until chain time 1798118318');
  assert.equal(explained(wait), `wait until ${new Date(1798118318000).toLocaleString()}`);
});
