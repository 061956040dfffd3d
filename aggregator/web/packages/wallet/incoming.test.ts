import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { accountOf, type Envelope, fileOf } from '../../verifier/index.ts';
import { key, World } from '../../peer/world.ts';
import { Aggregator } from './aggregator.ts';
import { incoming, Missed } from './incoming.ts';
import type { Payments, Receiving } from './receiver.ts';

const url = 'http://aggregator.invalid';
const payee = accountOf(key('payee'));
const reset = 'id: run-0\nevent: reset\ndata: {}\n\n';

/** Returns a payment that was first seen at a Unix time in seconds. */
function payment(id: string, seconds: number, stage = 'FINALIZED') {
  const micros = String(Math.round(seconds * 1e6));
  return { tx_id: id, to: payee, stage, valid_before: String(Math.ceil(seconds) + 600), first_seen_unix_micros: micros, finalized_unix_micros: stage === 'FINALIZED' ? micros : null };
}

const eventOf = (p: object) => `id: run-1\nevent: payment\ndata: ${JSON.stringify(p)}\n\n`;

/** Serves a paged list of payments, which are given oldest first, and an event stream that runs a script. */
function serve(t: TestContext, archive: ReturnType<typeof payment>[], script: AsyncIterable<string>, other: (path: string) => object | undefined = () => undefined) {
  t.mock.method(globalThis, 'fetch', async (address: string) => {
    const { pathname, searchParams: query } = new URL(address);
    if (pathname === '/api/v1/events') {
      const chunks = script[Symbol.asyncIterator]();
      const pull = async (out: ReadableStreamDefaultController) => out.enqueue(new TextEncoder().encode((await chunks.next()).value));
      return new Response(new ReadableStream({ pull }, { highWaterMark: 0 }));
    }
    if (pathname !== '/api/v1/payments') {
      const found = archive.find((p) => decodeURI(pathname) === `/api/v1/payments/${p.tx_id}`) ?? other(pathname);
      return found ? Response.json(found) : Response.json({ code: 'NOT_FOUND', error: 'not found' }, { status: 404 });
    }
    const since = Date.parse(query.get('since') ?? '1970-01-01') * 1000;
    const matching = archive.slice(0, Number(query.get('cursor') ?? archive.length)).filter((p) => Number(p.first_seen_unix_micros) >= since && p.stage === (query.get('stage') ?? p.stage));
    const page = matching.slice(-Number(query.get('limit')));
    return Response.json({ payments: page.toReversed(), next_cursor: matching.length > page.length ? String(archive.indexOf(page[0] as never)) : null });
  });
}

/** Returns a script that the test feeds. */
function stream() {
  const { readable, writable } = new TransformStream<string, string>({}, {}, { highWaterMark: 100 });
  const writer = writable.getWriter();
  return { script: readable, send: (text: string) => writer.write(text) };
}

/** Reads ids up to and including the given one. */
async function until(ids: AsyncGenerator<string>, last: string): Promise<string[]> {
  const read: string[] = [];
  while (read.at(-1) !== last) read.push((await ids.next()).value);
  return read;
}

test('a gap of 10,000 payments is closed, oldest first and without earlier payments', async (t) => {
  const archive = Array.from({ length: 500 }, (_, i) => payment(`old ${i}`, 1_000 + i / 100));
  const { script, send } = stream();
  serve(t, archive, script);
  const ids = await incoming(url, payee);
  archive.push(payment('first', 1_006));
  assert.deepEqual(await until(ids, 'first'), ['first']);

  const burst = Array.from({ length: 10_000 }, (_, i) => payment(`new ${i}`, 1_010 + i / 10));
  archive.push(...burst);
  await send(reset);
  assert.deepEqual(await until(ids, 'new 9999'), ['first', ...burst.map((p) => p.tx_id)]);

  archive.push(payment('last', 9_000));
  await send(reset);
  assert.equal((await until(ids, 'last')).length, 602, 'the next gap is read from a minute before the newest payment');
  await ids.return(undefined);
});

test('a payment that was pending before a gap is yielded again after it', async (t) => {
  const archive = [payment('old', 1_000)];
  const { script, send } = stream();
  serve(t, archive, script);
  const ids = await incoming(url, payee);
  const live = [payment('slow', 1_001, 'ACCEPTED'), payment('done', 1_002), payment('recent', 1_300)];
  await send(live.map(eventOf).join(''));
  assert.deepEqual(await until(ids, 'recent'), ['slow', 'done', 'recent']);
  archive.push(...live);
  await send(reset);
  assert.deepEqual(await until(ids, 'recent'), ['slow', 'recent']);
  await ids.return(undefined);
});

for (const withCallback of [false, true]) {
  test(`an executed payment that is found after its expiry is reported ${withCallback ? 'to skipped' : 'by an error'}`, async (t) => {
    const w = new World(2);
    const late = w.tx('alice', { recipient: payee, validBefore: 900n });
    const timely = w.tx('alice', { recipient: payee, seq: 1n, validBefore: 5_000n });
    t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
    const archive: ReturnType<typeof payment>[] = [];
    serve(t, archive, stream().script, (path) => {
      const tx = [late, timely].find(({ id }) => path.includes(id));
      if (!tx) return w.file;
      return path.endsWith('/qc') ? fileOf(w.qc(tx)) : { stage: 'FINALIZED' };
    });
    const skipped: string[] = [];
    const aggregator = await Aggregator.connect(url, w.file);
    const payments = await aggregator.receive(payee, withCallback ? { skipped: (p, reason) => skipped.push(`${p.txId} ${reason}`) } : {});
    archive.push(payment(late.id, 300), payment(timely.id, 999));
    if (!withCallback) return assert.rejects(payments.next(), new RegExp(`${late.id} was found too late`));
    assert.equal((await payments.next()).value.txId, timely.id);
    assert.match(skipped.join(), new RegExp(`^${late.id} it was found too late`));
    await payments.return(undefined);
  });
}

/** A shop beside an aggregator whose archive starts with one final payment to another account. */
class Shop {
  readonly archive = [{ ...payment('other', 900), to: accountOf(key('bob')) }];
  readonly qcs = new Map<string, object>();
  private readonly t: TestContext;
  private readonly world = new World(1, `0x${'ab'.repeat(20)}`);
  private write: (text: string) => Promise<void> = () => assert.fail('no stream is open');

  constructor(t: TestContext) {
    this.t = t;
    t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  }

  async receive(options: Receiving = {}): Promise<Payments> {
    const { script, send } = stream();
    this.write = send;
    serve(this.t, this.archive, script, (path) => (path.endsWith('/network') ? this.world.file : this.qcs.get(path.split('/').at(-2) ?? '')));
    return (await Aggregator.connect(url, this.world.file)).receive(payee, options);
  }

  /** Archives a payment that was first seen at a Unix time in seconds, and returns its id. */
  add(seconds: number, stage = 'FINALIZED', change: Partial<Envelope> = {}, payer = 'alice'): string {
    const tx = this.world.tx(payer, { seq: BigInt(this.qcs.size), ...change });
    this.qcs.set(tx.id, fileOf(this.world.qc(tx)));
    this.archive.push(payment(tx.id, seconds, stage));
    return tx.id;
  }

  /** Sets the stage of a payment, and sends its event. */
  change(id: string, stage: string): Promise<void> {
    return this.write(eventOf(Object.assign(this.archive.find((p) => p.tx_id === id) ?? assert.fail(id), { stage })));
  }

  /** Advances the clock to a Unix time in seconds, and sends a block. */
  block(seconds: number): Promise<void> {
    this.t.mock.timers.setTime(seconds * 1000);
    return this.write(`id: run-1\nevent: head\ndata: {"seen_unix_micros":"${seconds * 1e6}"}\n\n`);
  }
}

async function take(payments: Payments, count: number): Promise<string[]> {
  const ids: string[] = [];
  while (ids.length < count) ids.push((await payments.next()).value.txId);
  return ids;
}

test('a cursor resumes behind the last payment, with those that had no QC yet', async (t) => {
  const shop = new Shop(t);
  const waiting = shop.add(800, 'ACCEPTED');
  shop.add(950);
  const atStart = (await shop.receive()).cursor;
  const [first, slow, second, third] = [shop.add(1000), shop.add(1001, 'ACCEPTED'), shop.add(1200), shop.add(1201)];
  const qcs = new Map(shop.qcs);
  for (const id of [waiting, slow]) shop.qcs.delete(id);
  const payments = await shop.receive({ after: atStart });
  assert.deepEqual(await take(payments, 2), [first, second]);

  for (const id of [waiting, slow]) {
    shop.qcs.set(id, qcs.get(id) ?? {});
    await shop.change(id, 'CERTIFIED');
  }
  assert.deepEqual(await take(await shop.receive({ after: payments.cursor }), 3), [waiting, slow, third]);
  await assert.rejects(shop.receive({ after: payments.cursor.replace(payee, accountOf(key('bob'))) }), /cursor of the account/);
  await assert.rejects(shop.receive({ after: payments.cursor.slice(0, -1) }), /after must be/);
});

for (const loss of ['pruned', 'rebuilt']) {
  test(`an archive that was ${loss} during a gap is reported`, async (t) => {
    const shop = new Shop(t);
    const after = (await shop.receive()).cursor;
    const [witness] = shop.archive.splice(0);
    if (loss === 'rebuilt') shop.archive.push({ ...witness ?? assert.fail(), first_seen_unix_micros: '999000000' });
    const kept = shop.add(1000);
    await assert.rejects((await shop.receive({ after })).next(), { name: 'Missed', message: /lost or pruned/ });
    const problems: Missed[] = [];
    const payments = await shop.receive({ after, missed: (problem) => problems.push(problem) });
    assert.deepEqual([await take(payments, 1), problems.length], [[kept], 1]);
    const next = shop.add(1001);
    assert.deepEqual(await take(await shop.receive({ after: payments.cursor }), 1), [next], 'the gap is reported once');
  });
}

test('pruning of payments from before a gap is not reported', async (t) => {
  const shop = new Shop(t);
  const payments = await shop.receive();
  const first = shop.add(1000, 'CERTIFIED');
  assert.deepEqual(await take(payments, 1), [first]);
  shop.archive.push({ ...payment('newer', 1100), to: accountOf(key('bob')) });
  await shop.block(1101);
  const second = shop.add(1102, 'CERTIFIED');
  await shop.change(second, 'CERTIFIED');
  assert.deepEqual(await take(payments, 1), [second]);
  shop.archive.splice(0, 2);
  const third = shop.add(1103);
  assert.deepEqual(await take(await shop.receive({ after: payments.cursor }), 1), [third]);
});

test('an executed payment without a QC is yielded if that comes late, and is otherwise reported', async (t) => {
  const shop = new Shop(t);
  const payments = await shop.receive();
  const [late, never, other] = [shop.add(1000), shop.add(1000), shop.add(1000)];
  const qc = shop.qcs.get(late) ?? {};
  for (const id of [late, never]) shop.qcs.delete(id);
  assert.deepEqual(await take(payments, 1), [other]);
  shop.qcs.set(late, qc);
  await shop.block(1030);
  assert.deepEqual(await take(payments, 1), [late]);
  await assert.rejects(payments.next(), (problem) => problem instanceof Missed && problem.txId === never);
});

test('a payment that had too little time left and executes all the same is not dropped', async (t) => {
  const shop = new Shop(t);
  const payments = await shop.receive();
  const [hasty, other] = [shop.add(1000, 'CERTIFIED', { validBefore: 1010n }), shop.add(1000)];
  assert.deepEqual(await take(payments, 1), [other]);
  await shop.change(hasty, 'INCLUDED');
  await assert.rejects(payments.next(), new RegExp(`${hasty} was found too late`));
});

test("an account's own withdrawal is not a payment to it", async (t) => {
  const shop = new Shop(t);
  const skipped: string[] = [];
  const payments = await shop.receive({ skipped: (p, reason) => skipped.push(`${p.txId}: ${reason}`) });
  const [withdrawal, payout] = [shop.add(1000, 'FINALIZED', { payout: true }, 'payee'), shop.add(1000, 'FINALIZED', { payout: true })];
  assert.deepEqual([await take(payments, 1), skipped], [[payout], [`${withdrawal}: it is the account's own withdrawal`]]);
});
