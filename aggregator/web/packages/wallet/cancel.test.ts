import assert from 'node:assert/strict';
import { test } from 'node:test';
import { key } from '../../peer/world.ts';
import { accountOf, toHex } from '../../verifier/index.ts';
import { FakeAggregator, gate, START, temporaryJournal } from './fake.ts';
import { Aggregator, type Signer, Unfinished, Wallet } from './index.ts';
import { signerOf } from './signer.ts';

const order = { key: 'a', to: accountOf(key('payee')), amount: 5n };
const alice = signerOf(toHex(key('alice')));
const reason = new Error('cancelled');

/** Returns a response that never comes, and cancels the call that waits for it. */
function hang(stop: AbortController, signal: AbortSignal): Promise<Response> {
  return new Promise<Response>((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason));
    stop.abort(reason);
  });
}

test('every call that waits for the aggregator ends with its signal', async (t) => {
  const fake = await FakeAggregator.start(t);
  const { aggregator, world } = fake;
  const tx = world.tx('alice');
  const qc = fake.certify(tx);
  const calls: Record<string, (signal: AbortSignal) => Promise<unknown>> = {
    connect: (signal) => Aggregator.connect(aggregator.url, world.file, { signal }),
    spendable: (signal) => aggregator.spendable(order.to, undefined, { signal }),
    stage: (signal) => aggregator.stage(tx.id, { signal }),
    payment: (signal) => aggregator.payment(tx.id, { signal }),
    history: (signal) => aggregator.history(order.to, { signal }).next(),
    receive: (signal) => aggregator.receive(order.to, { signal }),
    safeToDeliver: (signal) => aggregator.safeToDeliver(qc, { payee: order.to, amount: 5n }, { signal }),
    pay: (signal) => fake.wallet(temporaryJournal(t)).pay(order, { signal }),
    'pay, with the signal in the order': (signal) => fake.wallet(temporaryJournal(t)).pay({ ...order, signal }),
  };
  for (const [name, call] of Object.entries(calls)) {
    const stop = new AbortController();
    fake.intercept = (_, signal) => hang(stop, signal);
    await assert.rejects(call(stop.signal), (problem) => problem === reason, name);
  }
});

for (const moment of ['at the start', 'while it plans', 'while the signer hangs', 'as the signer returns'] as const) {
  test(`a call that is cancelled ${moment} journals and sends nothing`, async (t) => {
    const fake = await FakeAggregator.start(t);
    const journal = temporaryJournal(t);
    const stop = new AbortController();
    let signatures = 0;
    const signer: Signer = {
      address: alice.address,
      sign: (what) => {
        signatures++;
        stop.abort(reason);
        return moment === 'while the signer hangs' ? new Promise<string>(() => undefined) : alice.sign(what);
      },
    };
    if (moment === 'at the start') stop.abort(reason);
    if (moment === 'while it plans') fake.intercept = () => void stop.abort(reason);
    await assert.rejects(new Wallet(fake.aggregator, signer, journal).pay(order, { signal: stop.signal }), (problem) => problem === reason);
    assert.deepEqual([signatures, fake.submitted, await Array.fromAsync(journal.names())], [moment.includes('signer') ? 1 : 0, [], []]);
  });
}

test('a cancelled call leaves the queue at once, and the others keep their order', async (t) => {
  const fake = await FakeAggregator.start(t);
  const signing = gate();
  const wallet = new Wallet(fake.aggregator, { address: alice.address, sign: (what) => signing.opened.then(() => alice.sign(what)) }, temporaryJournal(t));
  const stop = new AbortController();
  const [first, second, third] = [wallet.pay(order), wallet.pay({ ...order, key: 'b' }, { signal: stop.signal }), wallet.pay({ ...order, key: 'c' })];
  stop.abort(reason);
  await assert.rejects(second, (problem) => problem === reason);
  signing.open();
  const paid = [(await first).txId, (await third).txId];
  assert.deepEqual(fake.submitted, paid);
});

test('a call that is cancelled after its payment was journaled names the payment', async (t) => {
  const fake = await FakeAggregator.start(t);
  const wallet = fake.wallet(temporaryJournal(t));
  const stop = new AbortController();
  fake.intercept = (path, signal) => (path === 'submit-raw-tx' ? hang(stop, signal) : undefined);
  const problem: unknown = await wallet.pay(order, { signal: stop.signal }).catch((thrown: unknown) => thrown);
  assert.ok(problem instanceof Unfinished && problem.cause === reason);
  fake.intercept = () => undefined;
  assert.equal((await wallet.resume(problem.key)).txId, problem.txId);
  await assert.rejects(wallet.resume('b'), /no payment with key "b"/);
  assert.deepEqual(fake.submitted, [problem.txId]);
});

test('null, empty and NaN are never a default', async (t) => {
  const fake = await FakeAggregator.start(t);
  const journal = temporaryJournal(t);
  const wallet = fake.wallet(journal);
  for (const value of [null, '', Number.NaN] as never[]) {
    for (const [field, message] of Object.entries({ key: /key must be/, to: /address must be/, amount: /amount must be/, asset: /has no token/, note: /note must be/, keyExpires: /keyExpires must be/ })) {
      if (field !== 'note' || value !== '') await assert.rejects(wallet.pay({ ...order, [field]: value }), message, `${field}: ${value}`);
    }
    assert.throws(() => new Wallet(fake.aggregator, alice, journal, { maxFee: value }), /maxFee must be/);
    await assert.rejects(wallet.prune({ before: value }), /before must be/);
    await assert.rejects(fake.aggregator.receive(order.to, { after: value }), /after must be/);
  }
  await assert.rejects(wallet.pay({ ...order, keyExpires: new Date(Number.NaN) }), /keyExpires must be/);
  await assert.rejects(wallet.pay({ ...order, keyExpires: new Date(START) }), { code: 'EXPIRED' });
  assert.deepEqual(fake.requests, ['network']);
});
