// The page of a payment request, for the customer who is asked to pay it.
import { useComputed } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import '../style/checkout.css';
import { capital } from '../format.ts';
import { mayHoldKey } from '../pay/accounts.ts';
import { readAsked } from '../pay/asked.tsx';
import { forgetLast } from '../pay/send.ts';
import { wallets } from '../pay/wallet.ts';
import { PaymentLine } from '../payments/line.tsx';
import { certified, failed, overdue } from '../payments/view.ts';
import { requestLink } from '../request/link.ts';
import { QRPicture } from '../request/picture.tsx';
import { foreign, untilText } from '../request/refusal.ts';
import { requestURI, type PaymentRequest } from '../request/request.ts';
import { Card, Fact, Facts, Hash, Money, Name, Notice, Title } from '../shell/parts.tsx';
import { now } from '../shell/ticker.ts';
import { assetOf, moneyOf, names, network } from '../state/store.ts';
import { PayHere } from './here.tsx';
import { Progress } from './progress.ts';
import { tally, timeLeft, type Tally } from './tally.ts';
import { ByTransfer } from './transfer.tsx';

export function Checkout({ request: text, since }: { request: string; since: number }) {
  const reading = useMemo(() => readAsked(text, ''), [text]);
  const file = network.value;
  if (!reading?.request || !file) return <Unpayable title="This link is incomplete or damaged." why={reading?.problem ?? ''} />;
  const why = foreign(reading.request, { network: file.digest, assets: file.asset.map((a) => a.address) });
  return why === null ? <Payable request={reading.request} since={since} /> : <Unpayable title="This request cannot be paid on this page." why={why} />;
}

function Unpayable({ title, why }: { title: string; why: string }) {
  return <><Title>Payment request</Title><Notice tone="bad" title={title}><p>Ask the sender for a new link.</p><p class="hint">{why}</p></Notice></>;
}

function Payable({ request, since }: { request: PaymentRequest; since: number }) {
  const progress = useMemo(() => new Progress(request, since), [request, since]);
  useEffect(() => progress.follow(), [progress]);
  const payments = progress.payments.value;
  useEffect(() => { for (const p of payments.filter(certified)) forgetLast(p.id); }, [payments]);
  const seconds = useComputed(() => (request.expires === 0n ? null : Math.max(0, Math.ceil(Number(request.expires) - now.value / 1000)))).value;
  const sum = tally(request.amount, payments, progress.transfers.value);
  const transferred = BigInt(progress.transfers.value?.finalized ?? 0);
  const { state, tone, title, text } = wordsOf(request, sum, progress, seconds === 0);
  const payable = ['open', 'part_paid', 'unknown'].includes(state) && seconds !== 0;
  useEffect(() => {
    if (payable) return;
    // The button that the customer pressed has gone, and the reason stands at the top.
    if (document.activeElement === document.body) document.querySelector<HTMLElement>('main h1')?.focus();
    scrollTo(0, 0);
  }, [payable]);
  const canSign = mayHoldKey.value || wallets.value.length > 0;
  const link = requestLink(location.href, request, since);
  return (
    <div class="checkout">
      <Card label="Request">
        <Title><span class="label">Payment request</span> <Money units={request.amount} asset={request.asset} /></Title>
        <div class={state === 'checking' ? 'state loading' : 'state'} data-state={state}><Notice tone={tone} title={title}><p key={text}>{text}</p></Notice></div>
        <Facts>
          {request.note !== '' && <Fact name="For"><bdi translate={false}>{request.note}</bdi></Fact>}
          <Fact name="To">{names.value.has(request.payee.toLowerCase()) && <Name address={request.payee} />} <Hash value={request.payee} label="payee" /></Fact>
          <Fact name="In"><span translate={false}>{assetOf(request.asset).symbol}</span></Fact>
          {seconds !== null && seconds > 0 && sum.open > 0n && <Fact name="Time left"><span role="timer" translate={false}>{timeLeft(seconds)}</span></Fact>}
        </Facts>
        {state === 'unknown' && <p class="hint">{capital(progress.problem.value ?? '')}</p>}
        {request.note === '' && <p class="hint">This request has no note, so only the browser that pays it will show it as paid.</p>}
      </Card>
      {payable && (
        <>
          {(canSign || request.note === '') && <PayHere request={request} open={sum.open} counted={payments.filter((p) => certified(p) && !overdue(p))} />}
          {request.note !== '' && <ByTransfer request={request} open={sum.open} link={link} />}
          <Card title="Pay on another device">
            <QRPicture text={link} />
            <Facts>
              <Fact name="Link"><Hash value={link} label="link" /></Fact>
              <Fact name="URI"><Hash value={requestURI(request)} label="payment request" /></Fact>
            </Facts>
          </Card>
        </>
      )}
      {state !== 'checking' && (payments.length > 0 || transferred > 0n) && (
        <Card title="Payments">
          {payments.map((p) => <PaymentLine key={p.id} p={p} />)}
          {transferred > 0n && <p class="lead"><Money units={transferred} asset={request.asset} /> by Tempo transfer</p>}
        </Card>
      )}
    </div>
  );
}

interface Words {
  state: Tally['state'] | 'checking' | 'unknown' | 'expired';
  tone: 'plain' | 'open' | 'good';
  title: string;
  text: string;
}

/** What the customer is told. Money that came late still counts, as it does in the payee's books. */
function wordsOf(request: PaymentRequest, { state, paid, open }: Tally, progress: Progress, expired: boolean): Words {
  const money = (units: bigint) => moneyOf(units, request.asset);
  if (state === 'paid') {
    const text = paid > request.amount ? `That is ${money(paid - request.amount)} too much. Ask the payee for a refund.` : 'You can close this page.';
    return { state, tone: 'good', title: 'Paid', text: `${money(paid)} has arrived. ${text}` };
  }
  if (state === 'confirming') return { state, tone: 'open', title: 'Almost there', text: 'The transfer is in a block, which is not final yet. Do not pay again.' };
  if (progress.problem.value !== null) return { state: 'unknown', tone: 'open', title: 'Cannot check right now', text: `${expired ? 'This request has expired. ' : ''}If you have paid, do not pay again. This page keeps trying.` };
  if (!progress.complete.value) return { state: 'checking', tone: 'plain', title: 'Checking …', text: 'Has this request been paid?' };
  const part = `${money(request.amount - open)} has arrived.`;
  if (expired) {
    return { state: 'expired', tone: 'open', title: 'Expired', text: `It was valid until ${untilText(request)}. ${state === 'open' ? 'Ask the payee for a new one.' : `${part} Ask the payee about the rest.`}` };
  }
  if (state === 'part_paid') return { state, tone: 'open', title: 'Partly paid', text: `${part} ${money(open)} is still due.` };
  if (progress.payments.value.some((p) => failed(p) || overdue(p))) return { state, tone: 'open', title: 'Not paid', text: 'A payment was made, but it did not go through.' };
  return { state, tone: 'plain', title: 'Waiting for payment', text: 'This page updates automatically.' };
}
