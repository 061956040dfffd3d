// What the search field found.
import { useEffect } from 'preact/hooks';
import { useAnswer } from '../api/answer.ts';
import * as api from '../api/client.ts';
import type { Paging } from '../route.ts';
import { Card, Loading, Notice, Title } from '../shell/parts.tsx';
import { List, useListing } from './list.tsx';
import { readQuery } from './query.ts';

/** Whether the aggregator has a payment with a tx id. */
async function isPayment(hash: string): Promise<boolean> {
  try {
    return (await api.payment(hash)).tx_id === hash;
  } catch (problem) {
    if (problem instanceof api.APIError && problem.status === 404) return false;
    throw problem;
  }
}

export function Search({ text, paging }: { text: string; paging: Paging }) {
  const { screen, hits, hash, isHash } = readQuery(text);
  const byID = useAnswer(hash, async () => isHash && isPayment(hash));
  const listing = useListing({ hash }, paging);
  const { rows } = listing;
  const block = rows?.find((p) => p.evidence?.block_hash === hash)?.includedHeight;
  const target = screen ?? (byID.value ? `#/payment/${hash}` : block ? `#/block/${block}` : null);
  useEffect(() => { if (target !== null) location.replace(target); }, [target]);
  const problem = listing.problem ?? byID.problem;
  return (
    <>
      <Title>Search</Title>
      <p class="lead">Results for <q translate={false}>{text}</q></p>
      {target !== null || rows === null || (byID.value === null && problem === null) ? <Loading /> : (
        <>
          {hits.length > 0 && <Card title="Matches"><ul class="hits">{hits.map((hit) => <li key={hit.href}><a href={hit.href}>{hit.text}</a></li>)}</ul></Card>}
          {(rows.length > 0 || problem !== null) && <List title={isHash ? 'Payments with this hash' : 'Payments with this note'} none="" listing={{ ...listing, problem }} />}
          {hits.length === 0 && rows.length === 0 && problem === null && (
            <Notice title="Nothing was found.">
              <p>You can search for a whole hash or address, an account’s name, a block number or an invoice. Type an invoice exactly as it appears in the payment’s note, capitals included.</p>
            </Notice>
          )}
        </>
      )}
    </>
  );
}
