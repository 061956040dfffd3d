// What an aggregator or a validator says of a payment, for people.
import { moneyOf } from '../state/store.ts';

/** Says a text about a payment of some token plainly. */
export const inTokens = (text: string, asset: string): string => plainly(text, (units) => moneyOf(units, asset));

const REFUSALS: Record<string, string> = {
  FEE_TOO_LOW: 'The fee is lower than this validator requires.',
  SPONSOR_UNFUNDED: 'This validator cannot pay the chain’s gas right now.',
  BUDGET_EXHAUSTED: 'This validator has used up its gas budget for the hour.',
  PAYER_LIMIT: 'This account has reached its hourly limit of payments.',
  SETTLEMENT_BACKLOG: 'Too many payments are waiting for the chain.',
};

/** Explains a refusal that concerns fees or settlement. It returns an empty text for any other code. */
export const refusalText = (code: string | null): string => (code !== null && Object.hasOwn(REFUSALS, code) ? REFUSALS[code]! : '');

/** Says amounts in tokens and times by the visitor's clock. money writes units of the payment's token. */
export function plainly(text: string, money: (units: bigint) => string): string {
  const amount = (units: string) => money(BigInt(units));
  return text
    .replace(/(?:[A-Z_]+: )?(-?\d+) units are spendable [^,]*, the payment needs (\d+)(?: \([^)]*\))?/g,
      (_, has: string, needs: string) => `${amount(has.startsWith('-') ? '0' : has)} can be spent now, and this payment needs ${amount(needs)}`)
    .replace(/\b(\d+) units\b/g, (_, units: string) => amount(units))
    .replace(/(?<=\ba payment needs |which needs |this payment requires )\d+/g, amount)
    .replace(/\bchain time (\d+)/g, (_, seconds: string) => new Date(Number(seconds) * 1000).toLocaleString());
}
