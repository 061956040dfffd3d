import { checksummed } from '../../src/checksum.ts';
import { fromHex, type Hex, isHex } from '../../verifier/bytes.ts';
import { OutlivedEpoch } from '../../verifier/committees.ts';
import { Refusal } from '../../verifier/errors.ts';
import type { Fees } from '../../verifier/fee.ts';
import { type Asset, Network, type NetworkJSON } from '../../verifier/network.ts';
import type { QC } from '../../verifier/qc.ts';
import { decide, type Delivery, expectedBy, findAsset, mismatch, refuse, type Terms } from '../verifier/delivery.ts';
import { curves } from '../verifier/fast.ts';
import { type Content, readNetworkFile } from '../verifier/files.ts';
import { parseQC } from '../verifier/verdict.ts';
import type { Cancellable } from './abort.ts';
import { fetchQC, missing, patiently, request } from './http.ts';
import { Feed } from './incoming.ts';
import { type Payment, paymentOf } from './payment.ts';
import { type Payments, Receiver, type Receiving } from './receiver.ts';
import { Closures, fetchStatus, now } from './status.ts';

/** How old the list of committees may be when a payment is judged, in milliseconds. A successor starts hours after it is chosen. */
const SUCCESSIONS_AGE = 60_000;

/** How often a stranger's QC of an unknown committee can cause a request for successions, in milliseconds. */
const FOLLOW_INTERVAL = 1000;

/** An aggregator, whose answers are checked against the network file. */
export class Aggregator {
  readonly url: string;
  private readonly file: NetworkJSON;
  /** @internal */
  readonly network: Network;
  private readonly closures: Closures;
  /** When the successions were last fetched, in Unix milliseconds. */
  private followed = 0;

  private constructor(url: string, file: NetworkJSON) {
    this.url = url.replace(/\/+$/, '');
    this.file = file;
    this.network = new Network(file, curves);
    this.closures = new Closures(this.url);
  }

  /** The network file must come from somebody you trust, not from the aggregator: the committee is in it. */
  static async connect(url: string | URL, networkFile: Content, { signal }: Cancellable = {}): Promise<Aggregator> {
    const aggregator = new Aggregator(String(url), await readNetworkFile(networkFile));
    await aggregator.follow(signal);
    return aggregator;
  }

  /** The network file with all successions that were verified since. `verify` needs them for the QCs of later committees. */
  get networkFile(): NetworkJSON {
    return { ...this.file, successions: this.network.successions };
  }

  /** Returns a token of the network by its symbol or address, or the first one. */
  asset(name?: string): Asset {
    return findAsset(this.network.assets, name);
  }

  /** Returns the fee terms of the committee in office, from the network file and the successions verified so far. */
  fees(): Fees {
    return this.network.committeeAt(now()).fees;
  }

  /** Returns how many units the next payment of an account can debit, its fee included. This is the aggregator's word. */
  async spendable(account: string, asset?: string, { signal }: Cancellable = {}): Promise<bigint> {
    const { address } = this.asset(asset);
    const { balances } = await this.get<{ balances: { asset: string; spendable: string }[] }>(`accounts/${parseAddress(account)}`, signal);
    return BigInt(balances.find((b) => b.asset.toLowerCase() === address)?.spendable ?? 0);
  }

  /** Returns the stage of a payment, or null if no vote for it is known. This is the aggregator's word. */
  async stage(txId: string, { signal }: Cancellable = {}): Promise<string | null> {
    return (await fetchStatus(this.url, parseTxId(txId), signal)).stage;
  }

  /** Fetches and verifies the QC of a payment. It returns null if the aggregator has none, and throws if the QC is not valid. */
  async payment(txId: string, { signal }: Cancellable = {}): Promise<Payment | null> {
    const qc = await this.qc(txId, signal);
    return qc && paymentOf(qc, this.network);
  }

  /** Yields the certified payments from and to an account, from the newest to the oldest that is kept. Some may have ended without effect: ask `stage`. */
  async *history(account: string, { signal }: Cancellable = {}): AsyncGenerator<Payment> {
    const address = parseAddress(account);
    const query = new URLSearchParams({ address });
    for (;;) {
      const page = await patiently(() => this.get<{ payments: { tx_id: string }[]; next_cursor: string | null }>(`payments?${query}`, signal), signal);
      for (const { tx_id } of page.payments) {
        const payment = await patiently(() => this.payment(tx_id, { signal }), signal).catch((problem: unknown) => {
          if (problem instanceof OutlivedEpoch) return null;
          throw problem;
        });
        if (payment && (payment.payer === address || payment.payee === address)) yield payment;
      }
      if (!page.next_cursor) return;
      query.set('cursor', page.next_cursor);
    }
  }

  /** Returns the payments that an account gets from now on, or from a cursor on: each once, with a verified QC and time left before its deadline. */
  async receive(account: string, options: Receiving = {}): Promise<Payments> {
    const payee = parseAddress(account);
    const { address } = this.asset(options.asset);
    const { signal } = options;
    const source = { network: this.network, qc: (id: string) => this.qc(id, signal), status: (id: string) => fetchStatus(this.url, parseTxId(id), signal) };
    return new Receiver(source, await Feed.open(this.url, payee, options), payee, address, options).payments();
  }

  /**
   * Reports whether a QC file or a bare QC pays the terms and is safe to act on now, with the aggregator's word for the
   * payment's stage and closure. It does not know whether you have delivered already: record the payment's txId.
   */
  async safeToDeliver(qc: Content, terms: Terms, { signal }: Cancellable = {}): Promise<Delivery<Payment>> {
    const want = expectedBy(terms, this.network);
    if (Date.now() - this.followed > SUCCESSIONS_AGE) await this.follow(signal);
    const parse = () => parseQC(this.network, qc);
    const verified = await (Date.now() - this.followed > FOLLOW_INTERVAL ? this.following(parse, signal) : parse()).catch((problem: unknown) => {
      if (problem instanceof Refusal) return problem;
      throw problem;
    });
    if (verified instanceof Refusal) return refuse(verified.code, verified.message);
    const payment = paymentOf(verified, this.network);
    return mismatch(payment, want) ?? decide(payment, want.outstanding, this.network, await this.closures.report(verified.tx, signal));
  }

  private get<T>(path: string, signal: AbortSignal | undefined): Promise<T> {
    return request<T>(`${this.url}/api/v1/${path}`, undefined, {}, signal);
  }

  private qc(txId: string, signal: AbortSignal | undefined): Promise<QC | null> {
    return this.following(() => fetchQC(this.url, this.network, parseTxId(txId), signal).catch(missing), signal);
  }

  /** @internal Verifies a QC file that was kept. */
  reread(qcFile: string, signal: AbortSignal | undefined): Promise<Payment> {
    return this.following(async () => paymentOf(await parseQC(this.network, qcFile), this.network), signal);
  }

  /** @internal Runs a check. If that meets an unknown committee, it runs once more with the newest successions. */
  async following<T>(check: () => T | Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    try {
      return await check();
    } catch (problem) {
      if (!(problem instanceof Refusal && problem.code === 'WRONG_COMMITTEE')) throw problem;
    }
    await this.follow(signal);
    return check();
  }

  /** Takes the committees that have followed the last known one, each on the signatures of the one before. */
  private async follow(signal: AbortSignal | undefined): Promise<void> {
    const theirs = new Network(await readNetworkFile(await this.get<object>('network', signal)));
    if (!theirs.committees.some((c) => this.network.committees.some(({ id }) => id === c.id))) {
      throw new Error(`the aggregator at ${this.url} serves another network: it has none of the network file's committees`);
    }
    const listed = theirs.committees.length - theirs.successions.length;
    theirs.successions.forEach((raw, i) => {
      if (theirs.committees[listed + i - 1]!.id === this.network.committees.at(-1)!.id) this.network.succeed(fromHex(raw));
    });
    this.followed = Date.now();
  }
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
