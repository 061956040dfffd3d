import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { accountOf, fileOf } from '../../verifier/index.ts';
import { key, World } from '../../peer/world.ts';
import { Aggregator } from './aggregator.ts';
import { incoming } from './incoming.ts';

const url = 'http://aggregator.invalid';
const payee = accountOf(key('payee'));
const reset = 'id: run-0\nevent: reset\ndata: {}\n\n';

/** Returns a payment that was first seen at a Unix time in seconds. */
function payment(id: string, seconds: number, stage = 'FINALIZED') {
  return { tx_id: id, to: payee, stage, valid_before: String(Math.ceil(seconds) + 600), first_seen_unix_micros: String(Math.round(seconds * 1e6)) };
}

const eventOf = (p: object) => `id: run-1\nevent: payment\ndata: ${JSON.stringify(p)}\n\n`;

/** Serves a paged list of payments, which are given oldest first, and an event stream that runs a script. */
function serve(t: TestContext, archive: ReturnType<typeof payment>[], script: AsyncIterable<string>, other: (path: string) => object = () => ({})) {
  t.mock.method(globalThis, 'fetch', async (address: string) => {
    const { pathname, searchParams: query } = new URL(address);
    if (pathname === '/api/v1/events') {
      const chunks = script[Symbol.asyncIterator]();
      const pull = async (out: ReadableStreamDefaultController) => out.enqueue(new TextEncoder().encode((await chunks.next()).value));
      return new Response(new ReadableStream({ pull }, { highWaterMark: 0 }));
    }
    if (pathname !== '/api/v1/payments') return Response.json(other(pathname));
    const since = Date.parse(query.get('since') ?? '1970-01-01') * 1000;
    const matching = archive.slice(0, Number(query.get('cursor') ?? archive.length)).filter((p) => Number(p.first_seen_unix_micros) >= since);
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
