import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { key } from '../../peer/world.ts';
import { accountOf } from '../../verifier/index.ts';
import { decodeCursor } from './cursor.ts';
import { FakeAggregator, gate, START } from './fake.ts';
import { READ_AHEAD } from './incoming.ts';
import type { Payments } from './receiver.ts';

const payee = accountOf(key('payee'));
const summaryOf = (id: string, stage: string | null = 'CERTIFIED') => ({ tx_id: id, to: payee, stage, valid_before: '5000', first_seen_unix_micros: `${START}000`, finalized_unix_micros: null });
const eventOf = (data: object) => `id: run-1\nevent: payment\ndata: ${JSON.stringify(data)}\n\n`;

/** A receiver for which certified payments are waiting, either in the event stream or in the list. */
class Backlog {
  readonly skipped: string[] = [];
  /** Is called before each request for a QC or a status, and can answer it. */
  lookup: (path: string) => Promise<Response | undefined> | Response | undefined = () => undefined;
  fake!: FakeAggregator;
  ids!: string[];
  payments!: Payments;
  events!: string[];

  static async of(t: TestContext, count: number, where = 'stream'): Promise<Backlog> {
    const backlog = new Backlog();
    const fake = await FakeAggregator.start(t);
    const txs = Array.from({ length: count }, (_, i) => fake.world.tx('alice', { seq: BigInt(i), validBefore: 5000n }));
    for (const tx of txs) fake.certify(tx);
    const ids = txs.map(({ id }) => id);
    let listed: object[] = [];
    fake.intercept = (path) => {
      if (path === 'payments') return Response.json({ payments: listed, next_cursor: null });
      if (path === 'events') return new Response(new ReadableStream({ start: (out) => out.enqueue(new TextEncoder().encode(backlog.events.join(''))) }));
      return backlog.lookup(path);
    };
    const payments = await fake.aggregator.receive(payee, { skipped: (p, reason) => backlog.skipped.push(`${p.txId}: ${reason}`) });
    t.after(() => payments.return(undefined));
    if (where === 'list') listed = ids.map((id) => summaryOf(id)).reverse();
    return Object.assign(backlog, { fake, ids, payments, events: where === 'list' ? [] : ids.map((id) => eventOf(summaryOf(id))) });
  }

  async take(count: number): Promise<string[]> {
    const ids: string[] = [];
    while (ids.length < count) ids.push((await this.payments.next()).value.txId);
    return ids;
  }

  /** The requests for QCs and statuses so far. */
  get lookups(): string[] {
    return this.fake.requests.filter((path) => path.startsWith('payments/'));
  }
}

for (const where of ['stream', 'list']) {
  test(`the requests for payments in the ${where} overlap, and the payments keep their order`, { timeout: 60_000 }, async (t) => {
    const backlog = await Backlog.of(t, 2 * READ_AHEAD, where);
    const [enough, first] = [gate(), gate()];
    backlog.lookup = async (path) => {
      if (backlog.lookups.length === 2 * READ_AHEAD) enough.open();
      await (path.includes(backlog.ids[0] ?? '') ? first : enough).opened;
      return undefined;
    };
    const taken = backlog.take(1);
    await enough.opened;
    first.open();
    assert.deepEqual(await taken, backlog.ids.slice(0, 1));
    assert.ok(backlog.lookups.length <= 2 * (READ_AHEAD + 1), 'a consumer that stops also stops the requests');
    const { open, witness } = decodeCursor(backlog.payments.cursor, payee);
    assert.deepEqual([open, witness?.id], [[], backlog.ids[0]], 'the cursor is at the consumer');
    assert.deepEqual(await backlog.take(2 * READ_AHEAD - 1), backlog.ids.slice(1));
    assert.equal(backlog.lookups.length, 2 * backlog.ids.length);
  });
}

test('only the first event that reports a QC causes requests', async (t) => {
  const backlog = await Backlog.of(t, 20);
  backlog.events = backlog.ids.flatMap((id) => [null, 'ACCEPTED', 'CERTIFIED', 'CERTIFIED', 'INCLUDED'].map((stage) => eventOf(summaryOf(id, stage))));
  const [unvoted = ''] = backlog.ids.splice(0, 1);
  backlog.events.splice(2, 3);
  assert.deepEqual(await backlog.take(19), backlog.ids);
  assert.deepEqual([backlog.lookups.length, backlog.lookups.filter((path) => path.includes(unvoted))], [2 * 19, []]);
});

test('a payment that has been yielded is not requested again', async (t) => {
  const backlog = await Backlog.of(t, 2 * READ_AHEAD);
  backlog.events.splice(-1, 0, ...backlog.ids.slice(0, -1).map((id) => eventOf(summaryOf(id, 'INCLUDED'))));
  assert.deepEqual(await backlog.take(backlog.ids.length), backlog.ids);
  assert.equal(backlog.lookups.length, 2 * backlog.ids.length);
});

test('a payment that fails while the consumer is busy is not yielded', async (t) => {
  const backlog = await Backlog.of(t, 3);
  const [first = '', failing = '', last] = backlog.ids;
  // The status of the second payment is received before the first payment's QC.
  const read = gate();
  backlog.lookup = async (path) => {
    if (path === `payments/${first}/qc`) await read.opened;
    if (path !== `payments/${failing}` || Date.now() > START) return undefined;
    const pull = (out: ReadableStreamDefaultController) => {
      out.enqueue(new TextEncoder().encode('{"stage":"CERTIFIED"}'));
      out.close();
      setImmediate(read.open);
    };
    return new Response(new ReadableStream({ pull }, { highWaterMark: 0 }));
  };
  assert.deepEqual(await backlog.take(1), [first]);
  backlog.fake.claim(failing, { stage: 'FAILED' });
  t.mock.timers.tick(1001);
  assert.deepEqual([await backlog.take(1), backlog.skipped], [[last], [`${failing}: the aggregator reports that it is FAILED`]]);
});

test('a payment whose closure was incomplete is read again at its next change', async (t) => {
  const backlog = await Backlog.of(t, 1);
  backlog.events.push(...backlog.events);
  const answers = [Response.json({ stage: 'CERTIFIED', deadline_complete: false })];
  backlog.lookup = (path) => (path.endsWith('/qc') ? undefined : answers.pop());
  assert.deepEqual(await backlog.take(1), backlog.ids);
  assert.equal(backlog.lookups.length, 4);
});

test('a failed early request is repeated, and a lasting error is thrown in its turn', async (t) => {
  const backlog = await Backlog.of(t, 3);
  const [, limited = '', broken = ''] = backlog.ids;
  const once = new Set([`payments/${limited}`, `payments/${limited}/qc`]);
  backlog.lookup = (path) => {
    if (once.delete(path)) return Response.json({ code: 'RATE_LIMITED', error: 'slow down' }, { status: 429 });
    return path.includes(broken) ? Response.json({ code: 'INTERNAL', error: 'broken' }, { status: 500 }) : undefined;
  };
  assert.deepEqual(await backlog.take(2), backlog.ids.slice(0, 2));
  await assert.rejects(backlog.payments.next(), { code: 'INTERNAL' });
});

test('a malformed event is thrown after the payments before it', async (t) => {
  const backlog = await Backlog.of(t, 3);
  backlog.events.splice(2, 0, eventOf({}));
  assert.deepEqual(await backlog.take(2), backlog.ids.slice(0, 2));
  await assert.rejects(backlog.payments.next(), TypeError);
});
