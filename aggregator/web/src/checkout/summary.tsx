// The head of the checkout: who asks for how much, and for what.
import type { JSX } from 'preact';
import type { InvoiceStatus } from '../api/documents.ts';
import { short } from '../format.ts';
import type { PaymentRequest } from '../request/request.ts';
import type { Shop } from '../request/shop.ts';
import { Fact, Facts, Money, Name, Title } from '../shell/parts.tsx';
import { assetOf } from '../state/store.ts';
import { type Phase, timeLeft } from './phase.ts';

interface Props {
  request: PaymentRequest;
  shop: Shop;
  phase: Phase;
  status: InvoiceStatus | null;
  /** Seconds until the request expires; null hides the countdown. */
  seconds: number | null;
}

export function Summary({ request, shop, phase, status, seconds }: Props): JSX.Element {
  const { asset } = request;
  const parts = ([['Paid', status?.paid], ['Refunded', status?.refunded], ['On its way', status?.pending]] as const).filter(([, units]) => units !== undefined && units !== '0');
  return (
    <div class="summary">
      {shop.returnURL && <a class="back" href={shop.returnURL.href} rel="noreferrer"><span aria-hidden="true">←</span> Back to {shop.returnURL.host}</a>}
      <p class="payee">
        {shop.name === '' ? <span class="shop">Payment to <Name address={request.payee} /></span> : (
          <>
            <bdi class="shop" translate={false}>{shop.name}</bdi>
            <span class="hint">Unverified name of account <code>{short(request.payee)}</code></span>
          </>
        )}
      </p>
      <Title><span class="label">{phase.label}</span> <Money key={String(phase.units)} units={phase.units} asset={asset} /></Title>
      <Facts>
        {request.note !== '' && <Fact name="For"><bdi translate={false}>{request.note}</bdi></Fact>}
        <Fact name="Currency"><span translate={false}>{assetOf(asset).symbol}</span></Fact>
        {parts.length > 0 && phase.units < request.amount && status?.open !== '0' && (
          <>
            <Fact name="Total"><Money units={request.amount} asset={asset} /></Fact>
            {parts.map(([name, units]) => <Fact key={name} name={name}><Money units={BigInt(units ?? 0)} asset={asset} /></Fact>)}
          </>
        )}
        {seconds !== null && seconds > 0 && <Fact name="Time left"><span role="timer" translate={false}>{timeLeft(seconds)}</span></Fact>}
      </Facts>
    </div>
  );
}
