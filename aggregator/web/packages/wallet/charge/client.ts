// The buyer's side of allegro/charge.
import { type Challenge, Credential, Method } from 'mppx';
import { Fetch } from 'mppx/client';
import type { Hex } from '../../../verifier/bytes.ts';
import type { Cancellable } from '../abort.ts';
import type { Payment } from '../payment.ts';
import { type Order, type PayOptions, Unfinished, type Wallet } from '../wallet.ts';
import { type ChargeRequest, charge, detailsOf, requestSchema } from './method.ts';

/** The prefix of the journal keys of these payments. */
const KEY_PREFIX = 'allegro/charge ';

/** The least time that a challenge must have left when its payment is signed, in milliseconds. */
const LEAST_LIFE = 5000;

/** The longest time for which a challenge's payment may still be signed, in milliseconds. */
const MAX_LIFE = 300_000;

export interface ChargeClientOptions {
  /** The highest price of one request, without the fee, in the token's smallest units. */
  maxPrice: bigint;
  /** The most that this client pays in all, fees included, in the same units. */
  budget: bigint;
  /** The only token that it pays in, by symbol or address; the network's first one by default. */
  asset?: string;
  /** Is called with the payment for a request, before the seller gets its QC. */
  onPayment?: (payment: Payment) => void;
}

/** A seller's price is above maxPrice. Nothing was signed. */
export class PriceTooHigh extends Error {
  readonly price: bigint;
  readonly maxPrice: bigint;

  constructor(price: bigint, maxPrice: bigint) {
    super(`the price of ${price} units is above the maximum of ${maxPrice}: nothing was signed`);
    this.name = 'PriceTooHigh';
    this.price = price;
    this.maxPrice = maxPrice;
  }
}

/** A price plus its fee is above the rest of the budget. Nothing was signed. */
export class OverBudget extends Error {
  readonly cost: bigint;
  readonly left: bigint;

  constructor(cost: bigint, left: bigint) {
    super(`the payment requires ${cost} units, but ${left} of the budget are left: nothing was signed`);
    this.name = 'OverBudget';
    this.cost = cost;
    this.left = left;
  }
}

/** ChargeClient pays for HTTP requests from a wallet. */
export class ChargeClient {
  private readonly wallet: Wallet;
  private readonly options: ChargeClientOptions;
  private readonly asset: Hex;
  private debited = 0n;

  constructor(wallet: Wallet, options: ChargeClientOptions) {
    for (const name of ['maxPrice', 'budget'] as const) {
      if (typeof options?.[name] !== 'bigint' || options[name] < 0n) throw new TypeError(`${name} must be a bigint of at least zero, in the token's smallest units`);
    }
    this.wallet = wallet;
    this.options = { ...options };
    this.asset = wallet.aggregator.asset(options.asset).address;
  }

  /** The sum of the prices and fees that this client has asked the wallet to sign, whether or not the sellers delivered. */
  get spent(): bigint {
    return this.debited;
  }

  /** Fetches like the global fetch, and pays at most once if the server answers 402. */
  readonly fetch = (input: string | URL | Request, init?: RequestInit): Promise<Response> => {
    const signal = init?.signal === undefined && input instanceof Request ? input.signal : init?.signal;
    return Fetch.from({ methods: [this.method({ signal: signal ?? undefined })] })(input, init && { ...init });
  };

  /**
   * Returns an mppx method for a single request. It pays the first challenge, and answers all later ones with the same
   * credential, because mppx does not tell a method whether a challenge belongs to a retry.
   */
  method({ signal }: Cancellable = {}): Method.Client<typeof charge, undefined> {
    let credential: Promise<string> | undefined;
    return Method.toClient(charge, {
      canHandleChallenge: ({ challenge }) => this.payable(challenge) !== undefined,
      createCredential: ({ challenge }) => {
        credential ??= this.answer(challenge, signal);
        return credential;
      },
    });
  }

  /** Returns the request of a challenge if it is for this network and token. */
  private payable(challenge: Challenge.Challenge): ChargeRequest | undefined {
    const request = requestSchema.safeParse(challenge.request).data;
    const { chainId, vault } = detailsOf(this.wallet.aggregator.network);
    const ours = request?.currency.toLowerCase() === this.asset && request.methodDetails.chainId === chainId && request.methodDetails.vault?.toLowerCase() === vault;
    return ours ? request : undefined;
  }

  private async answer(challenge: Challenge.Challenge, signal: AbortSignal | undefined): Promise<string> {
    const request = this.payable(challenge);
    if (!request) throw new Error('the challenge is malformed, or for another network or token: nothing was signed');
    const amount = BigInt(request.amount);
    if (amount > this.options.maxPrice) throw new PriceTooHigh(amount, this.options.maxPrice);
    const end = challenge.expires === undefined ? Number.POSITIVE_INFINITY : Date.parse(challenge.expires) - LEAST_LIFE;
    // The seller chooses the challenge id, so it cannot be the key.
    const key = KEY_PREFIX + crypto.randomUUID();
    const payment = await this.pay({ key, to: request.recipient, amount, asset: this.asset, note: challenge.id, keyExpires: new Date(Math.min(end, Date.now() + MAX_LIFE)) }, signal);
    this.options.onPayment?.(payment);
    const { qc } = JSON.parse(payment.qcFile) as { qc: string };
    return Credential.serialize({ challenge, payload: { qc }, source: `did:pkh:eip155:${request.methodDetails.chainId}:${this.wallet.address}` });
  }

  /** Pays an order within the budget. */
  private async pay(order: Order, signal: AbortSignal | undefined): Promise<Payment> {
    let approved = 0n;
    const options: PayOptions = {
      signal,
      approve: (debit: bigint): void => {
        const left = this.options.budget - this.debited;
        if (debit > left) throw new OverBudget(debit, left);
        this.debited += debit;
        approved = debit;
      },
    };
    for (let resumed = false; ; resumed = true) {
      try {
        return await this.wallet.pay(order, options);
      } catch (problem) {
        if (!(problem instanceof Unfinished) || problem.key === order.key) throw problem;
        this.debited -= approved; // another payment holds the slot, so this one was not journaled
        if (resumed || !problem.key.startsWith(KEY_PREFIX)) throw problem;
        // An interrupted request has left its payment unsent. It would block the account until it expires.
        await this.wallet.resume(problem.key, { signal });
      }
    }
  }
}
