// One payment that a screen names: it may be older than those that the page holds.
import { useAnswer } from '../api/answer.ts';
import * as api from '../api/client.ts';
import { nextPage } from '../find/filter.ts';
import { payments, putPayments } from '../state/store.ts';
import { ofDocument, type PaymentView } from './view.ts';

export interface Known {
  payment: PaymentView | null;
  /** Why the payment is not known; null as long as nothing is wrong. */
  problem: string | null;
}

/** What is known of a payment: what the page holds, else what the aggregator answers. An id of null is that of none. */
export function usePayment(id: string | null): Known {
  const held = id === null ? undefined : payments.value.get(id);
  const { value, problem } = useAnswer(`${id} ${held === undefined}`, async () => {
    if (id === null || held) return null;
    const doc = await api.payment(id);
    if (!payments.value.has(doc.tx_id)) putPayments([doc]);
    return ofDocument(doc);
  });
  const payment = held ?? (value && (payments.value.get(value.id) ?? value)); // id may be the hash of its chain transaction
  return { payment, problem: payment || id === null ? null : problem };
}

/** The payments that the page holds, and an account's older ones with a note; null while those are on their way. */
export function useNoted(account: string | undefined, noteHash: string | null): PaymentView[] | null {
  const filter = account && noteHash ? { address: account.toLowerCase(), hash: noteHash } : null;
  const { value, problem } = useAnswer(JSON.stringify(filter), async (wanted) => filter && nextPage(filter, wanted));
  if (filter && value === null && problem === null) return null;
  const older = value?.payments.filter((p) => !payments.value.get(p.tx_id)?.document) ?? [];
  return [...payments.value.values(), ...older.map(ofDocument)];
}
