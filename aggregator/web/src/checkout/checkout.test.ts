import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sha256, stringToHex } from 'viem';
import { requestLink } from '../request/link.ts';
import { parseRequest, requestURI, type PaymentRequest } from '../request/request.ts';
import { isCutLink, parseRoute } from '../route.ts';
import { memoOf } from './memo.ts';
import { timeLeft } from './phase.ts';
import { sendTransfer } from './send.ts';

const request: PaymentRequest = { network: `0x${'ab'.repeat(32)}`, payee: `0x${'11'.repeat(20)}`, asset: `0x${'22'.repeat(20)}`, amount: 10n, note: '#7 ä/%', expires: 0n, peers: [] };

test('a link names its screen, and is read as its request', () => {
  const link = requestLink('https://pay.example/allegro/?run=1#/pay', request, 77);
  assert.equal(link, `https://pay.example/allegro/?len=${requestURI(request).length}#/request/77/${requestURI(request)}`);
  assert.deepEqual(parseRoute(new URL(link).hash), { screen: 'request', request: requestURI(request), since: 77 });
  assert.deepEqual(parseRequest(link), request);
  for (let n = link.indexOf('len=') + 4; n < link.indexOf('/allegro:'); n++) {
    const { search, hash } = new URL(link.slice(0, n));
    assert.equal(isCutLink(search, hash), hash !== '#/', link.slice(0, n));
  }
  for (const hash of ['#/pay', '#/block/7', new URL(link).hash]) assert.ok(!isCutLink('?len=7', hash), hash);
});

test('a memo is the note if that has at most 32 bytes, else its hash', () => {
  for (const note of ['INV-7', 'ä'.repeat(16)]) assert.equal(memoOf(note), stringToHex(note, { size: 32 }));
  assert.equal(memoOf('ä'.repeat(17)), sha256(stringToHex('ä'.repeat(17))));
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
