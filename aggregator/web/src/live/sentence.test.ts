import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Payment } from '../api/documents.ts';
import { payment } from '../payments/payment.fixture.ts';
import { sentence, type Words } from './sentence.ts';

const words: Words = { name: (a) => a, money: (u) => `$${u / 1_000_000n}`, chainKnown: true, inVault: false };
const first = payment({ id: 't1', from: 'Alice', to: 'Bob', stage: 'CERTIFIED', firstSeen: 1006, certifiedAt: 1010, heightSeen: 41, heightAtQC: 41 });
const second = payment({ id: 't2', from: 'Bob', to: 'Carol', parents: ['t1'], stage: 'CERTIFIED', firstSeen: 1012, certifiedAt: 1077, heightSeen: 41, heightAtQC: 41 });
const open = { height: 41, at: 1000 };
const closed = { height: 42, at: 6000 };

test('while the block is open, it says how soon the payee had the money and predicts nothing', () => {
  const s = sentence([first, second], open, words);
  assert.equal(s.text, 'Carol had the money 71\u00a0ms after Alice paid.');
  assert.equal(s.aside, 'The next block has not come yet.');
  assert.equal(s.worth, 'The certificate is conditional until the payment is in a block. Timed from when the payment was first seen.');
});

test('once the block was seen, it says how much later that came', () => {
  assert.deepEqual(sentence([{ ...first, signedAt: 1001 }, { ...second, stage: 'INCLUDED' }], closed, words), {
    tone: 'good', text: 'Carol had the money 76\u00a0ms after Alice paid.', aside: 'The block came 4.9\u00a0s later. Nobody waited for it.', worth: 'The money is on the chain now.',
  });
});

test('the time for which money rested with somebody is not counted', () => {
  const late = { ...second, firstSeen: 6100, certifiedAt: 6110, heightSeen: 42, heightAtQC: 42 };
  assert.equal(sentence([first, late], closed, words).text, 'Carol had the money 10\u00a0ms after Bob paid.');
});

test('with a vault it says whose the money is, once it is certified', () => {
  const worth = (...chain: (typeof first)[]) => sentence(chain, open, { ...words, inVault: true }).worth ?? '';
  assert.match(worth(first), /^The money is Bob’s, whatever Alice does\./);
  assert.match(worth(first, second), /^The money is Carol’s, whatever Alice and Bob do\./);
  assert.equal(worth({ ...first, stage: 'ACCEPTED' }), '');
});

test('times that nobody saw are not made up', () => {
  assert.equal(sentence([first], { height: 50, at: 60_000 }, words).aside, 'This page does not know when the next block came.');
  assert.equal(sentence([{ ...first, firstSeen: null, certifiedAt: null }], closed, words).text, 'Alice paid Bob $10.');
});

test('without the aggregator nothing is said of the chain', () => {
  assert.match(sentence([first, second], closed, { ...words, chainKnown: false }).worth ?? '', /which this tab cannot see/);
});

test('a block that came first is told', () => {
  const s = sentence([{ ...first, firstSeen: 5990, certifiedAt: 6220, heightAtQC: 42 }], closed, words);
  assert.deepEqual([s.tone, s.aside], ['open', 'Block 42 came before the certificate this time.']);
});

test('missing votes are counted and named', () => {
  const half = { ...first, stage: 'ACCEPTED' as const, certifiedAt: null, weight: 1, waiting: [{ name: 'edgar', code: null, problem: 'not reached' }] };
  assert.deepEqual(sentence([half], open, words), { tone: 'open', text: 'Alice is paying Bob.', aside: '1 of 2 votes, waiting for Edgar.' });
});

test('a payment that failed is told first', () => {
  const s = sentence([{ ...first, stage: 'EXPIRED' }, second], closed, words);
  assert.deepEqual([s.tone, s.text], ['bad', 'Alice’s payment to Bob did not go through.']);
});

test('why it failed is a sentence, with hashes as the page shows them', () => {
  const document = { why: `transaction 0x${'9a'.repeat(32)} took its place on the chain` } as Payment;
  assert.equal(sentence([{ ...first, stage: 'CONFLICTED', document }], closed, words).aside, 'Transaction 0x9a9a…9a9a took its place on the chain.');
});

test('without payments there is nothing to claim', () => {
  assert.equal(sentence([], closed, words).text, 'No payment yet.');
});
