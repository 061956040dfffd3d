// What became of the payment that was ordered last.
import { useEffect, useRef } from 'preact/hooks';
import { duration, list } from '../format.ts';
import { certified, chainOf, failed, onChain, overdue, sinceBegun, type PaymentView } from '../payments/view.ts';
import { lookOf } from '../payments/stage.ts';
import { contested, waitsUntil } from '../payments/contested.ts';
import { PaymentLine } from '../payments/line.tsx';
import { ContestedWarning } from '../payments/warning.tsx';
import { LOST_ONLY_IF, OVERDUE, whose } from '../payments/worth.ts';
import { Card, Hash, Money, Name, Notice } from '../shell/parts.tsx';
import { inVault, nameOf, payments } from '../state/store.ts';
import { networkTime } from '../state/time.ts';
import { Lens, waitingText } from '../timeline/lens.tsx';
import { TransferOffer, Transferred } from './offer.tsx';
import { repeats } from './once.ts';
import { forgetLast, sending, type Ordered, type Sending } from './send.ts';
import { refusalText } from './words.ts';

export function Result() {
  const s = sending.value;
  const top = useRef<HTMLDivElement>(null);
  const shown = useRef(s.state);
  // On a phone the answer is below the form. A visitor who only comes back to this screen keeps their place.
  useEffect(() => {
    if (shown.current === 'busy' && s.state !== 'busy') top.current?.scrollIntoView({ block: 'nearest' });
    shown.current = s.state;
  }, [s.state]);
  if (s.state === 'idle') return null;
  const p = s.state === 'sent' && payments.value.get(s.id);
  return (
    <div ref={top}>
      <p class="unseen" role="status">{p && lookOfSent(p).spoken}</p>
      <Outcome s={s} />
    </div>
  );
}

const lookOfSent = (p: PaymentView) => (failed(p) ? { title: 'Not paid', spoken: 'The payment failed.' }
  : overdue(p) ? { title: 'Overdue', spoken: OVERDUE }
  : certified(p) ? { title: 'Paid', spoken: 'The payment succeeded.' } : { title: 'Sent', spoken: 'The payment is sent.' });

function Outcome({ s }: { s: Exclude<Sending, { state: 'idle' }> }) {
  if (s.state === 'busy') return <Notice title={s.doing} />;
  if (s.state === 'failed') return <Failed failure={s} />;
  if (s.state === 'transferred') return HAS_AGGREGATOR ? <Transferred hash={s.hash} /> : null;
  const p = payments.value.get(s.id);
  return p ? <Known p={p} sent={s} /> : <Unknown sent={s} />;
}

function Failed({ failure: { order, problem, code, hint, behind } }: { failure: Extract<Sending, { state: 'failed' }> }) {
  const first = behind === null ? undefined : payments.value.get(behind);
  const twice = code === 'EQUIVOCATION' || waitsUntil(order.from, order.asset, payments.value.values(), networkTime()) !== null;
  return (
    <>
      <Notice tone="bad" title="Nothing was paid.">
        {first ? (
          <>
            <p>{behindText(order, first)}</p>
            <PaymentLine p={first} />
          </>
        ) : !twice && <p>{problem}</p>}
        {code === 'INSUFFICIENT_FUNDS' && Boolean(order.maxFee) && <p>The account must cover the amount plus the fee.</p>}
        {HAS_AGGREGATOR && code === 'WALLET_UNABLE' && <TransferOffer order={order} />}
        {hint && <p class={code === 'WALLET_UNABLE' ? 'hint' : undefined}>{hint}</p>}
      </Notice>
      {twice && <ContestedWarning account={order.from} asset={order.asset} />}
    </>
  );
}

/** What a payer does next whose order was not paid because another payment of the account had yet to get its quorum. */
function behindText(order: Ordered, first: PaymentView): string {
  if (repeats(order, first)) {
    return certified(first) ? 'You already made this payment, and it went through. Send it again only if you mean to pay twice.'
      : 'You already made this payment, and it is waiting for votes. It is still on its way: do not pay again.';
  }
  return certified(first) ? 'An earlier payment had to go first. It is certified now, so you can try again.'
    : 'An earlier payment is still waiting for votes. Try again once it is certified.';
}

type Sent = Extract<Sending, { state: 'sent' }>;

function Known({ p, sent }: { p: PaymentView; sent: Sent }) {
  const done = certified(p);
  useEffect(() => { if (done || failed(p)) forgetLast(p.id); }, [done, p.stage]);
  const lost = contested(p, payments.value.values());
  const refusals = done ? [] : p.waiting.filter((w) => w.code !== null);
  const good = done && !overdue(p);
  const took = good ? sinceBegun(p, p.certifiedAt) : null;
  return (
    <Card title={lookOfSent(p).title}>
      <div data-testid="sent-stage"><PaymentLine p={p} /></div>
      {took && <p class="verdict">{`${nameOf(p.to)} had the money ${duration(took.ms)} after ${took.from === 'the signature' ? `${nameOf(p.from)} paid` : 'the payment was first seen'}.`}</p>}
      {overdue(p) && <p>{OVERDUE}</p>}
      {good && inVault.value && <p>{whose(p)}</p>}
      {good && inVault.value && !onChain(p) && <p class="hint">{LOST_ONLY_IF}</p>}
      {failed(p) && <p>{lookOf(p.stage).meaning}</p>}
      {lost && <ContestedWarning account={p.from} asset={p.asset} />}
      {!done && !failed(p) && !lost && <p class="hint">{waitingText(p)}. It is still on its way: do not pay again.</p>}
      <Lens chain={chainOf(p.id, payments.value)} />
      {refusals.length > 0 && (
        <Notice tone="bad" title={`Refused by ${list(refusals.map((r) => r.name))}.`}>
          <ul>{refusals.map((r) => <li key={r.name}><code>{r.code}</code> {refusalText(r.code, r.problem)}</li>)}</ul>
        </Notice>
      )}
      {sent.explain && <p class="hint">{sent.explain}</p>}
    </Card>
  );
}

/** Nobody has told this page of the payment yet. */
function Unknown({ sent: { order, id, unheard } }: { sent: Sent }) {
  return (
    <Notice tone="open" title="The money may be on its way.">
      <p><Money units={order.amount} asset={order.asset} /> to <Name address={order.to} />, payment <Hash value={id} label="tx id" /></p>
      <p>{unheard} This page is checking what happened to it: do not pay again.</p>
    </Notice>
  );
}
