// One payment for one request, however often that is opened. The rule is that of client/once.go.
import { newestFirst, type PaymentView } from '../payments/view.ts';
import { requestURI, type PaymentRequest } from '../request/request.ts';
import { keep, kept } from '../state/kept.ts';
import type { Ordered } from './send.ts';

const keyOf = (r: PaymentRequest): string => `allegro/paid/${requestURI(r)}`;

/** The tx id of the payment that this browser made for a request last; null if it made none. */
export function paidFor(r: PaymentRequest): string | null {
  return kept(keyOf(r));
}

/**
 * Notes the payment for a request; null takes the note back. Where the browser keeps nothing, only the request's own note
 * shows after a reload that it was paid. So it throws for one that has none: then nothing may be sent.
 */
export function notePaid(r: PaymentRequest, id: string | null): void {
  if (keep(keyOf(r), id) || id === null || r.note !== '') return;
  throw new Error('This browser blocks site data, so the page could not stop you from paying this request twice. Allow site data, or enter the address and the amount yourself.');
}

/**
 * The newest payment of an account that seems to pay a request, also if another browser or program made it: to the same
 * payee in the same token, with its note, of which noteHash is the SHA-256. Null if the page knows none.
 */
export function paidElsewhere(r: PaymentRequest, noteHash: string, account: string, all: Iterable<PaymentView>, finalHeight: number): PaymentView | null {
  const same = (p: PaymentView) => p.from === account.toLowerCase() && p.to === r.payee.toLowerCase() && p.asset === r.asset.toLowerCase() && p.document?.note === noteHash;
  return [...all].filter((p) => same(p) && !cameToNothing(p, finalHeight)).sort(newestFirst)[0] ?? null;
}

/** Whether a payment has moved no money and never will. Blocks are final up to a height. */
export function cameToNothing(p: PaymentView, finalHeight: number): boolean {
  if (p.stage === 'EXPIRED') return true;
  if ((p.stage !== 'FAILED' && p.stage !== 'CONFLICTED') || p.evidence === null) return false;
  const movedMoney = p.evidence.cause === 'redirected' || p.evidence.cause === 'receive_policy'; // if not as it was meant
  return Number(p.evidence.block) <= finalHeight && !movedMoney;
}

/** Whether a payment is what an order without a request asks for: whoever gives the order again most likely means that payment. */
export function repeats(order: Ordered, p: PaymentView): boolean {
  return order.request === null && !p.document?.note && p.from === order.from.toLowerCase() && p.to === order.to.toLowerCase()
    && p.asset === order.asset.toLowerCase() && p.amount === order.amount;
}
