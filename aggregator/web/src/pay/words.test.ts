import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plainly, refusalText } from './words.ts';

test('refusals about fees and settlement are explained', () => {
  for (const code of ['FEE_TOO_LOW', 'SPONSOR_UNFUNDED', 'BUDGET_EXHAUSTED', 'PAYER_LIMIT', 'SETTLEMENT_BACKLOG']) assert.match(refusalText(code), /^[A-Z].*\.$/);
  for (const code of [null, '', 'EXPIRED', 'constructor']) assert.equal(refusalText(code), '');
  assert.equal(plainly('the fee is 3000 units, this payment requires 9000 at block 4', (units) => `$${Number(units) / 1e6}`), 'the fee is $0.003, this payment requires $0.009 at block 4');
});

test('amounts are told in tokens, and times by the clock of the visitor', () => {
  const said = (text: string) => plainly(text, (units) => `$${Number(units) / 1e6}`);
  assert.equal(said('INSUFFICIENT_FUNDS: 5000000 units are spendable at block 11, the payment needs 12000000 (5000000 confirmed, certified in 0, out 0)'), '$5 can be spent now, and this payment needs $12');
  assert.equal(
    said('dave refused: -3 units are spendable at block 1, the payment needs 2000000 (0 confirmed, certified in 0, out 3): several can move 4000000 units'),
    'dave refused: $0 can be spent now, and this payment needs $2: several can move $4',
  );
  assert.equal(said('1000000 units are spendable by what this tab knows, the payment needs 2000000'), '$1 can be spent now, and this payment needs $2');
  assert.equal(said('account 0x12 holds 10000 units of token 0x20 at block 7, a payment needs 20000'), 'account 0x12 holds $0.01 of token 0x20 at block 7, a payment needs $0.02');
  assert.equal(said('the confirmed balance of 2500000 units covers it'), 'the confirmed balance of $2.5 covers it');
  assert.equal(said('wait until it expires at chain time 1798118318'), `wait until it expires at ${new Date(1798118318000).toLocaleString()}`);
});
