// The seller's side of allegro/charge.
import { type Challenge, Errors, Method, type Receipt, z } from 'mppx';
import { checksummed } from '../../../src/checksum.ts';
import type { Asset } from '../../../verifier/network.ts';
import { lacksTime } from '../../verifier/delivery.ts';
import { type Cancellable, sleep, within } from '../abort.ts';
import { type Aggregator, parseAddress } from '../aggregator.ts';
import { patiently } from '../http.ts';
import { isPrunable, type Journal } from '../journal.ts';
import type { Payment } from '../payment.ts';
import { Claims } from './claims.ts';
import { type ChargeRequest, charge, detailsOf } from './method.ts';

/** How long a request waits for its payment to become safe by default, in milliseconds. */
const PATIENCE = 30_000;

/** The first and the longest pause before a waiting payment is checked again, in milliseconds. */
const FIRST_PAUSE = 20;
const MAX_PAUSE = 500;

/** The time between two reviews of the unsettled payments, in milliseconds. */
const REVIEW_INTERVAL = 2000;

/** The most accepted payments that may be in no block. Further ones wait for their block. */
const MAX_UNSETTLED = 10_000;

export interface ChargeServerOptions extends Cancellable {
  /** The account that is paid. */
  recipient: string;
  /** Records the used challenges. It must be a PrunableJournal that all processes of the seller share. */
  journal: Journal;
  /** The token, by symbol or address; the network's first one by default. */
  asset?: string;
  /** The most units of a token that are accepted while they are in no block. It bounds the loss if the validators stop. */
  maxOutstanding?: bigint;
  /** How long a request waits for its payment to become safe, in milliseconds; 30,000 by default. */
  timeout?: number;
  /** Is called with an Unsettled for a late or lost payment, and with errors of the watch over them; console.error by default. */
  onProblem?: (problem: unknown) => void;
}

/** The options of a route. As in the methods of mppx, the amount is a decimal number of tokens, such as "0.05". */
const routeSchema = z.object({ amount: z.string(), currency: z.string(), recipient: z.string(), externalId: z.optional(z.string()) });

type Charge = Omit<typeof charge, 'schema'> & {
  schema: { credential: typeof charge.schema.credential; request: z.ZodMiniType<ChargeRequest, z.input<typeof routeSchema>> };
};

/** Returns the method for `Mppx.create` of mppx/server. It watches the accepted payments until the signal aborts. */
export async function chargeServer(aggregator: Aggregator, options: ChargeServerOptions): Promise<Method.Server<Charge, { currency: string; recipient: string }>> {
  const { recipient, journal, asset, maxOutstanding, timeout = PATIENCE, signal, onProblem = console.error } = options;
  if (!isPrunable(journal)) throw new TypeError('journal must have get, add, names, replace and delete, as fileJournal(folder) does');
  if (maxOutstanding !== undefined && (typeof maxOutstanding !== 'bigint' || maxOutstanding < 0n)) throw new TypeError("maxOutstanding must be a bigint of at least zero, in the token's smallest units");
  if (!Number.isSafeInteger(timeout) || timeout <= 0) throw new TypeError('timeout must be a whole number of milliseconds above zero');
  const defaults = { currency: aggregator.asset(asset).address, recipient: parseAddress(recipient) };
  const claims = await Claims.open(journal, onProblem, signal);
  const seller = new Seller(aggregator, claims, { maxOutstanding, timeout, signal, onProblem });
  seller.watch();
  const request = z.pipe(routeSchema, z.transform((route): ChargeRequest => {
    const token = aggregator.asset(route.currency);
    return { ...route, amount: String(unitsOf(route.amount, token)), currency: token.address, recipient: checksummed(parseAddress(route.recipient)), methodDetails: detailsOf(aggregator.network) };
  }));
  const method: Charge = { ...charge, schema: { ...charge.schema, request } };
  return Method.toServer<Charge, { currency: string; recipient: string }>(method, { defaults, broadcast: ({ credential }) => seller.accept(credential.challenge, credential.payload.qc) });
}

/** Converts a price in tokens to units. */
function unitsOf(price: string, { symbol, decimals, minAmount }: Asset): bigint {
  const [, whole, fraction = ''] = /^(\d+)(?:\.(\d+))?$/.exec(price) ?? [];
  if (whole === undefined || fraction.length > decimals) throw new TypeError(`amount ${JSON.stringify(price)} is not a number of ${symbol} with at most ${decimals} decimals, such as "0.05"`);
  const units = BigInt(whole + fraction.padEnd(decimals, '0'));
  if (units === 0n || units < minAmount) throw new RangeError(`amount ${price} is ${units} units, below the network's minimum of ${minAmount || 1n}`);
  return units;
}

interface Settings extends Cancellable {
  maxOutstanding: bigint | undefined;
  timeout: number;
  onProblem: (problem: unknown) => void;
}

/** Seller accepts credentials. mppx has checked before that their challenges are its own, unexpired and for the route. */
class Seller {
  private readonly aggregator: Aggregator;
  private readonly claims: Claims;
  private readonly settings: Settings;

  constructor(aggregator: Aggregator, claims: Claims, settings: Settings) {
    this.aggregator = aggregator;
    this.claims = claims;
    this.settings = settings;
  }

  /** Reviews the claims periodically. The timer does not keep a process alive. */
  watch(): void {
    const { signal, onProblem } = this.settings;
    const timer = setTimeout(async () => {
      if (signal?.aborted) return;
      try {
        await this.claims.review((txId) => this.aggregator.stage(txId, { signal }), signal);
      } catch (problem) {
        if (!signal?.aborted) onProblem(problem);
      }
      this.watch();
    }, REVIEW_INTERVAL);
    timer.unref?.(); // only Node has it
  }

  /** Waits until the payment for a challenge is safe, and uses the challenge up. A refused credential can be sent again. */
  async accept({ id, expires, request }: Challenge.Challenge<ChargeRequest>, qc: string): Promise<Receipt.Receipt> {
    if (await this.claims.has(id)) throw new Errors.CredentialReplayedError();
    const terms = { payee: request.recipient, amount: BigInt(request.amount), asset: request.currency, note: id };
    let obstacle = 'the aggregator has not answered';
    return within(this.settings.timeout, this.settings.signal, async (signal) => {
      try {
        for (let pause = FIRST_PAUSE; ; pause = Math.min(2 * pause, MAX_PAUSE)) {
          const delivery = await patiently(() => this.aggregator.safeToDeliver(qc, terms, { signal }), signal);
          if (!delivery.safe && !delivery.pending) throw new Errors.VerificationFailedError({ reason: delivery.reason, details: { code: delivery.code } });
          const unsettled = delivery.safe && delivery.assumes.includes('validators') ? delivery.payment : undefined;
          // Nothing is awaited between the check of the limits and the claim.
          const reason = delivery.safe ? unsettled && this.exceededLimit(unsettled) : delivery.reason;
          if (delivery.safe && reason === undefined) {
            if (!(await this.claims.claim(id, Date.parse(expires ?? ''), unsettled))) throw new Errors.CredentialReplayedError();
            return receiptOf(delivery.payment, request);
          }
          obstacle = reason ?? obstacle;
          await sleep(pause, signal);
        }
      } catch (problem) {
        if (problem !== signal.reason) throw problem;
        throw new Errors.VerificationFailedError({ reason: `${obstacle}; send the same credential again later`, details: { pending: true } });
      }
    });
  }

  /** Returns the reason why a payment must wait for its block, given the other unsettled ones, if there is one. */
  private exceededLimit(payment: Payment): string | undefined {
    const { maxOutstanding } = this.settings;
    const outstanding = this.claims.outstanding(payment.asset);
    if (this.claims.unsettled >= MAX_UNSETTLED || (maxOutstanding !== undefined && outstanding + payment.amount > maxOutstanding)) {
      return 'the seller has reached its limit for payments that are in no block';
    }
    return lacksTime(payment, outstanding, this.aggregator.network)?.reason;
  }
}

function receiptOf({ txId, payer }: Payment, { externalId }: ChargeRequest): Receipt.Receipt {
  const receipt = { method: charge.name, status: 'success', timestamp: new Date().toISOString(), reference: txId, payer } as const;
  return externalId === undefined ? receipt : { ...receipt, externalId };
}
