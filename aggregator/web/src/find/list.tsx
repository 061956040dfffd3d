// A list of payments, page by page down to the oldest. The page is part of the address, so Back returns to it.
import { useState } from 'preact/hooks';
import { useAnswer } from '../api/answer.ts';
import { PAGE, type Filter } from '../api/client.ts';
import { Table } from '../live/table.tsx';
import { newestFirst, ofDocument, type PaymentView } from '../payments/view.ts';
import { withPaging, type Paging } from '../route.ts';
import { Card, Loading } from '../shell/parts.tsx';
import { link, payments, recent } from '../state/store.ts';
import { matches, nextPage } from './filter.ts';

export interface Listing {
  /** Null while they load. */
  rows: PaymentView[] | null;
  /** Why the rows are only those that this tab has seen; null if they are the aggregator's. */
  problem: string | null;
  first: boolean;
  older: string | null;
  /** Loads the first page again; null unless more have come since than a page holds. */
  renew: (() => void) | null;
}

export function useListing(filter: Filter, paging: Paging): Listing {
  const [round, setRound] = useState(0);
  const { value: page, problem } = useAnswer(JSON.stringify([filter, paging, round]), (wanted) => nextPage({ ...filter, ...paging }, wanted));
  const first = !paging.cursor && !paging.until;
  const held = first ? recent.value.filter((p) => matches(filter, p)) : [];
  if (!page) return { rows: problem === null ? null : held, problem, first, older: null, renew: null };
  const told = page.payments.map((doc) => {
    const fresh = payments.value.get(doc.tx_id);
    return fresh?.document ? fresh : ofDocument(doc);
  });
  const since = page.next_cursor === null ? 0 : told.at(-1)?.firstSeen ?? 0;
  const added = held.filter((p) => (p.firstSeen ?? 0) > since && !told.some(({ id }) => id === p.id));
  const flood = added.length > PAGE;
  return { rows: flood ? told : [...added, ...told].sort(newestFirst), problem: null, first, older: page.next_cursor, renew: flood ? () => setRound(round + 1) : null };
}

/** none is what is said once the aggregator has answered that there are none. */
export function List({ title, none, listing: { rows, problem, first, older, renew } }: { title: string; none: string; listing: Listing }) {
  return (
    <Card title={title} aside={renew && <button type="button" class="quiet" onClick={renew}>Show newer payments</button>}>
      {problem !== null && <p class="empty">{link.value !== 'none' && `${problem} `}Only payments that this tab has seen can be listed.</p>}
      {rows === null ? <Loading /> : rows.length > 0 ? <Table rows={rows} /> : problem === null && <p class="empty">{first ? none : 'There are no earlier payments.'}</p>}
      {rows !== null && (!first || older !== null) && (
        <p class="pages">
          {!first && <a href={withPaging(location.hash, {})}>Newest payments</a>}
          {older !== null ? <a href={withPaging(location.hash, { cursor: older })}>Older payments</a> : rows.length > 0 && <span class="count">The aggregator keeps nothing older.</span>}
        </p>
      )}
    </Card>
  );
}
