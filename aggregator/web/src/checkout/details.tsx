// The technical facts of a request, which most customers do not need.
import type { JSX } from 'preact';
import { capital, dateAndTime } from '../format.ts';
import { paidFor } from '../pay/once.ts';
import { type PaymentRequest, requestURI } from '../request/request.ts';
import { Fact, Facts, Hash, Money, StageBadge } from '../shell/parts.tsx';
import { assetOf } from '../state/store.ts';
import { memoOf } from './memo.ts';
import { lastTransfer } from './own.ts';
import { KINDS } from './receipt.tsx';
import type { Known } from './status.ts';

export function Details({ request, link, known }: { request: PaymentRequest; link: string; known: Known }): JSX.Element {
  const entries = known.status?.entries ?? [];
  const unlisted = (id: string | null): id is string => id !== null && !entries.some((e) => e.id === id);
  const [payment, transfer] = [paidFor(request), lastTransfer(request)];
  return (
    <details class="details">
      <summary>Details</summary>
      <Facts>
        {known.problem !== null && <Fact name="Problem">{capital(known.problem)}</Fact>}
        {entries.map((e) => (
          <Fact key={`${e.id} ${e.amount}`} name={KINDS[e.kind]}>
            <Money units={BigInt(e.amount)} asset={request.asset} /> <StageBadge stage={e.stage} />{' '}
            {e.kind === 'transfer' ? <Hash value={e.id} label="transaction" /> : <a href={`#/payment/${e.id}`}>Show</a>}
          </Fact>
        ))}
        {unlisted(payment) && <Fact name="Your payment"><a href={`#/payment/${payment}`}>Show</a></Fact>}
        {unlisted(transfer) && <Fact name="Your transfer"><Hash value={transfer} label="transaction" /></Fact>}
        <Fact name="Payee"><Hash value={request.payee} label="payee" full /></Fact>
        <Fact name={assetOf(request.asset).symbol}><Hash value={request.asset} label="token" full /></Fact>
        {request.note !== '' && <Fact name="Memo in hex"><Hash value={memoOf(request.note)} label="memo in hex" full /></Fact>}
        {request.expires > 0n && <Fact name="Valid until">{dateAndTime(Number(request.expires) * 1000)}</Fact>}
        <Fact name="Link"><Hash value={link} label="this page’s link" /></Fact>
        <Fact name="URI"><Hash value={requestURI(request)} label="payment request" /></Fact>
      </Facts>
    </details>
  );
}
