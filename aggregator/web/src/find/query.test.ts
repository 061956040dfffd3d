import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noteHash } from '../../verifier/index.ts';
import { giveName } from '../state/names.ts';
import { putBlock, takeBack } from '../state/store.ts';
import { nextPage } from './filter.ts';
import { readQuery } from './query.ts';

const hits = (text: string) => readQuery(text).hits.map((hit) => hit.href);

test('a number is a block if the chain has it, and may always be an invoice', () => {
  putBlock({ height: '2000', seen_unix_micros: '1' });
  for (const text of ['1234', ' 1,234 ', 'Block 1234', '#1234']) assert.deepEqual(hits(text), ['#/block/1234']);
  for (const text of ['0', '2001', '12.5']) assert.deepEqual(hits(text), []);
  for (const text of ['1234', 'Café INV-7']) assert.equal(readQuery(text).hash, noteHash(text));
});

test('hex is read in either case, with or without 0x', () => {
  assert.equal(readQuery('aB'.repeat(20)).screen, `#/account/0x${'ab'.repeat(20)}`);
  assert.equal(readQuery(`0X${'aB'.repeat(32)}\n`).hash, `0x${'ab'.repeat(32)}`);
});

test('the transaction of an attempt in a vault demo is found', () => {
  const sent = `0x${'cd'.repeat(32)}`;
  takeBack.value = { tx_id: '0x01', new_account: null, former_accounts: [], attempts: [{ how: 'an exit', tempo_tx_hash: sent, became: null, included_height: '6', ahead: true }] };
  for (const text of [sent, '0xcdcd…cdcd']) assert.deepEqual(hits(text), ['#/block/6']);
});

test('a name is found by a part of it, names one address only, and can be removed', () => {
  const address = `0x${'12'.repeat(20)}`;
  giveName(address, `Corner\n0x${'34'.repeat(20)} Corner`);
  assert.deepEqual(hits('corn'), [`#/account/${address}`]);
  giveName(address, ' ');
  assert.deepEqual(hits('corn'), []);
});

test('an empty page with a cursor is not the end of a list', async (t) => {
  t.mock.method(globalThis, 'fetch', async (url: string) => Response.json(url.includes('cursor=A') ? { payments: [{}], next_cursor: 'B' } : { payments: [], next_cursor: 'A' }));
  assert.equal((await nextPage({}, () => true)).next_cursor, 'B');
  assert.equal((await nextPage({}, () => false)).next_cursor, 'A');
});
