// Chooses the words for the status of a request, and decides whether the page asks for money.
import type { InvoiceStatus } from '../api/documents.ts';
import type { Known } from './status.ts';

/** Situation is everything that the phase depends on. Amounts are token units. */
export interface Situation extends Known {
  amount: bigint;
  /** The network's minimum amount. */
  minimum: bigint;
  expired: boolean;
  /** Money from this browser that the status does not list: it is on its way, or its outcome is unclear. */
  own: 'sent' | 'unclear' | null;
  money: (units: bigint) => string;
}

/** Phase is what the customer sees. */
export interface Phase {
  state: InvoiceStatus['state'] | 'checking' | 'confirming' | 'unknown';
  /** The headline. */
  label: string;
  units: bigint;
  notice: { tone: 'plain' | 'open' | 'good'; title: string; text: string } | null;
  /** Whether the page offers to pay units: at once, only after the customer insists, or not at all. */
  asks: 'yes' | 'reluctantly' | 'no';
}

/** phaseOf returns the phase of a request. Money that came late still counts, as it does in the payee's books. */
export function phaseOf(s: Situation): Phase {
  const { status, money } = s;
  const open = BigInt(status?.open ?? s.amount);
  const due = BigInt(status?.due ?? s.amount);
  if (status && open === 0n) return settled(status, money);
  const reluctantly = s.expired ? 'no' : 'reluctantly';
  // A rest below the minimum counts only once the pending money has arrived.
  if (s.own === 'sent' || (due < open && (due === 0n || due < s.minimum))) {
    const notice = { tone: 'open', title: 'A payment is on its way', text: 'Do not pay again. This page updates when it arrives.' } as const;
    return { state: 'confirming', label: 'On its way', units: open, notice, asks: reluctantly };
  }
  const asking = { label: due < s.amount ? 'Left to pay' : 'Amount due', units: due };
  if (s.problem !== null) {
    const notice = { tone: 'open', title: 'Cannot check right now', text: `${s.expired ? 'This request has expired. ' : ''}If you have paid, do not pay again. This page keeps trying.` } as const;
    return { ...asking, state: 'unknown', notice, asks: s.checked && s.own === null && !s.expired ? 'yes' : reluctantly };
  }
  if (!status?.complete) return { ...asking, state: 'checking', notice: { tone: 'plain', title: 'Checking …', text: 'Looking for earlier payments.' }, asks: 'no' };
  if (s.own === 'unclear') {
    const notice = { tone: 'open', title: 'You may have paid already', text: 'This browser made a payment for this request that does not count for it. Ask the payee before you pay again.' } as const;
    return { ...asking, state: 'unknown', notice, asks: reluctantly };
  }
  if (s.expired || status.state === 'expired') {
    const text = status.state === 'part_paid' ? 'It was paid in part. Ask the payee about the rest.' : 'Ask the payee for a new link.';
    return { state: 'expired', label: 'Not paid', units: open, notice: { tone: 'open', title: 'This request has expired', text }, asks: 'no' };
  }
  return { ...asking, state: status.state, notice: progress(status, money), asks: 'yes' };
}

/** settled returns the phase of a request that was paid in full. */
function settled(status: InvoiceStatus, money: Situation['money']): Phase {
  const { state } = status;
  const [paid, refunded, excess] = [BigInt(status.paid), BigInt(status.refunded), BigInt(status.excess)];
  if (state === 'paid') {
    const text = excess > 0n ? `That is ${money(excess)} too much. Ask the payee for a refund.` : 'You can close this page.';
    return { state, label: 'Paid', units: paid - refunded, notice: { tone: 'good', title: 'Paid', text: `${money(paid - refunded)} has arrived. ${text}` }, asks: 'no' };
  }
  const title = state === 'refunded' ? 'Refunded' : 'Partly refunded';
  return { state, label: 'Refunded', units: refunded, notice: { tone: 'plain', title, text: `The payee has returned ${money(refunded)} of ${money(paid)}. Nothing is due.` }, asks: 'no' };
}

/** progress describes the earlier money of a request that is still payable. */
function progress(status: InvoiceStatus, money: Situation['money']): Phase['notice'] {
  const [paid, refunded, pending] = [BigInt(status.paid), BigInt(status.refunded), BigInt(status.pending)];
  if (pending > 0n) return { tone: 'open', title: 'A part is on its way', text: `${money(pending)} has been sent. Pay only the rest.` };
  if (status.entries.at(-1)?.outcome === 'failed') return { tone: 'open', title: 'Not paid', text: 'A payment was made, but it did not go through.' };
  if (status.state === 'refunded') return { tone: 'plain', title: 'Refunded', text: `The payee has returned ${money(refunded)}, so the whole amount is due.` };
  return status.state === 'part_paid' ? { tone: 'open', title: 'Partly paid', text: `${money(paid - refunded)} has arrived.` } : null;
}

/** timeLeft formats seconds for a customer, as a countdown in the last hour. */
export function timeLeft(seconds: number): string {
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) return `${Math.floor(hours / 24)} days`;
  return hours > 0 ? `${hours} h ${minutes % 60} min` : `${minutes} min ${String(seconds % 60).padStart(2, '0')} s`;
}
