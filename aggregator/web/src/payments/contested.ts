// Two payments that were signed for one place in an account. Validators vote for one of them only,
// so that often neither gets its quorum.
import { certified, type PaymentView } from './view.ts';

/** Whether a payment has no quorum because another one was signed for its place. */
export function contested(p: PaymentView, all: Iterable<PaymentView>): boolean {
  return !certified(p) && (refused(p) || lostTo(p, [...all]));
}

/**
 * Until when an account pays nothing in a token because of such payments, in milliseconds: until all
 * that has no quorum there has expired. Null if it need not wait.
 */
export function waitsUntil(account: string, asset: string, all: Iterable<PaymentView>, now: number): number | null {
  const own = [...all].filter((p) => p.from === account.toLowerCase() && p.asset === asset.toLowerCase());
  const open = own.filter((p) => !certified(p) && p.validBefore > now);
  const twice = (p: PaymentView) => refused(p) || open.some((other) => other.id !== p.id && other.seq === p.seq);
  return open.some((p) => twice(p) && !lostTo(p, own)) ? Math.max(...open.map((p) => p.validBefore)) : null;
}

/** Whether a validator has voted for another payment in a payment's place. */
const refused = (p: PaymentView) => p.waiting.some((w) => w.code === 'EQUIVOCATION');

/** Whether another payment has the quorum for a payment's place. One that was made after that had expired took nothing from it. */
export function lostTo(p: PaymentView, all: readonly PaymentView[]): boolean {
  return all.some((other) => other.id !== p.id && other.from === p.from && other.asset === p.asset && other.seq === p.seq
    && certified(other) && other.firstSeen !== null && other.firstSeen < p.validBefore);
}
