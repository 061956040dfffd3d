import { checksummed } from '../../src/checksum.ts';
import { acceptSigned, check, type Checked } from '../../src/pay/signing.ts';
import { fromHex, type Hex, toHex } from '../../verifier/bytes.ts';
import { debitOf, transferOf } from '../../verifier/envelope.ts';
import { defaultMaxFee } from '../../verifier/fee.ts';
import { noteHash } from '../../verifier/note.ts';
import { sponsoredForm } from '../../verifier/transaction.ts';
import { abortable, anyOf, type Cancellable } from './abort.ts';
import { type Aggregator, parseAddress } from './aggregator.ts';
import { isSigned, type Namer, prune, type Signed, slotName, type UsedKey } from './entries.ts';
import { pause, type Plan, Refused, request, submit } from './http.ts';
import { isPrunable, type Journal } from './journal.ts';
import type { Payment } from './payment.ts';
import { type Signer, signerOf } from './signer.ts';
import { endedBadly, now } from './status.ts';

/** How far this machine's clock may be behind the chain's, in seconds. */
const CLOCK_SLACK = 3600n;

/** How long a busy aggregator is asked for a plan, in milliseconds. */
const PLAN_PATIENCE = 30_000;

/** How long after its expiry a payment stays in the journal by default, in milliseconds. An aggregator keeps it as long. */
const RETENTION = 30 * 24 * 3600 * 1000;

/** How often a payment is submitted before it counts as unfinished. */
const SUBMISSIONS = 10;

export interface Order extends Cancellable {
  /** Your own name for what is paid, such as the invoice's number. A key stands for one payment, for ever. It is sent to nobody. */
  key: string;
  to: string;
  /** In the token's smallest units: 1_000_000n is 1.00 pathUSD. */
  amount: bigint;
  /** The token, by symbol or address; the network's first one by default. */
  asset?: string;
  /** Only its hash travels: the payee cannot read the text, and has to know it. */
  note?: string;
  /** After this time the order signs nothing, so `prune` can forget its key. Repeat an order only with the same time. */
  keyExpires?: Date;
}

export interface PayOptions extends Cancellable {
  /** @internal Is called with the amount plus the fee before a payment is signed, and can throw to prevent that. */
  approve?: (debit: bigint) => void;
}

export interface PruneOptions extends Cancellable {
  /** Payments that expired before this time are pruned; 30 days ago by default, and an hour ago at the latest. */
  before?: Date;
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

/** A key belongs to a payment that has been pruned from the journal and from the aggregator. Nothing was signed. */
export class Pruned extends Error {
  readonly key: string;
  readonly txId: Hex;

  constructor(key: string, txId: Hex) {
    super(`key ${JSON.stringify(key)} was used for payment ${txId}, which has been pruned: look it up on the chain before you pay with another key`);
    this.name = 'Pruned';
    this.key = key;
    this.txId = txId;
  }
}

/** Pays from one account through an aggregator. */
export class Wallet {
  /** With its checksum. */
  readonly address: string;
  /** @internal */
  readonly aggregator: Aggregator;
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
   *
   * A call that is cancelled before its payment is journaled pays nothing. Later it throws Unfinished.
   */
  async pay(order: Order, options: PayOptions = {}): Promise<Payment> {
    const copy = { ...order };
    const signal = anyOf(copy.signal, options.signal);
    return this.inTurn(() => this.payNow(copy, { ...options, signal }), signal);
  }

  /** Finishes or returns the payment of a key, as `pay` does with its order. It never signs. */
  async resume(key: string, { signal }: Cancellable = {}): Promise<Payment> {
    return this.inTurn(async () => {
      const kept = await this.journal.get(this.nameOf('key', key));
      if (kept === undefined) throw new Error(`the journal has no payment with key ${JSON.stringify(key)}`);
      return this.conclude(JSON.parse(kept) as UsedKey, true, signal);
    }, signal);
  }

  /**
   * Removes this account's old payments from the journal, and returns their number. A short entry stays for each key
   * without keyExpires, so that the key never pays again. Other processes can pay meanwhile.
   */
  async prune({ before = new Date(Date.now() - RETENTION), signal }: PruneOptions = {}): Promise<number> {
    const [asked, latest] = [secondsOf(before, 'before'), now() - CLOCK_SLACK];
    if (!isPrunable(this.journal)) throw new TypeError('pruning requires a journal with names, replace and delete');
    return prune(this.journal, this.nameOf, asked < latest ? asked : latest, signal);
  }

  private inTurn<T>(work: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const result = abortable(this.turn, signal).then(work);
    this.turn = Promise.allSettled([this.turn, result]).then(() => undefined); // its caller is told
    return result;
  }

  private async payNow({ key, to, amount, asset, note = '', keyExpires }: Order, { signal, approve }: PayOptions): Promise<Payment> {
    if (typeof key !== 'string' || key === '') throw new TypeError("key must be your own identifier for the payment, such as an invoice number");
    if (typeof amount !== 'bigint' || amount <= 0n) throw new TypeError("amount must be a bigint above zero, in the token's smallest units: 1_000_000n is 1.00 pathUSD");
    if (typeof note !== 'string') throw new TypeError('note must be text, or left out');
    const expiry = keyExpires === undefined ? undefined : secondsOf(keyExpires, 'keyExpires');
    const order = { from: this.address, to: checksummed(parseAddress(to)), asset: this.aggregator.asset(asset).address, amount, note };
    const terms = [order.to, order.asset, amount, noteHash(note)].join(' ');
    const kept = await this.journal.get(this.nameOf('key', key));
    let entry: UsedKey;
    if (kept === undefined) {
      const checkWanted = () => {
        signal?.throwIfAborted();
        if (expiry !== undefined && expiry <= now()) throw new Refused(422, 'EXPIRED', `the order with key ${JSON.stringify(key)} has expired: this call has paid nothing`);
      };
      checkWanted();
      const plan = await this.plan({ ...order, amount: String(amount), parents: 'auto' }, signal);
      const checked = await this.aggregator.following(() => check(plan, { ...order, maxFee: this.maxFee }, this.aggregator.networkFile), signal);
      checkWanted();
      approve?.(debitOf(checked.envelope));
      const signed_tx = await abortable(this.sign(checked), signal);
      checkWanted(); // a signature that is in no journal is never sent
      const { seq, validBefore } = checked.envelope;
      entry = await this.keep(order.asset, seq, {
        key, tx_id: checked.txId, terms, valid_before: String(validBefore), envelope: plan.envelope, signed_tx, ...(expiry !== undefined && { key_expires: String(expiry) }),
      });
    } else {
      entry = JSON.parse(kept) as UsedKey;
    }
    if (entry.terms !== terms) throw new Refused(422, 'KEY_REUSED', `key ${JSON.stringify(key)} belongs to another payment, ${entry.tx_id}`);
    return this.conclude(entry, kept !== undefined, signal);
  }

  /** Returns the payment of a key's entry. again is true if an earlier call has journaled it. */
  private async conclude(entry: UsedKey, again: boolean, signal: AbortSignal | undefined): Promise<Payment> {
    let payment: Payment | null;
    try {
      payment = isSigned(entry) ? await this.finish(entry, again, signal) : await this.lookUp(entry.tx_id, signal);
    } catch (problem) {
      throw new Unfinished(entry.key, entry.tx_id, problem);
    }
    if (!payment) throw new Pruned(entry.key, entry.tx_id);
    return payment;
  }

  /** Waits while the aggregator is busy or a committee changes, but not for money or for an aggregator that is away. */
  private async plan(body: object, signal: AbortSignal | undefined): Promise<Plan> {
    const patience = AbortSignal.timeout(PLAN_PATIENCE);
    for (;; await pause(signal)) {
      try {
        return await request<Plan>(`${this.aggregator.url}/api/v1/payments/prepare`, body, {}, signal);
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
  private async keep(asset: Hex, seq: bigint, signed: Signed): Promise<UsedKey> {
    const add = async (name: string, entry: UsedKey) => JSON.parse(await this.journal.add(name, JSON.stringify(entry))) as UsedKey;
    for (let attempt = 0; ; attempt++) {
      const holder = await add(slotName(this.nameOf, asset, seq, attempt), signed);
      const named = await add(this.nameOf('key', holder.key), holder); // a crash may have come between its two entries
      if (holder.key === signed.key) return named;
      if (named.tx_id === holder.tx_id && BigInt(holder.valid_before) > now()) {
        throw new Unfinished(holder.key, holder.tx_id, `pay it again, or let it expire, before ${JSON.stringify(signed.key)}`);
      }
    }
  }

  private async finish(signed: Signed, again: boolean, signal: AbortSignal | undefined): Promise<Payment> {
    const { aggregator, journal } = this;
    const name = this.nameOf('qc', signed.tx_id);
    let payment: Payment | null = null;
    if (again) {
      checkStage(await aggregator.stage(signed.tx_id, { signal }));
      // Aggregators forget old payments, and validators refuse them: that would look as if they had never been made.
      const qcFile = await journal.get(name);
      if (qcFile !== undefined) return aggregator.reread(qcFile, signal);
      payment = await aggregator.payment(signed.tx_id, { signal });
    }
    if (!payment) {
      checkStage((await submit(aggregator.url, signed, SUBMISSIONS, signal)).stage);
      payment = await aggregator.payment(signed.tx_id, { signal });
    }
    if (!payment) throw new Error('it has no quorum yet');
    await journal.add(name, payment.qcFile);
    return payment;
  }

  /** Returns a pruned payment if the aggregator still has it. */
  private async lookUp(txId: Hex, signal: AbortSignal | undefined): Promise<Payment | null> {
    checkStage(await this.aggregator.stage(txId, { signal }));
    return this.aggregator.payment(txId, { signal });
  }

  /** The network's digest is no part of a name: it changes with a new token, and the keys must outlast that. */
  private readonly nameOf: Namer = (kind, what) => {
    const { id, vault = '' } = this.aggregator.networkFile.chain;
    return noteHash(JSON.stringify([String(id), vault.toLowerCase(), this.address, kind, what])).slice(2);
  };
}

function checkStage(stage: string | null): void {
  if (endedBadly(stage)) throw new Error(`the aggregator reports that it is ${stage}`);
}

/** Returns the value of an option as Unix seconds. */
function secondsOf(date: Date, option: string): bigint {
  if (!(date instanceof Date) || Number.isNaN(date.getTime())) throw new TypeError(`${option} must be a valid Date, or left out`);
  return BigInt(Math.floor(date.getTime() / 1000));
}
