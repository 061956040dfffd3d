// Where a request stands, by the payments and transfers that were made for it.
import type { Received } from '../api/documents.ts';
import { certified, overdue, type PaymentView } from '../payments/view.ts';
import type { PaymentRequest } from '../request/request.ts';

export interface Tally {
  /** confirming: it is paid once a block becomes final. */
  state: 'open' | 'part_paid' | 'confirming' | 'paid';
  /** By certified payments and final transfers, in token units. */
  paid: bigint;
  /** What nobody has sent yet. */
  open: bigint;
}

export function tally(amount: bigint, payments: readonly PaymentView[], transfers: Pick<Received, 'finalized' | 'included'> | null): Tally {
  const paid = payments.filter((p) => certified(p) && !overdue(p)).reduce((sum, p) => sum + p.amount, BigInt(transfers?.finalized ?? 0));
  const open = amount - paid - BigInt(transfers?.included ?? 0);
  if (open <= 0n) return { state: paid >= amount ? 'paid' : 'confirming', paid, open: 0n };
  return { state: open < amount ? 'part_paid' : 'open', paid, open };
}

/** Whether a payment was made for a request whose note has a hash, and not before since, in Unix seconds. */
export function isFor(p: PaymentView, r: PaymentRequest, noteHash: string, since: number): boolean {
  // An aggregator that was away sees old payments late: their blocks tell their age.
  const made = Math.min(p.firstSeen ?? Infinity, Number(p.evidence?.block_time ?? Infinity) * 1000, p.validBefore);
  return p.to === r.payee.toLowerCase() && p.asset === r.asset.toLowerCase() && p.document?.note === noteHash && made >= since * 1000;
}

/** Seconds as a customer reads them: a countdown in the last hour. */
export function timeLeft(seconds: number): string {
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) return `${Math.floor(hours / 24)} days`;
  return hours > 0 ? `${hours} h ${minutes % 60} min` : `${minutes} min ${String(seconds % 60).padStart(2, '0')} s`;
}
