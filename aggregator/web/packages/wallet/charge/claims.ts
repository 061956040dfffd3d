// The payments that a seller has accepted: the record that each challenge is used once, and the watch over their settlement.
import { factsOf } from '../../../peer/stage.ts';
import { noteHash } from '../../../verifier/note.ts';
import type { PrunableJournal } from '../journal.ts';
import type { Payment } from '../payment.ts';
import { endedBadly, now } from '../status.ts';

const SCHEMA = 'allegro.claim/v1';

/** How long a claim outlasts its challenge, and how often old claims are deleted, in milliseconds. */
const RETENTION = 3_600_000;

/** The time after which an accepted payment that is in no block is reported, in milliseconds. At least as much is then left. */
const LATE = 30_000;

/** The most payments whose stage is requested in one round. */
const MAX_QUERIES = 100;

/** An accepted payment that is in no block yet. Amount and deadline are decimal. */
interface Stake {
  txId: string;
  asset: string;
  amount: string;
  deadline: string;
  qcFile: string;
  /** When it was accepted, in Unix milliseconds. */
  accepted: number;
}

/** The journal entry of a used challenge. */
interface Claim {
  schema: typeof SCHEMA;
  /** Distinguishes concurrent claims of one challenge. */
  nonce: string;
  /** When the challenge expires, in Unix milliseconds. */
  expires: number;
  stake?: Stake | undefined;
}

interface Watched {
  claim: Claim;
  stake: Stake;
  /** False until the claim is in the journal. */
  stored: boolean;
  reported: boolean;
}

/** Unsettled reports a payment that the seller has delivered for, and that no block is known to include. */
export class Unsettled extends Error {
  readonly txId: string;
  /** In the token's smallest units. */
  readonly amount: bigint;
  /** In Unix seconds. */
  readonly deadline: bigint;
  /** The file for `allegro vault settle`. */
  readonly qcFile: string;
  /** True if the payment has failed or expired. If false, it can still be settled. */
  readonly lost: boolean;

  constructor({ txId, amount, deadline, qcFile }: Stake, lost: boolean) {
    const remedy = lost ? 'has failed or expired' : `is in no block yet: settle it with allegro vault settle before ${new Date(Number(deadline) * 1000).toISOString()}`;
    super(`the accepted payment ${txId} of ${amount} units ${remedy}`);
    this.name = 'Unsettled';
    this.txId = txId;
    this.amount = BigInt(amount);
    this.deadline = BigInt(deadline);
    this.qcFile = qcFile;
    this.lost = lost;
  }
}

/** @internal */
export class Claims {
  private readonly journal: PrunableJournal;
  private readonly report: (problem: unknown) => void;
  /** By the name of their entry, in the order in which their stage is requested. */
  private readonly watched = new Map<string, Watched>();
  private swept = 0;

  private constructor(journal: PrunableJournal, report: (problem: unknown) => void) {
    this.journal = journal;
    this.report = report;
  }

  /** Returns the claims of a journal, and watches the payments that an earlier run has left unsettled. */
  static async open(journal: PrunableJournal, report: (problem: unknown) => void, signal: AbortSignal | undefined): Promise<Claims> {
    const claims = new Claims(journal, report);
    await claims.sweep(signal);
    return claims;
  }

  /** The number of accepted payments that are in no block. */
  get unsettled(): number {
    return this.watched.size;
  }

  /** Returns the sum of the accepted payments in a token that are in no block. */
  outstanding(asset: string): bigint {
    let sum = 0n;
    for (const { stake } of this.watched.values()) if (stake.asset === asset) sum += BigInt(stake.amount);
    return sum;
  }

  async has(challengeId: string): Promise<boolean> {
    return (await this.journal.get(nameOf(challengeId))) !== undefined;
  }

  /**
   * Uses up a challenge, and returns true if this call was the first to do so. A payment that is in no block counts as
   * outstanding from the moment of the call, so that concurrent requests cannot exceed a limit together.
   */
  async claim(challengeId: string, expires: number, unsettled: Payment | undefined): Promise<boolean> {
    const name = nameOf(challengeId);
    if (this.watched.has(name)) return false;
    const stake = unsettled && stakeOf(unsettled);
    const claim: Claim = { schema: SCHEMA, nonce: crypto.randomUUID(), expires, stake };
    const watched = stake && { claim, stake, stored: false, reported: false };
    if (watched) this.watched.set(name, watched);
    let first = false;
    try {
      first = (JSON.parse(await this.journal.add(name, JSON.stringify(claim))) as Claim).nonce === claim.nonce;
      return first;
    } finally {
      if (watched) watched.stored = first;
      if (watched && !first) this.watched.delete(name);
    }
  }

  /** Releases the payments that have ended, reports the late ones, and deletes old claims when that is due. */
  async review(stageOf: (txId: string) => Promise<string | null>, signal: AbortSignal | undefined): Promise<void> {
    try {
      for (const [name, watched] of [...this.watched].filter(([, { stored }]) => stored).slice(0, MAX_QUERIES)) {
        const { claim, stake } = watched;
        const expired = BigInt(stake.deadline) + BigInt(LATE / 1000) < now();
        const stage = await stageOf(stake.txId);
        const { executed } = factsOf(stage);
        const lost = !executed && (expired || endedBadly(stage));
        if (lost) this.report(new Unsettled(stake, true));
        if (executed || lost) await this.journal.replace(name, JSON.stringify({ ...claim, stake: undefined }));
        this.watched.delete(name);
        if (!executed && !lost) this.watched.set(name, watched);
      }
    } finally {
      this.reportLate(); // also while the aggregator is away
    }
    if (Date.now() - this.swept >= RETENTION) await this.sweep(signal);
  }

  private reportLate(): void {
    for (const watched of this.watched.values()) {
      if (watched.reported || Date.now() - watched.stake.accepted < LATE) continue;
      watched.reported = true;
      this.report(new Unsettled(watched.stake, false));
    }
  }

  /** Deletes the claims whose challenges have long expired, and watches the unsettled payments of other processes. */
  private async sweep(signal: AbortSignal | undefined): Promise<void> {
    this.swept = Date.now();
    for await (const name of this.journal.names()) {
      signal?.throwIfAborted();
      const claim = JSON.parse((await this.journal.get(name)) ?? '{}') as Claim;
      if (claim.schema !== SCHEMA || this.watched.has(name)) continue;
      if (claim.stake) this.watched.set(name, { claim, stake: claim.stake, stored: true, reported: false });
      else if (claim.expires + RETENTION < Date.now()) await this.journal.delete(name);
    }
  }
}

function nameOf(challengeId: string): string {
  return noteHash(JSON.stringify([SCHEMA, challengeId])).slice(2);
}

function stakeOf({ txId, asset, amount, deadline, qcFile }: Payment): Stake {
  return { txId, asset, amount: String(amount), deadline: String(deadline), qcFile, accepted: Date.now() };
}
