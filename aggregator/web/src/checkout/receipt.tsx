// The receipt of a request that was paid in full.
import type { JSX } from 'preact';
import type { InvoiceEntry, InvoiceStatus } from '../api/documents.ts';
import { dateAndTime, short } from '../format.ts';
import type { PaymentRequest } from '../request/request.ts';
import type { Shop } from '../request/shop.ts';
import { Fact, Facts, Money } from '../shell/parts.tsx';
import { assetOf, network } from '../state/store.ts';

export const KINDS: Record<InvoiceEntry['kind'], string> = { payment: 'Payment', transfer: 'Transfer', refund: 'Refund' };

export function Receipt({ request, shop, status }: { request: PaymentRequest; shop: Shop; status: InvoiceStatus }): JSX.Element {
  const { asset } = request;
  const counted = status.entries.filter((e) => e.outcome === 'counted');
  const fees = counted.filter((e) => e.kind === 'payment').reduce((sum, e) => sum + BigInt(e.fee), 0n);
  return (
    <section class="receipt" aria-label="Receipt">
      <h2>Receipt</h2>
      <Facts>
        <Fact name="To">{shop.name !== '' && <bdi translate={false}>{shop.name}</bdi>}<code class="on-screen">{short(request.payee)}</code><code class="printed">{request.payee}</code></Fact>
        {request.note !== '' && <Fact name="For"><bdi translate={false}>{request.note}</bdi></Fact>}
        <Fact name="Total"><Money units={request.amount} asset={asset} /> <span translate={false}>in {assetOf(asset).symbol}</span></Fact>
        {counted.map((e) => (
          <Fact key={`${e.id} ${e.amount}`} name={KINDS[e.kind]}>
            {e.kind === 'refund' && '−'}<Money units={BigInt(e.amount)} asset={asset} />
            <small>{dateAndTime(Number(e.unix_micros) / 1000)}</small>
            <code class="printed">{e.id}</code>
          </Fact>
        ))}
        {fees > 0n && <Fact name="Network fee"><Money units={fees} asset={asset} /></Fact>}
      </Facts>
      <p class="hint printed">Network {network.value?.name}, as reported by {location.host}. {shop.name !== '' && 'The payee chose its name, which is not verified.'}</p>
    </section>
  );
}
