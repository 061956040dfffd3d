// The page of a payment request, for the customer who is asked to pay it.
import { useComputed, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import '../style/checkout.css';
import { capital } from '../format.ts';
import { paidFor } from '../pay/once.ts';
import { forgetLast, restoreLast, sending } from '../pay/send.ts';
import { foreign } from '../request/refusal.ts';
import { type PaymentRequest, parseRequest } from '../request/request.ts';
import { type Shop, shopOf } from '../request/shop.ts';
import { Notice, Title } from '../shell/parts.tsx';
import { now } from '../shell/ticker.ts';
import { minimumOf, moneyOf, network } from '../state/store.ts';
import { Details } from './details.tsx';
import { Methods } from './methods.tsx';
import { lastTransfer, useOwnMoney } from './own.ts';
import { phaseOf } from './phase.ts';
import { Receipt } from './receipt.tsx';
import { StatusFollower } from './status.ts';
import { Summary } from './summary.tsx';

/** Linked is the content of a link that has passed all checks. */
interface Linked {
  link: string;
  request: PaymentRequest;
  shop: Shop;
  since: number;
}

/** readLink checks this page's link, or returns its fault. */
function readLink(uri: string, since: number): Linked | string {
  const link = `${location.origin}${location.pathname}${location.search}#/request/${since}/${uri}`;
  try {
    const request = parseRequest(link);
    return { link, request, shop: shopOf(location.search, request), since };
  } catch (cause) {
    return capital(cause instanceof Error ? cause.message : String(cause));
  }
}

export function Checkout({ request: uri, since }: { request: string; since: number }): JSX.Element {
  const linked = useMemo(() => readLink(uri, since), [uri, since]);
  if (typeof linked === 'string') return <Unpayable title="This link is incomplete or damaged." why={linked} />;
  const why = foreign(linked.request, { network: network.value?.digest ?? '', assets: network.value?.asset.map((a) => a.address) ?? [] });
  return why === null ? <Payable {...linked} /> : <Unpayable title="This request cannot be paid on this page." why={why} />;
}

function Unpayable({ title, why }: { title: string; why: string }): JSX.Element {
  return (
    <div class="checkout unpayable" data-state="unpayable">
      <Title>Payment request</Title>
      <Notice tone="bad" title={title}><p>Ask the sender for a new link.</p></Notice>
      <details><summary>Details</summary><p class="hint">{why}</p></details>
    </div>
  );
}

function Payable({ link, request, shop, since }: Linked): JSX.Element {
  const follower = useMemo(() => new StatusFollower(request, since), [request, since]);
  useEffect(() => follower.follow(), [follower]);
  useEffect(restoreLast, []);
  const known = follower.known.value;
  const entries = known.status?.entries ?? [];
  useEffect(() => { for (const e of entries) if (e.outcome !== 'pending') forgetLast(e.id); }, [entries]);
  const seconds = useComputed(() => (request.expires === 0n ? null : Math.max(0, Math.ceil(Number(request.expires) - now.value / 1000)))).value;
  const own = useOwnMoney(request, known.status);
  const phase = phaseOf({ ...known, own, amount: request.amount, minimum: minimumOf(request.asset), expired: seconds === 0, money: (units) => moneyOf(units, request.asset) });

  // A stranger's payment must not block the page, so the customer can insist. That holds until more money is sent.
  const busy = sending.value.state === 'busy';
  const sent = [paidFor(request), lastTransfer(request), ...entries.filter((e) => e.outcome === 'pending').map((e) => e.id)].join();
  const insistedAt = useSignal<string | null>(null);
  const payable = phase.asks === 'yes' || (phase.asks === 'reluctantly' && insistedAt.value === sent);
  useEffect(() => {
    if (payable) return;
    // The button that the customer pressed has gone, and the reason stands at the top.
    if (document.activeElement === document.body) document.querySelector<HTMLElement>('main h1')?.focus();
    scrollTo(0, 0);
  }, [payable]);

  const settled = known.status?.open === '0' ? known.status : null;
  return (
    <div class="checkout" data-state={phase.state}>
      <Summary request={request} shop={shop} phase={phase} status={known.status} seconds={settled ? null : seconds} />
      <div class={phase.state === 'checking' ? 'card panel loading' : 'card panel'}>
        <div class="state" role="status">{phase.notice && <Notice key={phase.notice.text} tone={phase.notice.tone} title={phase.notice.title} silent><p>{phase.notice.text}</p></Notice>}</div>
        {payable && <Methods request={request} due={phase.units} link={link} />}
        {!payable && phase.asks === 'reluctantly' && !busy && (
          <button type="button" class="quiet insist" onClick={() => { insistedAt.value = sent; }}>{own === null ? 'I have not paid yet' : 'Pay again anyway'}</button>
        )}
        {settled && <Receipt request={request} shop={shop} status={settled} />}
        {phase.asks === 'no' && phase.state !== 'checking' && shop.returnURL && <a class="primary" href={shop.returnURL.href} rel="noreferrer">Return to {shop.returnURL.host}</a>}
        {settled && <button type="button" class={shop.returnURL ? 'quiet' : 'primary'} onClick={() => print()}>Print receipt</button>}
      </div>
      <Details request={request} link={link} known={known} />
    </div>
  );
}
