// The payments to an account, from an aggregator's event stream and from its list where the stream has a gap.
import { factsOf } from '../../peer/stage.ts';
import { parseEvents, type StreamEvent } from '../../src/api/stream.ts';
import { anyOf, type Cancellable } from './abort.ts';
import { decodeCursor, encodeCursor, type Open, type Position, shortId, type Witness } from './cursor.ts';
import { passing, patiently, pause, refusalOf, request } from './http.ts';
import { readAhead } from './readahead.ts';
import { fetchStatus } from './status.ts';

/** The time after which a silent stream is reopened, in milliseconds. The aggregator sends a keep-alive every 15 s. */
const MAX_SILENCE = 40_000;

/** How far the list is read back beyond the newest known payment, in milliseconds. Events are only roughly in order. */
const OVERLAP = 60_000;

/** The time after which a newer witness is chosen, in milliseconds. */
const WITNESS_AGE = 60_000;

/** The most payments that are tracked, or read from the list after one gap. */
const MAX_PAYMENTS = 1_000_000;

/** The size of a page of the list, and the most done and open payments that a cursor names. */
const PAGE = 200;

/** The number of events, or entries of the list, that are previewed before their turn. @internal */
export const READ_AHEAD = 32;

/** The fields of the aggregator's Payment that are used here. */
interface Summary {
  tx_id: string;
  to: string;
  stage: string | null;
  valid_before: string;
  first_seen_unix_micros: string | null;
  finalized_unix_micros: string | null;
}

interface Page {
  payments: Summary[];
  next_cursor: string | null;
}

/** A payment that is new or may have changed. @internal */
export interface Change {
  id: string;
  /** A stage that it has had; undefined if the feed knows none. */
  stage?: string | null;
}

/** Receives a change that will probably be yielded soon. A preview does not move the feed's position. */
type Preview = (change: Change) => void;

/** Missed reports payments that the aggregator cannot provide. Only the chain or another peer has them. */
export class Missed extends Error {
  /** The payment; undefined if any number of payments may be missing. */
  readonly txId: string | undefined;

  constructor(message: string, txId?: string) {
    super(message);
    this.name = 'Missed';
    this.txId = txId;
  }
}

export interface FeedOptions extends Cancellable {
  /** The cursor of an earlier call. Receiving resumes there, with the payments that have arrived since. */
  after?: string | undefined;
  /** Is called if the aggregator has lost or pruned payments, or has no QC for an executed one. Without it, the loop throws. */
  missed?: ((problem: Missed) => void) | undefined;
}

/**
 * Yields the ids of the payments to an account that the aggregator first sees after this call has returned. An id is
 * yielded after every change of its payment, and may be repeated without one.
 */
export async function incoming(url: string, payee: string, signal?: AbortSignal): Promise<AsyncGenerator<string>> {
  const feed = await Feed.open(url, payee.toLowerCase(), { signal });
  return (async function* ids(): AsyncGenerator<string> {
    for await (const { id } of feed.changes()) {
      feed.finish(id);
      yield id;
    }
  })();
}

/** Reports whether a payment was still collecting votes. Its QC then causes another change. @internal */
export function awaitsVotes({ stage }: Pick<Change, 'stage'>): boolean {
  return stage === null || stage === 'ACCEPTED';
}

function millisOf(micros: string | null): number | undefined {
  return micros ? Math.floor(Number(micros) / 1000) : undefined;
}

function list(url: string, query: string | URLSearchParams, signal: AbortSignal | undefined): Promise<Page> {
  return request<Page>(`${url}/api/v1/payments?${query}`, undefined, {}, signal);
}

function openOf(payment: Summary, firstSeen: number): Open {
  return { id: payment.tx_id, firstSeen, expiry: Number(payment.valid_before) * 1000 };
}

/** Returns a payment as a witness. An archive may evict one that is not certified at any time. */
function witnessOf(payment: Summary | undefined): Witness | undefined {
  if (!payment?.first_seen_unix_micros || !factsOf(payment.stage).certified) return undefined;
  return { id: payment.tx_id, firstSeenMicros: payment.first_seen_unix_micros, finalized: millisOf(payment.finalized_unix_micros) ?? 0 };
}

/** Returns the newest final payment of any account as a witness. */
async function newestWitness(url: string, signal: AbortSignal | undefined): Promise<Witness | undefined> {
  return witnessOf((await list(url, 'limit=1&stage=FINALIZED', signal)).payments[0]);
}

/** Feed tracks which payments have been yielded, so that it can close a gap in the events. @internal */
export class Feed {
  private readonly url: string;
  private readonly payee: string;
  private readonly options: FeedOptions;
  /** The payments that were done at the start, and a time before which all others are. They are not yielded. */
  private readonly earlier: Set<string>;
  private readonly start: number;
  /** The aggregator's time up to which the feed has read. */
  private newest: number;
  /** The yielded payments that can still change. */
  private readonly pending = new Map<string, Open>();
  /** The yielded payments that the consumer has not finished with, and the short ids of the last ones that it has. */
  private readonly unfinished = new Map<string, Open>();
  private readonly finished: Set<string>;
  /** The payments to yield again, with the time for that in Unix milliseconds. */
  private readonly due = new Map<string, number>();
  private witness: Witness | undefined;
  private witnessChosen = 0;

  private constructor(url: string, { payee, start, done, open, witness }: Position, options: FeedOptions) {
    this.url = url;
    this.payee = payee;
    this.options = options;
    this.earlier = new Set(done);
    this.finished = new Set(done);
    this.start = this.newest = start;
    this.witness = witness;
    for (const payment of open) {
      this.pending.set(payment.id, payment);
      this.unfinished.set(payment.id, payment);
    }
  }

  /** Returns a feed that starts at a cursor, or else with the payments that have no QC yet. payee is in lower case. */
  static async open(url: string, payee: string, options: FeedOptions): Promise<Feed> {
    const { after, signal } = options;
    signal?.throwIfAborted();
    if (after !== undefined) return new Feed(url, decodeCursor(after, payee), options);
    const witness = await newestWitness(url, signal);
    const payments = (await list(url, `limit=${PAGE}&address=${payee}`, signal)).payments.toReversed();
    const start = Math.max(0, ...payments.map((p) => millisOf(p.first_seen_unix_micros) ?? 0));
    const done = payments.filter((p) => !awaitsVotes(p)).map((p) => shortId(p.tx_id));
    const open = payments.filter((p) => awaitsVotes(p) && p.to.toLowerCase() === payee).map((p) => openOf(p, start));
    return new Feed(url, { payee, start, done, open, witness }, options);
  }

  /** A position from which a new feed yields every payment that the consumer has not finished with. */
  get cursor(): string {
    const open = [...this.unfinished.values()];
    const unnamed = open.splice(PAGE).reduce((oldest, p) => Math.min(oldest, p.firstSeen), Number.POSITIVE_INFINITY);
    const start = Math.max(this.start, Math.min(this.newest - OVERLAP, unnamed));
    return encodeCursor({ payee: this.payee, start, done: [...this.finished], open, witness: this.witness });
  }

  /** Records that the consumer has finished with a payment. */
  finish(id: string): void {
    this.unfinished.delete(id);
    this.finished.add(shortId(id));
    for (const oldest of this.finished) {
      if (this.finished.size <= PAGE) break;
      this.finished.delete(oldest);
    }
  }

  /** Yields a payment again at the first block after a time in Unix milliseconds. */
  repeat(id: string, time: number): void {
    this.due.set(id, time);
  }

  /** Reports a problem to the option missed, or throws it. */
  miss(problem: Missed): void {
    if (!this.options.missed) throw problem;
    this.options.missed(problem);
  }

  /** Follows the event stream, and resumes it after an interruption. */
  async *changes(preview: Preview = (): void => {}): AsyncGenerator<Change> {
    const { signal } = this.options;
    let lastEvent = ''; // without an id, a stream starts at the newest event
    for (;; await pause(signal)) {
      const silence = new AbortController();
      const watch = (): ReturnType<typeof setTimeout> => setTimeout(() => silence.abort(new DOMException('the event stream timed out', 'TimeoutError')), MAX_SILENCE);
      let timer = watch();
      let handling = false;
      try {
        const response = await fetch(`${this.url}/api/v1/events?types=payment,head&address=${this.payee}`, {
          headers: { Accept: 'text/event-stream', ...(lastEvent && { 'Last-Event-ID': lastEvent }) },
          signal: anyOf(silence.signal, signal),
        });
        if (!response.ok || !response.body) throw await refusalOf(response);
        handling = true;
        if (!lastEvent) yield* this.catchUp(preview);
        handling = false;
        const alive = new TransformStream<Uint8Array, Uint8Array>({
          transform: (chunk, out) => {
            silence.signal.throwIfAborted(); // a read can outlast this attempt, and must not start a timer then
            clearTimeout(timer);
            timer = watch();
            out.enqueue(chunk);
          },
        });
        const events = parseEvents(response.body.pipeThrough(alive), (id) => { lastEvent = id; });
        const announce = ({ event, data }: StreamEvent): void => {
          if (event === 'payment') this.announce(JSON.parse(data) as Summary, preview);
        };
        for await (const { event, data } of readAhead(events, READ_AHEAD, announce)) {
          handling = true;
          yield* this.handle(event, data, preview);
          handling = false;
        }
      } catch (problem) {
        signal?.throwIfAborted();
        if (handling || !passing(problem)) throw problem; // a new stream would skip the event that failed
      } finally {
        clearTimeout(timer);
        silence.abort();
      }
    }
  }

  /** Passes a payment to preview if it would be yielded now. */
  private announce(payment: Summary, preview: Preview): void {
    if (this.isWanted(payment)) preview({ id: payment.tx_id, stage: payment.stage });
  }

  private async *handle(event: string, data: string, preview: Preview): AsyncGenerator<Change> {
    if (event === 'reset') yield* this.catchUp(preview);
    else if (event === 'payment') yield* this.track(JSON.parse(data) as Summary);
    else if (event === 'head') yield* this.tick(millisOf((JSON.parse(data) as { seen_unix_micros: string }).seen_unix_micros) ?? 0);
  }

  /** Advances to the time of a block, and yields the payments that are due. */
  private async *tick(time: number): AsyncGenerator<Change> {
    this.advance(time);
    if (time - this.witnessChosen >= WITNESS_AGE) {
      const { signal } = this.options;
      const witness = await patiently(() => newestWitness(this.url, signal), signal);
      if (witness && witness.finalized <= time) this.adopt(witness); // otherwise the feed is behind it
      this.witnessChosen = time;
    }
    for (const [id, due] of [...this.due]) {
      if (due > Date.now()) continue;
      this.due.delete(id);
      yield { id };
    }
  }

  /** Yields every payment that may have changed during a gap: first the pending ones, then the new ones, oldest first. */
  private async *catchUp(preview: Preview): AsyncGenerator<Change> {
    const { signal } = this.options;
    const since = new Date(Math.max(this.start, this.newest - OVERLAP)).toISOString();
    const query = new URLSearchParams({ limit: String(PAGE), address: this.payee, since });
    const listed = new Map<string, Summary>();
    for (;;) {
      const page = await patiently(() => list(this.url, query, signal), signal);
      for (const { tx_id, to, stage, valid_before, first_seen_unix_micros, finalized_unix_micros } of page.payments) {
        listed.set(tx_id, { tx_id, to, stage, valid_before, first_seen_unix_micros, finalized_unix_micros });
      }
      if (listed.size > MAX_PAYMENTS) throw new Error(`more than ${MAX_PAYMENTS} payments were missed since ${since}`);
      if (!page.next_cursor) break;
      query.set('cursor', page.next_cursor);
    }
    await this.checkArchive(since);
    for (const id of [...this.pending.keys()]) {
      if (!listed.has(id)) yield { id };
    }
    const oldestFirst = [...listed.values()].reverse().values();
    for await (const payment of readAhead(oldestFirst, READ_AHEAD, (p) => this.announce(p, preview))) yield* this.track(payment);
  }

  /** Reports a gap unless the archive still has the witness. A rebuilt archive can have it, but with another time. */
  private async checkArchive(since: string): Promise<void> {
    const { witness, options: { signal } } = this;
    if (!witness) return;
    const status = await patiently(() => fetchStatus(this.url, witness.id, signal), signal);
    if (status.first_seen_unix_micros === witness.firstSeenMicros) return;
    this.miss(new Missed(`payments since ${since} may be missing: the aggregator has lost or pruned that part of its archive, or is another one; pass the option missed to continue`));
    this.witness = undefined;
    this.witnessChosen = 0;
  }

  /** Reports whether a payment is to the payee, and was not done at the start. */
  private isWanted({ tx_id: id, to, first_seen_unix_micros: seen }: Summary): boolean {
    return to.toLowerCase() === this.payee && !this.earlier.has(shortId(id)) && ((millisOf(seen) ?? this.newest) >= this.start || this.pending.has(id));
  }

  /** Records the state of a wanted payment, and yields it. */
  private *track(payment: Summary): Generator<Change> {
    if (!this.isWanted(payment)) return;
    const { tx_id: id, stage } = payment;
    const seen = millisOf(payment.first_seen_unix_micros) ?? this.newest;
    this.advance(seen);
    const open = openOf(payment, seen);
    if (stage === 'FINALIZED') this.pending.delete(id);
    else this.pending.set(id, open);
    this.unfinished.set(id, open);
    if (this.pending.size > MAX_PAYMENTS) throw new Error(`more than ${MAX_PAYMENTS} payments are pending`);
    this.adopt(witnessOf(payment));
    yield { id, stage };
  }

  /** Moves the feed's time forward, and forgets the payments that can no longer change. */
  private advance(time: number): void {
    this.newest = Math.max(this.newest, time);
    for (const [id, { expiry }] of this.pending) {
      if (expiry + OVERLAP >= this.newest) break;
      this.pending.delete(id);
      if (!this.due.has(id)) this.unfinished.delete(id);
    }
  }

  private adopt(witness: Witness | undefined): void {
    if (witness && (!this.witness || witness.finalized > this.witness.finalized)) this.witness = witness;
  }
}
