import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { key } from '../../peer/world.ts';
import { accountOf, toHex } from '../../verifier/index.ts';
import { FakeAggregator, START, temporaryJournal } from './fake.ts';
import { type PrunableJournal, Wallet } from './index.ts';

const DAY = 24 * 3600 * 1000;
const order = { key: 'a', to: accountOf(key('payee')), amount: 5n };

async function textsOf(journal: PrunableJournal): Promise<string[]> {
  return Array.fromAsync(journal.names(), async (name: string) => (await journal.get(name)) ?? '');
}

test('a journal of the release 2a65eff opens, and its pruned keys never pay again', async (t) => {
  const fake = await FakeAggregator.start(t);
  const journal = temporaryJournal(t);
  const entries = JSON.parse(readFileSync(new URL('testdata/journal-2a65eff.json', import.meta.url), 'utf8')) as Record<string, string>;
  for (const [name, text] of Object.entries(entries)) await journal.add(name, text);
  const wallet = fake.wallet(journal);
  const { txId } = await wallet.pay(order);
  t.mock.timers.setTime(START + 29 * DAY);
  assert.equal(await wallet.prune(), 0);
  t.mock.timers.setTime(START + 31 * DAY);
  assert.equal(await new Wallet(fake.aggregator, toHex(key('bob')), journal).prune(), 0, 'another account prunes only its own entries');
  assert.equal((await textsOf(journal)).length, 6);

  assert.deepEqual([await wallet.prune(), await wallet.prune()], [2, 0]);
  const texts = await textsOf(journal);
  assert.deepEqual([texts.length, texts.filter((text) => text.length < 300).length], [3, 2], 'the last slot and two short keys stay');
  await assert.rejects(wallet.pay(order), { name: 'Pruned', key: 'a', txId });
  await assert.rejects(wallet.pay({ ...order, amount: 6n }), { code: 'KEY_REUSED' });
  assert.ok(!fake.requests.includes('payments/prepare') && !fake.requests.includes('submit-raw-tx'));
});

test('a pruned payment is returned while the aggregator has it, and a payment that can execute is never pruned', async (t) => {
  const fake = await FakeAggregator.start(t);
  const wallet = fake.wallet(temporaryJournal(t));
  const paid = await wallet.pay(order);
  const before = new Date(START + 100 * DAY);
  assert.equal(await wallet.prune({ before }), 0);
  t.mock.timers.setTime(START + DAY);
  assert.equal(await wallet.prune({ before }), 1);
  assert.deepEqual([await wallet.pay(order), fake.submitted], [paid, [paid.txId]]);
});

test('the key of an order with an expiry is forgotten only after that time, and the order is then refused', async (t) => {
  const fake = await FakeAggregator.start(t);
  const journal = temporaryJournal(t);
  const wallet = fake.wallet(journal);
  const keyExpires = new Date(START + 40 * DAY);
  for (const name of ['a', 'b', 'c']) await wallet.pay({ ...order, key: name, keyExpires });
  fake.payments.clear();
  t.mock.timers.setTime(START + 31 * DAY);
  assert.equal(await wallet.prune(), 3);
  await assert.rejects(wallet.pay({ ...order, keyExpires }), { name: 'Pruned' });
  t.mock.timers.setTime(START + 71 * DAY);
  await wallet.prune();
  assert.equal((await textsOf(journal)).length, 1, 'only the last slot stays');
  await assert.rejects(wallet.pay({ ...order, keyExpires }), { code: 'EXPIRED' });
  assert.equal(fake.submitted.length, 3);
});

test('a slot stays while one of its attempts can execute', async (t) => {
  const fake = await FakeAggregator.start(t);
  const wallet = fake.wallet(temporaryJournal(t));
  for (const name of ['a', 'b']) await wallet.pay({ ...order, key: name });
  t.mock.timers.setTime(START + 31 * DAY);
  fake.plan = { seq: 0n, prev: fake.world.lane('alice').genesis() };
  await wallet.pay({ ...order, key: 'c' });
  assert.equal(await wallet.prune(), 2);
  await assert.rejects(wallet.pay({ ...order, key: 'd' }), { name: 'Unfinished', key: 'c' });
});

for (const writes of [0, 1, 2, 3, 4]) {
  test(`pruning that fails after ${writes} writes lets no key pay again, and can be repeated`, async (t) => {
    const fake = await FakeAggregator.start(t);
    const journal = temporaryJournal(t);
    const wallet = fake.wallet(journal);
    const paid = [await wallet.pay(order), await wallet.pay({ ...order, key: 'b' })];
    t.mock.timers.setTime(START + 31 * DAY);
    let left = writes;
    const limited = (write: () => Promise<void>): Promise<void> => (left-- > 0 ? write() : Promise.reject(new Error('disk failure')));
    const failing = { ...journal, delete: (name: string) => limited(() => journal.delete(name)), replace: (name: string, text: string) => limited(() => journal.replace(name, text)) };
    await assert.rejects(fake.wallet(failing).prune(), /disk failure/);
    assert.deepEqual([await wallet.pay(order), await wallet.pay({ ...order, key: 'b' })], paid);
    await wallet.prune();
    assert.deepEqual([(await textsOf(journal)).length, fake.submitted.length], [3, 2]);
  });
}

test('a journal with only get and add pays, but cannot be pruned', async (t) => {
  const fake = await FakeAggregator.start(t);
  const { get, add } = temporaryJournal(t);
  const wallet = new Wallet(fake.aggregator, toHex(key('alice')), { get, add });
  await wallet.pay(order);
  await assert.rejects(wallet.prune(), /requires a journal with names, replace and delete/);
});
