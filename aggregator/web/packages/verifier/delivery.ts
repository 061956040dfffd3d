// Decides whether a payee can deliver. The rules are those of a Go payee without acceptance rules (client/acceptance).
import { factsOf } from '../../peer/stage.ts';
import { type Hex, isHex } from '../../verifier/bytes.ts';
import type { Code } from '../../verifier/errors.ts';
import { noteHash } from '../../verifier/note.ts';
import type { Certified } from './certified.ts';
import type { Verdict } from './verdict.ts';

/** The least time to the deadline in a vault, in seconds, whatever the network's min_settle is. */
const LEAST_MARGIN = 60n;

/** The time that each token unit at stake adds, in microseconds. Filling the blocks for that long costs more than it gains. */
const MARGIN_PER_UNIT = 10n;

/** The payment that a payee expects. */
export interface Terms {
  payee: string;
  /** The least amount, in the token's smallest units. */
  amount: bigint;
  /** The token, by symbol or address; the network's first one by default. */
  asset?: string;
  /** The note's text. If it is left out, any note matches. */
  note?: string;
  /** The sum in this token of the payments that you have accepted and that are in no block yet; 0n by default. */
  outstanding?: bigint;
}

/**
 * A condition of a safe answer that the check cannot prove:
 *
 * - validators: honest validators stay online and settle the payment. These packages cannot settle it.
 * - aggregator: the aggregator tells the truth about the chain and about the payment's closure, and passes its QC on.
 * - committee: no committee change is missing from the network file, or withheld by the aggregator.
 * - shared: an honest validator has the QC, or will receive it.
 */
export type Assumption = 'validators' | 'aggregator' | 'committee' | 'shared';

/** The reason why a valid QC is not enough. The last five can end with a block that includes the payment. */
export type Obstacle =
  | 'WRONG_PAYEE' | 'OWN_PAYMENT' | 'WRONG_ASSET' | 'AMOUNT_TOO_LOW' | 'WRONG_NOTE' | 'PAYMENT_FAILED'
  | 'NOT_INCLUDED' | 'CLOSURE_UNKNOWN' | 'CLOSURE_FAILED' | 'DEADLINE_TOO_CLOSE' | 'NOT_SHARED';

/** The answer to "is it safe to deliver?". If pending is true, a later call that asks an aggregator may find it safe. */
export type Delivery<P extends Certified = Certified> = { safe: true; payment: P; assumes: Assumption[] } | Unsafe;

type Unsafe = { safe: false; code: Code | Obstacle; reason: string; pending: boolean };

/** The facts about a network that a decision depends on. @internal */
export interface Rules {
  readonly vault: Hex | null;
  readonly minSettle: bigint;
  readonly assets: readonly { address: Hex; symbol: string }[];
}

/** Terms that have been checked. @internal */
export interface Expected {
  payee: Hex;
  amount: bigint;
  asset: Hex;
  note: Hex | undefined;
  outstanding: bigint;
}

/** An aggregator's claims about a payment. @internal */
export interface Report {
  stage: string | null;
  /** The earliest expiry in the closure. It is undefined unless the whole closure is known and certified. */
  deadline?: bigint;
  /** Whether a payment of the closure cites or follows a payment that failed or expired. */
  unfunded?: boolean;
}

/** The report if no aggregator is asked. */
const NO_REPORT: Report = { stage: null };

/** Returns a token by its symbol or address, or the first one if name is undefined. @internal */
export function findAsset<A extends Rules['assets'][number]>(assets: readonly A[], name: string | undefined): A {
  const found = assets.find((a) => name === undefined || a.symbol === name || a.address === String(name).toLowerCase());
  if (!found) throw new Error(`the network has no token ${JSON.stringify(name)}: use one of ${assets.map((a) => a.symbol).join(', ')}`);
  return found;
}

/** Checks terms. It throws for an invalid one, so that a missing value never matches every payment. @internal */
export function expectedBy({ payee, amount, asset, note, outstanding = 0n }: Terms, rules: Rules): Expected {
  const address = String(payee).toLowerCase();
  if (!isHex(address, 20)) throw new TypeError('payee must be 0x and 40 hex digits');
  if (typeof amount !== 'bigint' || amount <= 0n) throw new TypeError("amount must be a bigint above zero, in the token's smallest units");
  if (typeof outstanding !== 'bigint' || outstanding < 0n) throw new TypeError("outstanding must be a bigint of at least zero, in the token's smallest units");
  if (note !== undefined && typeof note !== 'string') throw new TypeError('note must be text, or left out');
  return { payee: address, amount, asset: findAsset(rules.assets, asset).address, note: note === undefined ? undefined : noteHash(note), outstanding };
}

/** Returns a refusal if a payment is not the expected one. @internal */
export function mismatch(payment: Certified, want: Expected): Unsafe | undefined {
  if (payment.payee !== want.payee) return refuse('WRONG_PAYEE', `it pays ${payment.payee}, not ${want.payee}`);
  if (payment.payer === want.payee) return refuse('OWN_PAYMENT', "it is the payee's own withdrawal");
  if (payment.asset !== want.asset) return refuse('WRONG_ASSET', `it pays in the token ${payment.asset}, not in ${want.asset}`);
  if (payment.amount < want.amount) return refuse('AMOUNT_TOO_LOW', `it pays ${payment.amount} units, less than ${want.amount}`);
  if (want.note !== undefined && payment.note !== want.note) return refuse('WRONG_NOTE', 'it has another note');
  return undefined;
}

/** Decides on an expected payment. @internal */
export function decide<P extends Certified>(certified: P, outstanding: bigint, rules: Rules, report: Report = NO_REPORT): Delivery<P> {
  const { certified: held, executed, over } = factsOf(report.stage);
  if (executed) return { safe: true, payment: certified, assumes: ['aggregator'] };
  if (over) return refuse('PAYMENT_FAILED', `the aggregator reports that it is ${report.stage}`);
  if (rules.vault === null) return wait('NOT_INCLUDED', 'the money is in an ordinary account, from which the payer can move it until a block includes the payment');
  if (report.unfunded) return wait('CLOSURE_FAILED', 'it depends on a payment that failed or expired');
  if (!certified.deadlineComplete && report.deadline === undefined) return wait('CLOSURE_UNKNOWN', 'it may depend on pending payments, whose deadlines are unknown');
  const payment = report.deadline !== undefined && report.deadline < certified.deadline ? { ...certified, deadline: report.deadline } : certified;
  const late = lacksTime(payment, outstanding, rules);
  if (late) return late;
  if (!payment.unanimous && !held && report !== NO_REPORT) return wait('NOT_SHARED', 'the aggregator does not have its QC, so the honest validators may lack it too');
  const assumes: Assumption[] = ['validators'];
  if (!payment.deadlineComplete || (!payment.unanimous && held)) assumes.push('aggregator');
  if (!payment.unanimous && !held) assumes.push('shared');
  if (payment.unknown.includes('committee_change')) assumes.push('committee');
  return { safe: true, payment, assumes };
}

/** Returns a refusal if the deadline of a vault payment is too close for the amount at stake, by this machine's clock. @internal */
export function lacksTime({ amount, deadline }: Certified, outstanding: bigint, { minSettle }: Rules): Unsafe | undefined {
  const second = 1_000_000n;
  const stake = outstanding + amount;
  const required = (minSettle > LEAST_MARGIN ? minSettle : LEAST_MARGIN) * second + stake * MARGIN_PER_UNIT;
  const left = deadline * second - BigInt(Date.now()) * 1000n;
  if (left >= required) return undefined;
  return wait('DEADLINE_TOO_CLOSE', `it may expire in ${left > 0n ? left / second : 0} s, and ${stake} units at stake require ${(required + second - 1n) / second} s`);
}

/** Decides with a verdict alone. @internal */
export function decideOffline(verdict: Verdict, terms: Terms, rules: Rules): Delivery {
  const want = expectedBy(terms, rules);
  if (!verdict.valid) return refuse(verdict.code, verdict.reason);
  const { valid: _, ...payment } = verdict;
  return mismatch(payment, want) ?? decide(payment, want.outstanding, rules);
}

/** Returns a final refusal. @internal */
export function refuse(code: Code | Obstacle, reason: string): Unsafe {
  return { safe: false, code, reason, pending: false };
}

/** Returns a refusal that a block can end. */
function wait(code: Obstacle, reason: string): Unsafe {
  return { safe: false, code, reason, pending: true };
}
