import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sha256, stringToHex } from 'viem';
import type { Payment, StageEvidence } from '../api/documents.ts';
import { payment } from '../payments/payment.fixture.ts';
import { requestLink } from '../request/link.ts';
import { parseRequest, requestURI, type PaymentRequest } from '../request/request.ts';
import { parseRoute } from '../route.ts';
import { memoOf } from './memo.ts';
import { sendTransfer } from './send.ts';
import { isFor, tally, timeLeft } from './tally.ts';

const request: PaymentRequest = { network: `0x${'ab'.repeat(32)}`, payee: `0x${'11'.repeat(20)}`, asset: `0x${'22'.repeat(20)}`, amount: 10n, note: '#7 ä/%', expires: 0n, peers: [] };

test('a link names its screen, and is read as its request', () => {
  const link = requestLink('https://pay.example/allegro/?run=1#/pay', request, 77);
  assert.equal(link, `https://pay.example/allegro/?len=${requestURI(request).length}#/request/77/${requestURI(request)}`);
  assert.deepEqual(parseRoute(new URL(link).hash), { screen: 'request', request: requestURI(request), since: 77 });
  assert.deepEqual(parseRequest(link), request);
});

test('a memo is the note if that has at most 32 bytes, else its hash', () => {
  for (const note of ['INV-7', 'ä'.repeat(16)]) assert.equal(memoOf(note), stringToHex(note, { size: 32 }));
  assert.equal(memoOf('ä'.repeat(17)), sha256(stringToHex('ä'.repeat(17))));
});

test('certified payments and final transfers add up', () => {
  const some = (['CERTIFIED', 'ACCEPTED', 'FAILED'] as const).map((stage) => payment({ stage, amount: 4n }));
  assert.deepEqual(tally(10n, [], null), { state: 'open', paid: 0n, open: 10n });
  assert.deepEqual(tally(10n, some, { finalized: '1', included: '2' }), { state: 'part_paid', paid: 5n, open: 3n });
  assert.deepEqual(tally(10n, some, { finalized: '1', included: '5' }), { state: 'confirming', paid: 5n, open: 0n });
  assert.deepEqual(tally(10n, some, { finalized: '7', included: '0' }), { state: 'paid', paid: 11n, open: 0n });
});

test('a payment counts with the payee, the token and the note, unless it is older than the request', () => {
  const good = payment({ to: request.payee, asset: request.asset, document: { note: '0x07' } as Payment, firstSeen: 77_000, validBefore: 99_000 });
  assert.ok(isFor(good, request, '0x07', 77));
  for (const changed of [{ to: '0xb' }, { asset: '0xb' }, { document: null }, { firstSeen: 76_999 }, { evidence: { block_time: '76' } as StageEvidence }]) {
    assert.ok(!isFor({ ...good, ...changed }, request, '0x07', 77), JSON.stringify(changed));
  }
});

test('the time left is as exact as it matters', () => {
  assert.deepEqual([5, 3599, 3660, 200_000].map(timeLeft), ['0 min 05 s', '59 min 59 s', '1 h 1 min', '2 days']);
});

test('a wallet that stays on another chain is asked for no transfer', async () => {
  const answers: Record<string, unknown> = { eth_requestAccounts: [`0x${'33'.repeat(20)}`], eth_chainId: '0x1', eth_sendTransaction: request.network };
  const wallet = { id: '', name: 'Purse', provider: { request: ({ method }: { method: string }) => Promise.resolve(answers[method]) } };
  await assert.rejects(sendTransfer(wallet, 1337n, request, 1n), /Purse is on another chain/);
  assert.equal(await sendTransfer(wallet, 1n, request, 1n), request.network);
});

test('a certified payment that has missed its deadline pays nothing', () => {
  const state = (guarantee: string): string => tally(10n, [payment({ stage: 'CERTIFIED', amount: 10n, fee: 3n, document: { guarantee } as Payment })], null).state;
  assert.deepEqual([state('secured'), state('none')], ['paid', 'open']);
});
