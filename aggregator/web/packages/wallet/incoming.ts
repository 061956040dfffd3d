// The payments to an account, from an aggregator's event stream and from its list where the stream has a gap.
import { factsOf } from '../../peer/stage.ts';
import { parseEvents } from '../../src/api/stream.ts';
import { passing, patiently, pause, refusalOf, request } from './http.ts';

/** The time after which a silent stream is reopened, in milliseconds. The aggregator sends a keep-alive every 15 s. */
const MAX_SILENCE = 40_000;

/** How far the list is read back beyond the newest known payment, in milliseconds. Events are only roughly in order. */
const OVERLAP = 60_000;

/** The most payments that are tracked, or read from the list after one gap. */
const MAX_PAYMENTS = 1_000_000;

/** The fields of the aggregator's Payment that are used here. */
interface Summary {
  tx_id: string;
  to: string;
  stage: string | null;
  valid_before: string;
  first_seen_unix_micros: string | null;
}

interface Page {
  payments: Summary[];
  next_cursor: string | null;
}

/**
 * Yields the ids of the payments to an account that the aggregator first sees after this call has returned. An id is
 * yielded after every change of its payment, and may be repeated without one.
 */
export async function incoming(url: string, payee: string, signal?: AbortSignal): Promise<AsyncGenerator<string>> {
  const { payments } = await request<Page>(`${url}/api/v1/payments?limit=200&address=${payee}`);
  return new Feed(url, payee.toLowerCase(), payments, signal).ids();
}

/** Returns when the aggregator first saw a payment, in Unix milliseconds by its clock, or undefined if that is unknown. */
function firstSeen({ first_seen_unix_micros: micros }: Summary): number | undefined {
  return micros ? Math.floor(Number(micros) / 1000) : undefined;
}

/** Feed tracks which payments have been yielded, so that it can close a gap in the events. */
class Feed {
  private readonly url: string;
  private readonly payee: string;
  private readonly signal: AbortSignal | undefined;
  /** The newest payments at the start, and the time of the newest. They and older payments are not yielded. */
  private readonly earlier: Set<string>;
  private readonly start: number;
  /** The latest time at which a yielded payment was first seen. */
  private newest: number;
  /** The yielded payments that can still change, with their expiry in Unix milliseconds. */
  private readonly pending = new Map<string, number>();

  constructor(url: string, payee: string, earlier: Summary[], signal: AbortSignal | undefined) {
    this.url = url;
    this.payee = payee;
    this.signal = signal;
    this.earlier = new Set(earlier.map((p) => p.tx_id));
    this.start = this.newest = Math.max(0, ...earlier.map((p) => firstSeen(p) ?? 0));
  }

  /** Follows the event stream, and resumes it after an interruption. */
  async *ids(): AsyncGenerator<string> {
    let lastEvent = ''; // without an id, a stream starts at the newest event
    for (;; await pause()) {
      const silence = new AbortController();
      const watch = (): ReturnType<typeof setTimeout> => setTimeout(() => silence.abort(new DOMException('the event stream timed out', 'TimeoutError')), MAX_SILENCE);
      let timer = watch();
      try {
        const response = await fetch(`${this.url}/api/v1/events?types=payment&address=${this.payee}`, {
          headers: { Accept: 'text/event-stream', ...(lastEvent && { 'Last-Event-ID': lastEvent }) },
          signal: this.signal ? AbortSignal.any([silence.signal, this.signal]) : silence.signal,
        });
        if (!response.ok || !response.body) throw await refusalOf(response);
        if (!lastEvent) yield* this.catchUp();
        const alive = new TransformStream<Uint8Array, Uint8Array>({ transform: (chunk, out) => { clearTimeout(timer); timer = watch(); out.enqueue(chunk); } });
        for await (const { event, data } of parseEvents(response.body.pipeThrough(alive), (id) => { lastEvent = id; })) {
          yield* event === 'reset' ? this.catchUp() : this.track(JSON.parse(data) as Summary);
        }
      } catch (problem) {
        this.signal?.throwIfAborted();
        if (!passing(problem)) throw problem;
      } finally {
        clearTimeout(timer);
        silence.abort();
      }
    }
  }

  /** Yields every payment that may have changed during a gap: first the pending ones, then the new ones, oldest first. */
  private async *catchUp(): AsyncGenerator<string> {
    const since = new Date(Math.max(this.start, this.newest - OVERLAP)).toISOString();
    const query = new URLSearchParams({ limit: '200', address: this.payee, since });
    const listed = new Map<string, Summary>();
    for (;;) {
      const page = await patiently(() => request<Page>(`${this.url}/api/v1/payments?${query}`), this.signal);
      for (const { tx_id, to, stage, valid_before, first_seen_unix_micros } of page.payments) {
        listed.set(tx_id, { tx_id, to, stage, valid_before, first_seen_unix_micros });
      }
      if (listed.size > MAX_PAYMENTS) throw new Error(`more than ${MAX_PAYMENTS} payments were missed since ${since}`);
      if (!page.next_cursor) break;
      query.set('cursor', page.next_cursor);
    }
    yield* [...this.pending.keys()].filter((id) => !listed.has(id));
    for (const payment of [...listed.values()].reverse()) yield* this.track(payment);
  }

  /** Records the state of a payment, and yields its id if it is a new payment to the payee. */
  private *track(payment: Summary): Generator<string> {
    const seen = firstSeen(payment) ?? this.newest;
    if (payment.to.toLowerCase() !== this.payee || this.earlier.has(payment.tx_id) || seen < this.start) return;
    this.newest = Math.max(this.newest, seen);
    for (const [id, expiry] of this.pending) {
      if (expiry + OVERLAP >= this.newest) break;
      this.pending.delete(id);
    }
    if (factsOf(payment.stage).executed) this.pending.delete(payment.tx_id);
    else this.pending.set(payment.tx_id, Number(payment.valid_before) * 1000);
    if (this.pending.size > MAX_PAYMENTS) throw new Error(`more than ${MAX_PAYMENTS} payments are pending`);
    yield payment.tx_id;
  }
}
