// Turns the changes of a feed into verified payments, each of which is yielded, reported or thrown.
import { factsOf } from '../../peer/stage.ts';
import type { Hex } from '../../verifier/bytes.ts';
import { OutlivedEpoch } from '../../verifier/committees.ts';
import type { Network } from '../../verifier/network.ts';
import type { QC } from '../../verifier/qc.ts';
import { awaitsVotes, type Change, type Feed, type FeedOptions, Missed } from './incoming.ts';
import { Lookups, type Records } from './lookups.ts';
import { type Payment, paymentOf } from './payment.ts';
import { endedBadly, now } from './status.ts';

/** How many handled payments are remembered beyond their expiry, because an id is repeated after a gap. */
const REMEMBERED = 100_000;

/** How long the votes of an executed payment are awaited, in milliseconds, as at a Go payee. */
const VOTES_PATIENCE = 30_000;

export interface Receiving extends FeedOptions {
  /** The token, by symbol or address; the network's first one by default. */
  asset?: string;
  /** Is called for each certified payment that is not yielded. Without it, the loop throws if it was too late for a payment that has executed. */
  skipped?: (payment: Payment, reason: string) => void;
}

/** The payments to an account. */
export interface Payments extends AsyncGenerator<Payment> {
  /** The position behind the last yielded payment. Store it, and pass it as `after` when your program restarts. */
  readonly cursor: string;
}

/** The aggregator, as a receiver uses it. @internal */
export interface Source extends Records {
  network: Network;
}

/** @internal */
export class Receiver {
  private readonly network: Network;
  private readonly lookups: Lookups;
  private readonly feed: Feed;
  private readonly payee: Hex;
  private readonly asset: Hex;
  private readonly options: Receiving;
  /** The payments that were yielded or reported, with their expiry in Unix seconds. */
  private readonly handled = new Map<string, bigint>();
  /** The executed payments without a QC, with the time in Unix milliseconds until which it is awaited. */
  private readonly unproved = new Map<string, number>();

  constructor(source: Source, feed: Feed, payee: Hex, asset: Hex, options: Receiving) {
    this.network = source.network;
    this.lookups = new Lookups(source, options.signal);
    this.feed = feed;
    this.payee = payee;
    this.asset = asset;
    this.options = options;
  }

  payments(): Payments {
    return Object.defineProperty(this.run(), 'cursor', { get: () => this.feed.cursor }) as Payments;
  }

  private async *run(): AsyncGenerator<Payment> {
    const preview = (change: Change): void => {
      if (factsOf(change.stage ?? null).certified && !this.handled.has(change.id)) this.lookups.start(change);
    };
    for await (const change of this.feed.changes(preview)) {
      this.options.signal?.throwIfAborted();
      if (this.handled.has(change.id)) this.feed.finish(change.id);
      else if (!awaitsVotes(change)) {
        yield* this.examine(change);
        this.lookups.discard(change.id);
      }
    }
  }

  private async *examine(change: Change): AsyncGenerator<Payment> {
    const { id, stage: reported } = change;
    const { network, options: { skipped } } = this;
    const qc = await this.lookups.qc(id).catch((problem: unknown) => {
      if (problem instanceof OutlivedEpoch) return problem.qc; // skipped below
      throw problem;
    });
    const status = await this.lookups.status(change);
    const { stage } = status;
    if (!qc) return this.awaitQC(id, stage ?? reported ?? null);
    const payment = paymentOf(qc, network);
    // The aggregator knows the closure. Its claim can only shorten the deadline.
    if (status.deadline !== undefined && BigInt(status.deadline) < payment.deadline) payment.deadline = BigInt(status.deadline);
    const { executed, over } = factsOf(stage);
    // With a gap in the closure the payment may never settle. A later change reports its block or its end.
    if (status.deadline_complete === false && !executed && !over) return;

    let reason = this.objection(qc, stage);
    if (reason === undefined && payment.deadline > now() + network.minSettle / 2n) {
      this.finish(id, payment.validBefore);
      yield payment;
      return;
    }
    if (reason === undefined && executed) {
      // An outage or a backlog has used up the payment's lifetime. A QC does not prove that it executed in time.
      reason = `it was found too late: the aggregator reports that it is ${stage}, which only the chain can confirm`;
      if (!skipped) throw new Error(`payment ${id} ${reason.slice('it '.length)}; pass the option skipped to handle such payments`);
    }
    if (reason === undefined && !skipped) return; // it may still execute, which must not go unnoticed
    skipped?.(payment, reason ?? 'too little time is left for a block to include it');
    this.finish(id, payment.validBefore);
  }

  /** Returns the reason why a certified payment brings the payee no new money in its token, if there is one. */
  private objection({ tx: { envelope } }: QC, stage: string | null): string | undefined {
    if (envelope.recipient !== this.payee) return 'it pays another account';
    if (envelope.sender === this.payee) return "it is the account's own withdrawal";
    if (envelope.asset !== this.asset) return 'it pays another token';
    if (endedBadly(stage)) return `the aggregator reports that it is ${stage}`;
    if (this.network.outlivesEpoch(envelope)) return "it outlives its committee's epoch";
    return undefined;
  }

  /** Handles a payment for which the aggregator has no QC. If its stage implies one, that is awaited for a while. */
  private awaitQC(id: string, stage: string | null): void {
    if (endedBadly(stage) && stage !== 'REJECTED') this.feed.finish(id);
    if (!factsOf(stage).certified && !this.unproved.has(id)) return;
    const until = this.unproved.get(id) ?? Date.now() + VOTES_PATIENCE;
    if (Date.now() < until) {
      this.unproved.set(id, until);
      this.feed.repeat(id, until);
      return;
    }
    if (!endedBadly(stage)) this.feed.miss(new Missed(`the aggregator has reported payment ${id}, but has no QC for it; pass the option missed to continue`, id));
    this.finish(id, now());
  }

  private finish(id: string, validBefore: bigint): void {
    for (const [old, expiry] of this.handled) {
      if (expiry > now() || this.handled.size <= REMEMBERED) break;
      this.handled.delete(old);
    }
    this.handled.set(id, validBefore);
    this.unproved.delete(id);
    this.feed.finish(id);
  }
}
