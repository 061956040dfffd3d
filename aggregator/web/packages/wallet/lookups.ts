// The requests that a receiver makes for each payment. They start before the payment's turn, so their round trips overlap.
import type { QC } from '../../verifier/qc.ts';
import { patiently } from './http.ts';
import { type Change, READ_AHEAD } from './incoming.ts';
import type { Status } from './status.ts';

/** The age after which a status is requested again, in milliseconds. A slow consumer must not act on an old one. */
const MAX_STATUS_AGE = 1000;

/** The aggregator's data about payments. @internal */
export interface Records {
  /** Returns the verified QC of a payment, or null if there is none. */
  qc(id: string): Promise<QC | null>;
  status(id: string): Promise<Status>;
}

/** The responses to early requests. A failure yields null: the request is repeated, and its error thrown, in its turn. */
interface Early {
  qc: Promise<QC | null>;
  status: Promise<{ status: Status; received: number } | null> | null;
}

/** Lookups reads the QCs and statuses of payments, and retries until the aggregator responds. @internal */
export class Lookups {
  private readonly records: Records;
  private readonly signal: AbortSignal | undefined;
  private readonly early = new Map<string, Early>();

  constructor(records: Records, signal: AbortSignal | undefined) {
    this.records = records;
    this.signal = signal;
  }

  /** Starts the requests for a certified payment, unless they have been started. */
  start({ id, stage }: Change): void {
    if (this.early.has(id)) return;
    this.early.set(id, {
      qc: this.records.qc(id).catch(() => null),
      status: stage === 'FINALIZED' ? null : this.records.status(id).then((status) => ({ status, received: Date.now() }), () => null),
    });
    for (const oldest of this.early.keys()) { // the feed may drop a change that it has previewed
      if (this.early.size <= 2 * READ_AHEAD) break;
      this.early.delete(oldest);
    }
  }

  /** Discards the responses for a payment, so that its next change reads new ones. */
  discard(id: string): void {
    this.early.delete(id);
  }

  async qc(id: string): Promise<QC | null> {
    return (await this.early.get(id)?.qc) ?? patiently(() => this.records.qc(id), this.signal);
  }

  async status({ id, stage }: Change): Promise<Status> {
    // A final stage cannot be stale, which saves a request for each payment of a backlog.
    if (stage === 'FINALIZED') return { stage };
    const early = await this.early.get(id)?.status;
    if (early?.status.stage && Date.now() - early.received <= MAX_STATUS_AGE) return early.status;
    return patiently(() => this.records.status(id), this.signal);
  }
}
