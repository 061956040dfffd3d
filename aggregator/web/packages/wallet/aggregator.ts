import { factsOf } from '../../peer/stage.ts';
import { checksummed } from '../../src/checksum.ts';
import { fromHex, type Hex, isHex } from '../../verifier/bytes.ts';
import { OutlivedEpoch } from '../../verifier/committees.ts';
import { Refusal } from '../../verifier/errors.ts';
import type { Fees } from '../../verifier/fee.ts';
import { type Asset, Network, type NetworkJSON } from '../../verifier/network.ts';
import type { QC } from '../../verifier/qc.ts';
import { fileOf } from '../../verifier/qcfile.ts';
import { type Certified, certifiedBy } from '../verifier/certified.ts';
import { type Content, readNetworkFile } from '../verifier/files.ts';
import { fetchQC, patiently, Refused, request } from './http.ts';
import { incoming } from './incoming.ts';

/** How many handled payments `receive` remembers beyond their expiry, because an id is repeated after a gap. */
const REMEMBERED = 100_000;

/** A payment whose QC was verified here. */
export interface Payment extends Certified {
  /** The proof, as `verify` and `allegro qc verify` read it. */
  qcFile: string;
}

export interface Receiving {
  /** The token, by symbol or address; the network's first one by default. */
  asset?: string;
  /** Ends the waiting: the loop throws the signal's reason. */
  signal?: AbortSignal;
  /** Is called for each certified payment that is not yielded. Without it, the loop throws if it was too late for a payment that has executed. */
  skipped?: (payment: Payment, reason: string) => void;
}

/** The aggregator's claims about a payment. An older aggregator leaves out the deadline. */
interface Status {
  stage: string | null;
  deadline?: string;
  deadline_complete?: boolean;
}

/** An aggregator, whose answers are checked against the network file. */
export class Aggregator {
  readonly url: string;
  private readonly file: NetworkJSON;
  private readonly network: Network;

  private constructor(url: string, file: NetworkJSON) {
    this.url = url.replace(/\/+$/, '');
    this.file = file;
    this.network = new Network(file);
  }

  /** The network file must come from somebody you trust, not from the aggregator: the committee is in it. */
  static async connect(url: string | URL, networkFile: Content): Promise<Aggregator> {
    const aggregator = new Aggregator(String(url), await readNetworkFile(networkFile));
    await aggregator.follow();
    return aggregator;
  }

  /** The network file with all successions that were verified since. `verify` needs them for the QCs of later committees. */
  get networkFile(): NetworkJSON {
    return { ...this.file, successions: this.network.successions };
  }

  /** Returns a token of the network by its symbol or address, or the first one. */
  asset(name?: string): Asset {
    const { assets } = this.network;
    const found = assets.find((a) => name === undefined || a.symbol === name || a.address === name.toLowerCase());
    if (!found) throw new Error(`the network has no token ${name}: use one of ${assets.map((a) => a.symbol).join(', ')}`);
    return found;
  }

  /** Returns the fee terms of the committee in office, from the network file and the successions verified so far. */
  fees(): Fees {
    return this.network.committeeAt(now()).fees;
  }

  /** Returns how many units the next payment of an account can debit, its fee included. This is the aggregator's word. */
  async spendable(account: string, asset?: string): Promise<bigint> {
    const { address } = this.asset(asset);
    const { balances } = await request<{ balances: { asset: string; spendable: string }[] }>(`${this.url}/api/v1/accounts/${parseAddress(account)}`);
    return BigInt(balances.find((b) => b.asset.toLowerCase() === address)?.spendable ?? 0);
  }

  /** Returns the stage of a payment, or null if no vote for it is known. This is the aggregator's word. */
  async stage(txId: string): Promise<string | null> {
    return (await this.status(txId)).stage;
  }

  private async status(txId: string): Promise<Status> {
    const status = await request<Status>(`${this.url}/api/v1/payments/${parseTxId(txId)}`).catch(missing);
    return { ...status, stage: status?.stage ?? null };
  }

  /** Fetches and verifies the QC of a payment. It returns null if the aggregator has none, and throws if the QC is not valid. */
  async payment(txId: string): Promise<Payment | null> {
    const qc = await this.qc(txId);
    return qc && this.paymentOf(qc);
  }

  /** Yields the certified payments from and to an account, from the newest to the oldest that is kept. Some may have ended without effect: ask `stage`. */
  async *history(account: string): AsyncGenerator<Payment> {
    const address = parseAddress(account);
    const query = new URLSearchParams({ address });
    for (;;) {
      const page = await patiently(() => request<{ payments: { tx_id: string }[]; next_cursor: string | null }>(`${this.url}/api/v1/payments?${query}`));
      for (const { tx_id } of page.payments) {
        const payment = await patiently(() => this.payment(tx_id)).catch((problem: unknown) => {
          if (problem instanceof OutlivedEpoch) return null;
          throw problem;
        });
        if (payment && (payment.payer === address || payment.payee === address)) yield payment;
      }
      if (!page.next_cursor) return;
      query.set('cursor', page.next_cursor);
    }
  }

  /** Returns the payments that an account gets from now on: each once, with a verified QC and time left before its deadline. */
  async receive(account: string, options: Receiving = {}): Promise<AsyncGenerator<Payment>> {
    const payee = parseAddress(account);
    return this.received(payee, this.asset(options.asset), await incoming(this.url, payee, options.signal), options);
  }

  private async *received(payee: Hex, asset: Asset, told: AsyncGenerator<string>, { signal, skipped }: Receiving): AsyncGenerator<Payment> {
    const seen = new Map<string, bigint>(); // with their expiry
    for await (const id of told) {
      if (seen.has(parseTxId(id))) continue;
      const qc = await patiently(() => this.qc(id), signal).catch((problem: unknown) => {
        if (problem instanceof OutlivedEpoch) return problem.qc; // skipped below
        throw problem;
      });
      if (!qc) continue; // an event tells when there is one
      const payment = this.paymentOf(qc);
      const { stage, deadline, deadline_complete: complete } = await patiently(() => this.status(id), signal);
      // The aggregator knows the closure. Its claim can only shorten the deadline.
      if (deadline !== undefined && BigInt(deadline) < payment.deadline) payment.deadline = BigInt(deadline);
      // With a gap in the closure the payment may never settle. A later event reports its block or its end.
      if (complete === false && !factsOf(stage).executed && !endedBadly(stage)) continue;
      for (const [old, validBefore] of seen) {
        if (validBefore > now() || seen.size <= REMEMBERED) break;
        seen.delete(old);
      }
      seen.set(payment.txId, payment.validBefore);
      if (payment.payee !== payee) skipped?.(payment, 'it pays another account');
      else if (payment.asset !== asset.address) skipped?.(payment, 'it pays another token');
      else if (endedBadly(stage)) skipped?.(payment, `the aggregator reports that it is ${stage}`);
      else if (this.network.outlivesEpoch(qc.tx.envelope)) skipped?.(payment, "it outlives its committee's epoch");
      else if (payment.deadline > now() + this.network.minSettle / 2n) yield payment;
      else if (!factsOf(stage).executed || payment.validBefore > now() + this.network.minSettle / 2n) skipped?.(payment, 'too little time is left for a block to include it');
      // An outage or a backlog has used up the payment's lifetime. A QC does not prove that it executed in time.
      else if (skipped) skipped(payment, `it was found too late: the aggregator reports that it is ${stage}, which only the chain can confirm`);
      else throw new Error(`payment ${payment.txId} was found too late: the aggregator reports that it is ${stage}, which only the chain can confirm; pass the option skipped to handle such payments`);
    }
  }

  private qc(txId: string): Promise<QC | null> {
    return this.following(() => fetchQC(this.url, this.network, parseTxId(txId)).catch(missing));
  }

  private paymentOf(qc: QC): Payment {
    return { ...certifiedBy(qc, this.network, this.network.assets), qcFile: `${JSON.stringify(fileOf(qc), null, 2)}\n` };
  }

  /** @internal Verifies a QC file that was kept. */
  reread(qcFile: string): Promise<Payment> {
    return this.following(() => this.paymentOf(this.network.parseQCFile(qcFile)));
  }

  /** @internal Runs a check. If that meets an unknown committee, it runs once more with the newest successions. */
  async following<T>(check: () => T | Promise<T>): Promise<T> {
    try {
      return await check();
    } catch (problem) {
      if (!(problem instanceof Refusal && problem.code === 'WRONG_COMMITTEE')) throw problem;
    }
    await this.follow();
    return check();
  }

  /** Takes the committees that have followed the last known one, each on the signatures of the one before. */
  private async follow(): Promise<void> {
    const theirs = new Network(await readNetworkFile(await request<object>(`${this.url}/api/v1/network`)));
    if (!theirs.committees.some((c) => this.network.committees.some(({ id }) => id === c.id))) {
      throw new Error(`the aggregator at ${this.url} serves another network: it has none of the network file's committees`);
    }
    const listed = theirs.committees.length - theirs.successions.length;
    theirs.successions.forEach((raw, i) => {
      if (theirs.committees[listed + i - 1]!.id === this.network.committees.at(-1)!.id) this.network.succeed(fromHex(raw));
    });
  }
}

/** Unix seconds by this machine's clock. */
export function now(): bigint {
  return BigInt(Math.floor(Date.now() / 1000));
}

export function endedBadly(stage: string | null): boolean {
  return factsOf(stage).over && !factsOf(stage).executed;
}

/** Returns an address in lower case. One in mixed case must have the right checksum. */
export function parseAddress(text: string): Hex {
  const lower = String(text).toLowerCase();
  if (!isHex(lower, 20)) throw new Error('an address must be 0x and 40 hex digits'); // not quoted: it may be a key in the wrong place
  if (text !== lower && text !== checksummed(text)) throw new Error(`the checksum of address ${text} is wrong: a digit was mistyped`);
  return lower;
}

function parseTxId(text: string): Hex {
  const lower = String(text).toLowerCase();
  if (!isHex(lower, 32)) throw new Error('a tx id must be 0x and 64 hex digits');
  return lower;
}

function missing(problem: unknown): null {
  if (problem instanceof Refused && (problem.code === 'NOT_FOUND' || problem.code === 'NO_QC')) return null;
  throw problem;
}
