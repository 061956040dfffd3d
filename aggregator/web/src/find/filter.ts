// Which payments a list shows.
import * as api from '../api/client.ts';
import type { PaymentPage } from '../api/documents.ts';
import type { PaymentView } from '../payments/view.ts';

/** Whether the aggregator would list a payment under a filter, whose hex is in lower case. */
export function matches({ address, block, hash }: api.Filter, p: PaymentView): boolean {
  const onChain = p.evidence?.chain_tx_hash ? [p.evidence.chain_tx_hash, p.evidence.block_hash] : [];
  return (!address || address === p.from || address === p.to) && (!block || Number(block) === p.includedHeight)
    && (!hash || [p.document?.note, ...onChain].includes(hash));
}

/** The next page that has payments, or the last one: a filtered page may be empty without being the end. */
export async function nextPage(filter: api.Filter, wanted: () => boolean): Promise<PaymentPage> {
  let page = await api.payments(filter);
  while (page.payments.length === 0 && page.next_cursor !== null && wanted()) page = await api.payments({ ...filter, cursor: page.next_cursor });
  return page;
}
