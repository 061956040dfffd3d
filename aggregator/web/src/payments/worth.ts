// What a certificate is worth where the money is in a vault: the payer cannot take it back.
import { nameOf } from '../state/store.ts';

/** Whose money a certified payment is. */
export function whose({ from, to }: { from: string; to: string }): string {
  return `It is ${nameOf(to)}’s, whatever ${nameOf(from)} does.`;
}

/** Replaces any promise once a payment is overdue. */
export const OVERDUE = 'It was certified, but no block included it before its deadline. Do not rely on it.';

/** The only ways to lose a certified payment in a vault. */
export const LOST_ONLY_IF = 'It is lost only if no block includes the payment before its deadline, or if the token’s issuer freezes its payer or the payer of any pending payment that it depends on.';

/** The ways to lose a certified payment in ordinary accounts. */
export const CONDITIONAL = 'It is conditional until a block includes the payment, which must happen before its deadline. Until then its payer, or the payer of any pending payment that it depends on, can still spend the money outside Allegro or be frozen by the token’s issuer, and a receive policy can divert the money. It also fails if anyone submits it to the chain before a payment that funds it.';
