import { checksummed } from '../../src/checksum.ts';
import { acceptSigned, check, type Checked } from '../../src/pay/signing.ts';
import { fromHex, type Hex, toHex } from '../../verifier/bytes.ts';
import { transferOf } from '../../verifier/envelope.ts';
import { defaultMaxFee } from '../../verifier/fee.ts';
import { noteHash } from '../../verifier/note.ts';
import { sponsoredForm } from '../../verifier/transaction.ts';
import { type Aggregator, endedBadly, now, parseAddress, type Payment } from './aggregator.ts';
import { pause, type Plan, Refused, request, type Submission, submit } from './http.ts';
import type { Journal } from './journal.ts';
import { type Signer, signerOf } from './signer.ts';

/** How far this machine's clock may be behind the chain's, in seconds. */
const CLOCK_SLACK = 3600n;

/** How long a busy aggregator is asked for a plan, in milliseconds. */
const PLAN_PATIENCE = 30_000;

export interface Order {
  /** Your own name for what is paid, such as the invoice's number. A key stands for one payment, for ever. It is sent to nobody. */
  key: string;
  to: string;
  /** In the token's smallest units: 1_000_000n is 1.00 pathUSD. */
  amount: bigint;
  /** The token, by symbol or address; the network's first one by default. */
  asset?: string;
  /** Only its hash travels: the payee cannot read the text, and has to know it. */
  note?: string;
}

export interface WalletOptions {
  /** The highest fee that the wallet signs for one payment, in the token's smallest units; 50_000n by default. */
  maxFee?: bigint;
}

/** A payment was signed and has not succeeded so far. To pay again with the same key is always safe. */
export class Unfinished extends Error {
  readonly key: string;
  readonly txId: Hex;

  constructor(key: string, txId: Hex, cause: unknown) {
    super(`payment ${txId} with key ${JSON.stringify(key)} is signed but unfinished: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
    this.name = 'Unfinished';
    this.key = key;
    this.txId = txId;
  }
}

/** A signed payment as the journal has it. */
interface Signed extends Submission {
  key: string;
  tx_id: Hex;
  /** Payee, token, amount and the note's hash. */
  terms: string;
  valid_before: string;
}

/** Pays from one account through an aggregator. */
export class Wallet {
  /** With its checksum. */
  readonly address: string;
  private readonly aggregator: Aggregator;
  private readonly signer: Signer;
  private readonly journal: Journal;
  private readonly maxFee: bigint;
  private turn: Promise<unknown> = Promise.resolve();

  /** account is a private key as hex, or whoever signs with one. */
  constructor(aggregator: Aggregator, account: string | Signer, journal: Journal, { maxFee = defaultMaxFee }: WalletOptions = {}) {
    if (typeof maxFee !== 'bigint' || maxFee < 0n) throw new TypeError("maxFee must be a bigint of at least zero, in the token's smallest units");
    this.maxFee = maxFee;
    this.aggregator = aggregator;
    this.signer = typeof account === 'string' ? signerOf(account) : account;
    if (typeof this.signer?.sign !== 'function') throw new TypeError('account must be a private key as text, or an object with address and sign');
    if (typeof journal?.add !== 'function') throw new TypeError('a wallet needs a journal: fileJournal(folder) or browserJournal()');
    this.journal = journal;
    this.address = checksummed(parseAddress(this.signer.address));
  }

  /**
   * Pays, and returns once it has verified the QC. With a key that was used before it signs nothing, and
   * finishes or returns that payment. Calls take turns, because each payment names the one before it.
   */
  pay(order: Order): Promise<Payment> {
    const copy = { ...order };
    const paid = this.turn.then(() => this.payNow(copy));
    this.turn = paid.catch(() => undefined); // its caller is told
    return paid;
  }

  private async payNow({ key, to, amount, asset, note = '' }: Order): Promise<Payment> {
    if (typeof key !== 'string' || key === '') throw new TypeError("key must be your own identifier for the payment, such as an invoice number");
    if (typeof amount !== 'bigint' || amount <= 0n) throw new TypeError("amount must be a bigint above zero, in the token's smallest units: 1_000_000n is 1.00 pathUSD");
    const order = { from: this.address, to: checksummed(parseAddress(to)), asset: this.aggregator.asset(asset).address, amount, note };
    const terms = [order.to, order.asset, amount, noteHash(note)].join(' ');
    const kept = await this.journal.get(this.nameOf('key', key));
    let signed: Signed;
    if (kept === undefined) {
      const plan = await this.plan({ ...order, amount: String(amount), parents: 'auto' });
      const checked = await this.aggregator.following(() => check(plan, { ...order, maxFee: this.maxFee }, this.aggregator.networkFile));
      const { seq, validBefore } = checked.envelope;
      const signed_tx = await this.sign(checked);
      signed = await this.keep(`${order.asset} ${seq}`, { key, tx_id: checked.txId, terms, valid_before: String(validBefore), envelope: plan.envelope, signed_tx });
    } else {
      signed = JSON.parse(kept) as Signed;
    }
    if (signed.terms !== terms) throw new Refused(422, 'KEY_REUSED', `key ${JSON.stringify(key)} belongs to another payment, ${signed.tx_id}`);
    try {
      return await this.finish(signed, kept !== undefined);
    } catch (problem) {
      throw new Unfinished(key, signed.tx_id, problem);
    }
  }

  /** Waits while the aggregator is busy or a committee changes, but not for money or for an aggregator that is away. */
  private async plan(body: object): Promise<Plan> {
    const patience = AbortSignal.timeout(PLAN_PATIENCE);
    for (;; await pause()) {
      try {
        return await request<Plan>(`${this.aggregator.url}/api/v1/payments/prepare`, body);
      } catch (problem) {
        if (patience.aborted || !(problem instanceof Refused && problem.retryable && problem.status >= 429)) throw problem;
      }
    }
  }

  private async sign(checked: Checked): Promise<Hex> {
    const { envelope, network } = checked;
    if (envelope.validBefore > now() + network.maxLife + CLOCK_SLACK) {
      throw new Error("the plan stays valid for longer than the network allows, or this machine's clock is behind: nothing was signed");
    }
    const signature = (await this.signer.sign({ hash: checked.signingHash })).toLowerCase();
    if (network.vault !== null) return acceptSigned(checked, signature);
    return acceptSigned(checked, toHex(sponsoredForm(transferOf(envelope, network.committeeOf(envelope.committeeId)), fromHex(signature))));
  }

  /**
   * Journals a payment under its slot and then under its key, and returns the one that the key stands for: another
   * process may have come first. Only what has both entries is ever sent, so no two live payments share a slot.
   */
  private async keep(slot: string, signed: Signed): Promise<Signed> {
    const add = async (name: string, entry: Signed) => JSON.parse(await this.journal.add(name, JSON.stringify(entry))) as Signed;
    for (let attempt = 0; ; attempt++) {
      const holder = await add(this.nameOf('slot', `${slot} ${attempt}`), signed);
      const named = await add(this.nameOf('key', holder.key), holder); // a crash may have come between its two entries
      if (holder.key === signed.key) return named;
      if (named.tx_id === holder.tx_id && BigInt(holder.valid_before) > now()) {
        throw new Unfinished(holder.key, holder.tx_id, `pay it again, or let it expire, before ${JSON.stringify(signed.key)}`);
      }
    }
  }

  private async finish(signed: Signed, again: boolean): Promise<Payment> {
    const { aggregator, journal } = this;
    const name = this.nameOf('qc', signed.tx_id);
    let payment: Payment | null = null;
    if (again) {
      checkStage(await aggregator.stage(signed.tx_id));
      // Aggregators forget old payments, and validators refuse them: that would look as if they had never been made.
      const qcFile = await journal.get(name);
      if (qcFile !== undefined) return aggregator.reread(qcFile);
      payment = await aggregator.payment(signed.tx_id);
    }
    if (!payment) {
      checkStage((await submit(aggregator.url, signed)).stage);
      payment = await aggregator.payment(signed.tx_id);
    }
    if (!payment) throw new Error('it has no quorum yet');
    await journal.add(name, payment.qcFile);
    return payment;
  }

  /** The network's digest is no part of a name: it changes with a new token, and the keys must outlast that. */
  private nameOf(kind: 'key' | 'slot' | 'qc', what: string): string {
    const { id, vault = '' } = this.aggregator.networkFile.chain;
    return noteHash(JSON.stringify([String(id), vault.toLowerCase(), this.address, kind, what])).slice(2);
  }
}

function checkStage(stage: string | null): void {
  if (endedBadly(stage)) throw new Error(`the aggregator reports that it is ${stage}`);
}
