// The fee that a payer signs to reimburse whoever settles the payment, as in fastpay/fee.go.
import { FieldError } from './fields.ts';

/** Fees are a committee's fee terms, in units of the payment's asset. */
export interface Fees {
  /** Required of every payment. */
  readonly base: bigint;
  /** Required in addition if the payment creates state on the chain. */
  readonly surcharge: bigint;
}

/** noFees are the terms of a committee that requires no fee. */
export const noFees: Fees = { base: 0n, surcharge: 0n };

/** defaultMaxFee is the highest fee that a wallet signs unless it is configured otherwise, in token units. */
export const defaultMaxFee = 50_000n;

/** highestFee returns the most that validators with these terms require of a payment. It is 0 if they require no fee. */
export function highestFee({ base, surcharge }: Fees): bigint {
  return base + surcharge;
}

/**
 * requiredFee returns the fee that validators require of a payment. The surcharge applies to a payout, to the first
 * payment of a lane in ordinary accounts, and to a new payee: one that has no balance and has never paid through the network.
 */
export function requiredFee(fees: Fees, payment: { inVault: boolean; seq: bigint; payout: boolean; newPayee: boolean }): bigint {
  return payment.payout || payment.newPayee || (payment.seq === 0n && !payment.inVault) ? highestFee(fees) : fees.base;
}

/** FeeTooHigh reports a fee above the payer's maximum. Nothing was signed. */
export class FeeTooHigh extends FieldError {
  /** In token units, as is maxFee. */
  readonly fee: bigint;
  readonly maxFee: bigint;

  constructor(fee: bigint, maxFee: bigint) {
    super({ template: 'the fee of {fee} is above the maximum of {maxFee}: nothing was signed', amounts: { fee, maxFee } });
    this.name = 'FeeTooHigh';
    this.fee = fee;
    this.maxFee = maxFee;
  }
}

/** checkFee throws unless a payer should sign a planned fee: it must be one that the terms name, and at most maxFee. */
export function checkFee(fee: bigint, terms: Fees, maxFee: bigint = defaultMaxFee): void {
  if (fee !== terms.base && fee !== highestFee(terms)) {
    const template = "the plan's fee is {fee}, but the network requires {base}, or {highest} with the surcharge: nothing was signed";
    throw new FieldError({ template, amounts: { fee, base: terms.base, highest: highestFee(terms) } });
  }
  if (fee > maxFee) throw new FeeTooHigh(fee, maxFee);
}
