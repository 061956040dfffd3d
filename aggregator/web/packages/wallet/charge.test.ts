// allegro/charge with mppx on both sides. installed.e2e.ts runs the manual's example on a real network.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Challenge, Credential, Receipt } from 'mppx';
import { Mppx as MppxClient } from 'mppx/client';
import { Mppx } from 'mppx/server';
import { asset, key } from '../../peer/world.ts';
import { accountOf, type Envelope, type Hex, noteHash, toHex } from '../../verifier/index.ts';
import { ChargeClient, type ChargeClientOptions, type ChargeServerOptions, chargeServer, Unsettled } from './charge.ts';
import { FakeAggregator, gate, START, temporaryJournal, VAULT } from './fake.ts';

const URL = 'https://seller.invalid/';
const recipient = accountOf(key('payee'));
const FEE = 3000n;
const PRICE = 50_000n;
const NOW = BigInt(START / 1000);

/** A buyer and a seller that share an aggregator. */
class Market {
  readonly t: TestContext;
  readonly fake: FakeAggregator;
  readonly options: ChargeServerOptions;
  deliveries = 0;
  private stop = new AbortController();

  constructor(t: TestContext, fake: FakeAggregator) {
    this.t = t;
    this.fake = fake;
    t.after(() => this.stop.abort());
    this.options = { recipient, journal: temporaryJournal(t), timeout: 200, onProblem: (problem: unknown) => assert.fail(String(problem)) };
  }

  static async open(t: TestContext, options: Partial<ChargeServerOptions> = {}, vault: Hex | null = VAULT): Promise<Market> {
    const market = new Market(t, await FakeAggregator.start(t, vault, { base: FEE, surcharge: 0n }));
    await market.restart(options);
    return market;
  }

  /** Replaces the seller by a new one with the same journal. */
  async restart(options: Partial<ChargeServerOptions> = {}, amount = '0.05'): Promise<void> {
    this.stop.abort();
    this.stop = new AbortController();
    const method = await chargeServer(this.fake.aggregator, { ...this.options, signal: this.stop.signal, ...options });
    const route = Mppx.create({ methods: [method], realm: 'seller.invalid', secretKey: 's'.repeat(32) }).charge({ amount });
    this.fake.site = async (request: Request) => {
      const result = await route(request);
      return result.status === 402 ? result.challenge : result.withReceipt(new Response(`delivery ${++this.deliveries}`));
    };
  }

  client(options: Partial<ChargeClientOptions> = {}): ChargeClient {
    return new ChargeClient(this.fake.wallet(temporaryJournal(this.t)), { maxPrice: PRICE, budget: 1_000_000n, ...options });
  }

  /** Pays a new challenge by hand, and returns the payment's id and a function that sends the credential. */
  async buy(change: Partial<Envelope> = {}, claims: object = {}): Promise<{ txId: string; send: () => Promise<Response> }> {
    const challenge = Challenge.fromResponse(await fetch(URL));
    const tx = this.fake.world.tx('bob', { amount: PRICE, note: noteHash(challenge.id), ...change });
    this.fake.certify(tx, claims);
    const Authorization = Credential.serialize({ challenge, payload: { qc: toHex(this.fake.world.qc(tx).raw) } });
    return { txId: tx.id, send: () => fetch(URL, { headers: { Authorization } }) };
  }
}

async function refusalOf(response: Response): Promise<string> {
  return `${response.status} ${((await response.json()) as { detail: string }).detail}`;
}

test('a request is paid with a QC whose note is the challenge id', async (t) => {
  const market = await Market.open(t);
  const { request } = Challenge.fromResponse(await fetch(URL));
  assert.deepEqual({ ...request, recipient: String(request.recipient).toLowerCase() }, { amount: '50000', currency: asset, recipient, methodDetails: { chainId: 1337, vault: VAULT } });
  const paid: string[] = [];
  const client = market.client({ onPayment: ({ txId }) => paid.push(txId) });
  const responses = [await client.fetch(URL), await MppxClient.create({ methods: [client.method()], polyfill: false }).fetch(URL)];
  assert.deepEqual(await Promise.all(responses.map((response) => response.text())), ['delivery 1', 'delivery 2']);
  assert.deepEqual([responses.map((response) => Receipt.fromResponse(response).reference), market.fake.submitted], [paid, paid]);
  assert.equal(client.spent, 2n * (PRICE + FEE));
});

test('a credential is accepted once, across concurrent requests, processes and restarts', async (t) => {
  const market = await Market.open(t);
  const { send } = await market.buy();
  const first = market.fake.site;
  const other = new Market(t, market.fake);
  await other.restart({ journal: market.options.journal });
  const sites = [first, market.fake.site];
  market.fake.site = (request: Request) => sites.reverse()[0]?.(request) ?? assert.fail();
  const statuses = await Promise.all(Array.from({ length: 8 }, async () => (await send()).status));
  assert.deepEqual(statuses.toSorted(), [200, 403, 403, 403, 403, 403, 403, 403]);
  await market.restart();
  assert.equal((await send()).status, 403);
  assert.equal(market.deliveries + other.deliveries, 1);
});

test("the seller refuses a payment that is not the challenge's, or not safe", async (t) => {
  const market = await Market.open(t);
  const earlier = market.fake.world.tx('bob').id;
  for (const [change, claims, reason] of [
    [{ note: noteHash('another challenge') }, {}, /another note/],
    [{ amount: PRICE - 1n }, {}, /less than 50000/],
    [{ recipient: accountOf(key('mallory')) }, {}, /it pays 0x/],
    [{}, { stage: 'FAILED' }, /it is FAILED/],
    [{ validBefore: NOW + 60n }, {}, /may expire in 60 s.*require 61 s/],
    [{ seq: 1n, prev: earlier }, { deadline: String(NOW + 10n) }, /may expire in 10 s/],
    [{ seq: 1n, prev: earlier }, { deadline_complete: false }, /deadlines are unknown/],
  ] as const) {
    const response = await (await market.buy(change, claims)).send();
    assert.equal(response.status, 402);
    assert.match(await refusalOf(response), reason);
  }
  assert.equal(market.deliveries, 0);
});

test('a payment in ordinary accounts is delivered for with its block, and a timeout does not use up its challenge', async (t) => {
  const market = await Market.open(t, {}, null);
  const { txId, send } = await market.buy();
  assert.match(await refusalOf(await send()), /^402 .*ordinary account.*same credential again/);
  await market.restart({ timeout: 60_000 });
  let queries = 0;
  market.fake.intercept = () => void (++queries === 3 && market.fake.claim(txId, { stage: 'INCLUDED' }));
  assert.deepEqual([(await send()).status, queries], [200, 3]);
});

for (const [limit, options, change] of [['maxOutstanding', { maxOutstanding: 2n * PRICE }, {}], ['the deadline', {}, { validBefore: NOW + 61n }]] as const) {
  test(`${limit} bounds the unsettled payments, across concurrent requests and restarts`, async (t) => {
    const market = await Market.open(t, options);
    const purchases = [await market.buy(change), await market.buy(change), await market.buy(change)];
    const statuses = await Promise.all(purchases.map(async ({ send }) => (await send()).status));
    assert.deepEqual(statuses.toSorted(), [200, 200, 402]);
    await market.restart(options);
    const waiting = purchases[statuses.indexOf(402)] ?? assert.fail();
    assert.equal((await waiting.send()).status, 402);
    market.fake.claim(waiting.txId, { stage: 'INCLUDED' });
    assert.equal((await waiting.send()).status, 200);
  });
}

test('the seller learns of payments that the validators do not settle, and forgets old claims', async (t) => {
  const market = await Market.open(t);
  const [settled, stuck] = [await market.buy(), await market.buy()];
  for (const { send } of [settled, stuck]) assert.equal((await send()).status, 200);
  market.fake.claim(settled.txId, { stage: 'INCLUDED' });
  const problems: unknown[] = [];
  let reported = gate();
  await market.restart({ onProblem: (problem: unknown) => problems.push(problem) && reported.open() });
  t.mock.timers.tick(30_000);
  await reported.opened;
  assert.equal((await settled.send()).status, 403);
  reported = gate();
  market.fake.claim(stuck.txId, { stage: 'EXPIRED' });
  await reported.opened;
  assert.deepEqual(problems.map((p) => p instanceof Unsettled && [p.txId, p.lost, JSON.parse(p.qcFile).tx_id]), [[stuck.txId, false, stuck.txId], [stuck.txId, true, stuck.txId]]);

  const journal = temporaryJournal(t);
  await market.restart({ journal });
  const included = await market.buy({}, { stage: 'INCLUDED' });
  assert.equal((await included.send()).status, 200);
  t.mock.timers.tick(2 * 3600_000);
  await market.restart({ journal });
  assert.deepEqual(await Array.fromAsync(journal.names()), []);
  assert.match(await refusalOf(await included.send()), /^402 .*expired/i);
});

test('a seller that refuses and challenges again is paid once', async (t) => {
  const market = await Market.open(t);
  const { site } = market.fake;
  const credentials: (string | null)[] = [];
  market.fake.site = (request: Request) => credentials.push(request.headers.get('Authorization')) ? site(new Request(URL)) : assert.fail();
  const client = market.client();
  assert.equal((await client.fetch(URL)).status, 402);
  assert.deepEqual([credentials.length, new Set(credentials.slice(1)).size, market.fake.submitted.length, client.spent], [4, 1, 1, PRICE + FEE]);
});

test('the price cap and the budget hold, with fees and concurrent requests', async (t) => {
  const market = await Market.open(t);
  await assert.rejects(market.client({ maxPrice: PRICE - 1n }).fetch(URL), { name: 'PriceTooHigh', price: PRICE });
  await assert.rejects(market.client({ budget: PRICE + FEE - 1n }).fetch(URL), { name: 'OverBudget', cost: PRICE + FEE });
  assert.deepEqual(market.fake.submitted, []);
  const client = market.client({ budget: 2n * (PRICE + FEE) });
  const outcomes = await Promise.all([1, 2, 3, 4].map(() => client.fetch(URL).then(({ status }) => String(status), ({ name }: Error) => name)));
  assert.deepEqual([outcomes.toSorted(), market.fake.submitted.length, client.spent], [['200', '200', 'OverBudget', 'OverBudget'], 2, 2n * (PRICE + FEE)]);
});

test('a challenge for another network or token, or one that is about to expire, is not paid', async (t) => {
  const market = await Market.open(t);
  const good = Challenge.fromResponse(await fetch(URL));
  const changed = (request: object): object => ({ request: { ...good.request, ...request } });
  for (const [change, reason] of [
    [changed({ currency: `0x${'20'.repeat(20)}` }), /No method found/], [changed({ methodDetails: { chainId: 1, vault: VAULT } }), /No method found/],
    [changed({ methodDetails: { chainId: 1337 } }), /No method found/], [changed({ amount: null }), /No method found/], [changed({ amount: '' }), /No method found/],
    [{ expires: new Date(START + 1000).toISOString() }, /has expired/],
  ] as const) {
    market.fake.site = () => Promise.resolve(new Response(null, { status: 402, headers: { 'WWW-Authenticate': Challenge.serialize({ ...good, ...change }) } }));
    await assert.rejects(market.client().fetch(URL), reason);
  }
  assert.deepEqual(market.fake.submitted, []);
});

test('a cancelled fetch pays nothing before it has signed, and does not block the next one afterwards', async (t) => {
  const market = await Market.open(t);
  const client = market.client();
  for (const [route, name] of [['payments/prepare', 'AbortError'], ['submit-raw-tx', 'Unfinished']]) {
    const stop = new AbortController();
    market.fake.intercept = (path: string) => {
      if (path !== route) return undefined;
      stop.abort();
      return Promise.reject(stop.signal.reason);
    };
    await assert.rejects(client.fetch(new Request(URL, { signal: stop.signal })), { name });
    assert.equal(client.spent, name === 'Unfinished' ? PRICE + FEE : 0n);
  }
  market.fake.intercept = () => undefined;
  assert.equal((await client.fetch(URL)).status, 200);
  assert.deepEqual([market.fake.submitted.length, client.spent], [2, 2n * (PRICE + FEE)]);
});

test('a missing limit or price is an error', async (t) => {
  const market = await Market.open(t);
  for (const value of [null, '', Number.NaN] as never[]) {
    for (const field of ['maxPrice', 'budget', 'asset']) assert.throws(() => market.client({ [field]: value }), /must be|has no token/, field);
    for (const field of ['recipient', 'journal', 'asset', 'maxOutstanding', 'timeout']) await assert.rejects(market.restart({ [field]: value }), /must|has no token/, field);
  }
  assert.throws(() => market.client({ budget: undefined as never }), /budget must be/);
  for (const amount of [null as never, '', '0', '0.0000001', '1e3', '-1', '2,50']) await assert.rejects(market.restart({}, amount), /amount/, amount);
});
