// Explains errors and refusals to the visitor.
import { type Fields, render } from '../../verifier/fields.ts';

/** The codes that can be explained without their text. A validator's refusal has no fields, because the wire format has none. */
const REFUSALS: Record<string, string> = {
  INSUFFICIENT_FUNDS: 'The account does not have enough money.',
  FEE_TOO_LOW: 'The fee is lower than this validator requires.',
  SPONSOR_UNFUNDED: 'This validator cannot pay the chain’s gas right now.',
  BUDGET_EXHAUSTED: 'This validator has used up its gas budget for the hour.',
  PAYER_LIMIT: 'This account has reached its hourly limit of payments.',
  SETTLEMENT_BACKLOG: 'Too many payments are waiting for the chain.',
  EXPIRED: 'The payment has expired, or expires too soon to be settled.',
};

/** Explains a refusal by its code, or returns its text if the code alone says too little. */
export const refusalText = (code: string | null | undefined, text: string): string => (code && Object.hasOwn(REFUSALS, code) ? REFUSALS[code]! : text);

/** Explains an error, with its amounts in tokens and its times in the visitor's time zone. money formats token units. */
export function errorText(cause: unknown, money: (units: bigint) => string): string {
  if (!(cause instanceof Error)) return String(cause);
  const { code, fields } = cause as { code?: string; fields?: Fields };
  if (!fields) return refusalText(code, cause.message);
  const { spendable, needed, spendable_in_all: inAll } = fields.amounts ?? {};
  const template = spendable === undefined || needed === undefined ? fields.template
    : `{spendable} can be spent now, and this payment needs {needed}.${inAll === undefined ? '' : ' Several smaller payments can move {spendable_in_all} in total.'}`;
  return render({ ...fields, template }, (units) => money(units < 0n ? 0n : units), (seconds) => new Date(Number(seconds) * 1000).toLocaleString());
}
