// Money that this browser has sent for a request. The page knows of it before the aggregator does.
import { signal } from '@preact/signals';
import type { InvoiceStatus } from '../api/documents.ts';
import { cameToNothing, paidFor } from '../pay/once.ts';
import { sending } from '../pay/send.ts';
import { usePayment } from '../payments/known.ts';
import { failed, overdue } from '../payments/view.ts';
import { type PaymentRequest, requestURI } from '../request/request.ts';
import { keep, kept } from '../state/kept.ts';
import { finalHeight } from '../state/store.ts';
import type { Situation } from './phase.ts';

/** Counts the calls of keepTransfer, so that components that show a transfer are drawn again. */
const transfersKept = signal(0);

const keyOf = (r: PaymentRequest): string => `allegro/transferred/${requestURI(r)}`;

/** lastTransfer returns the hash of the last transfer that a wallet in this browser sent for a request. */
export function lastTransfer(r: PaymentRequest): string | null {
  void transfersKept.value;
  return kept(keyOf(r));
}

/** keepTransfer stores that hash, because phones often reload a page while the wallet is in front. */
export function keepTransfer(r: PaymentRequest, hash: string): void {
  keep(keyOf(r), hash.toLowerCase());
  transfersKept.value++;
}

/** useOwnMoney reports a payment or transfer of this browser that the status does not account for. */
export function useOwnMoney(request: PaymentRequest, status: InvoiceStatus | null): Situation['own'] {
  const listed = (id: string): boolean => status?.entries.some((e) => e.id === id && e.outcome !== 'failed') ?? false;
  const last = sending.value;
  const id = last.state === 'busy' ? null : paidFor(request);
  const { payment, problem } = usePayment(id);
  const transfer = lastTransfer(request);
  if (status === null) return null;
  if (transfer !== null && !listed(transfer)) return 'sent';
  if (id === null || listed(id)) return null;
  if (payment === null) return problem === null || (last.state === 'sent' && last.id === id) ? 'sent' : 'unclear';
  if (cameToNothing(payment, finalHeight.value)) return null;
  return failed(payment) || overdue(payment) || payment.stage === 'FINALIZED' ? 'unclear' : 'sent';
}
