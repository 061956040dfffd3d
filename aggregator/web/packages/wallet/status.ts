// An aggregator's claims about a payment and about the payments that it depends on. None of them is proven.
import { factsOf } from '../../peer/stage.ts';
import { fromHex } from '../../verifier/bytes.ts';
import { type Envelope, readEnvelope } from '../../verifier/envelope.ts';
import { Reader } from '../../verifier/rlp.ts';
import type { Tx } from '../../verifier/tx.ts';
import type { Report } from '../verifier/delivery.ts';
import { missing, request } from './http.ts';

/** The most payments of a closure that are read, as at a Go payee. */
const MAX_CLOSURE = 256;

/** The most payments whose closure is remembered as funded. */
const MAX_FUNDED = 4096;

/** The fields of the aggregator's Payment that describe its state. An older aggregator leaves out the deadline. */
export interface Status {
  stage: string | null;
  deadline?: string;
  deadline_complete?: boolean;
  first_seen_unix_micros?: string | null;
  /** The envelope and the payer's signature. */
  raw?: string;
}

/** Returns the status of a payment. That of an unknown payment has only a null stage. */
export async function fetchStatus(url: string, txId: string, signal: AbortSignal | undefined): Promise<Status> {
  const status = await request<Status>(`${url}/api/v1/payments/${txId}`, undefined, {}, signal).catch(missing);
  return { ...status, stage: status?.stage ?? null };
}

/** Returns the time in Unix seconds by this machine's clock. */
export function now(): bigint {
  return BigInt(Math.floor(Date.now() / 1000));
}

export function endedBadly(stage: string | null): boolean {
  return factsOf(stage).over && !factsOf(stage).executed;
}

/** Closures reads the state of payments and of their closures from an aggregator. @internal */
export class Closures {
  private readonly url: string;
  /** Payments whose closure had no failed payment, each with a time before which nothing in it expires. */
  private readonly funded = new Map<string, bigint>();

  constructor(url: string) {
    this.url = url;
  }

  async report({ id, envelope }: Tx, signal: AbortSignal | undefined): Promise<Report> {
    const { stage, deadline, deadline_complete: complete } = await fetchStatus(this.url, id, signal);
    const { executed, over } = factsOf(stage);
    if (executed || over || !complete || deadline === undefined) return { stage };
    // The aggregator's deadline leaves out failed payments, whose money is missing all the same.
    const pending = [id];
    const ancestors = new Set(dependenciesOf(envelope));
    for (const ancestor of ancestors) {
      if ((this.funded.get(ancestor) ?? 0n) > now()) continue;
      const status = await fetchStatus(this.url, ancestor, signal);
      if (endedBadly(status.stage)) return { stage, unfunded: true };
      if (status.raw === undefined || factsOf(status.stage).executed) continue;
      if (pending.push(ancestor as Tx['id']) > MAX_CLOSURE) return { stage };
      for (const next of dependenciesOf(readEnvelope(Reader.of(fromHex(status.raw), 'payment')))) ancestors.add(next);
    }
    for (const payment of pending) this.funded.set(payment, BigInt(deadline));
    for (const oldest of this.funded.keys()) {
      if (this.funded.size <= MAX_FUNDED) break;
      this.funded.delete(oldest);
    }
    return { stage, deadline: BigInt(deadline) };
  }
}

function dependenciesOf({ seq, prev, parents }: Envelope): string[] {
  return seq === 0n ? [...parents] : [prev, ...parents];
}
