// The ways to pay a request. One is shown at a time, so that the page has one primary action.
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { mayHoldKey } from '../pay/accounts.ts';
import { sending } from '../pay/send.ts';
import { unableWallets, wallets } from '../pay/wallet.ts';
import { QRPicture } from '../request/picture.tsx';
import type { PaymentRequest } from '../request/request.ts';
import { Hash, Notice } from '../shell/parts.tsx';
import { PayHere } from './here.tsx';
import { ByTransfer } from './transfer.tsx';

const NAMES = { here: 'Pay here', transfer: 'Transfer', scan: 'QR code' };
type Method = keyof typeof NAMES;

export function Methods({ request, due, link }: { request: PaymentRequest; due: bigint; link: string }): JSX.Element {
  const noted = request.note !== '';
  const canSign = mayHoldKey.value || wallets.value.length > 0;
  const offered = (['here', 'transfer', 'scan'] as const).filter((m) => (m === 'here' ? canSign || !noted : m === 'scan' || noted));
  // A wallet that cannot sign payments switches to the transfer, until the customer chooses again.
  const unable = [...unableWallets.value.values()].at(-1);
  const choice = useSignal<{ method: Method; unable: string | undefined } | null>(null);
  const choose = (method: Method): void => { choice.value = { method, unable }; };
  const chosen = choice.value?.unable === unable ? choice.value?.method : undefined;
  const method = chosen ?? (unable !== undefined && noted ? 'transfer' : offered[0]);
  return (
    <>
      <fieldset class="methods" disabled={sending.value.state === 'busy'}>
        <legend class="unseen">How to pay</legend>
        {offered.map((m) => <label key={m}><input type="radio" name="method" checked={m === method} onChange={() => choose(m)} />{NAMES[m]}</label>)}
      </fieldset>
      {method === 'here' && <PayHere request={request} due={due} onTransfer={noted ? () => choose('transfer') : null} />}
      {method === 'transfer' && unable !== undefined && <Notice tone="open" title="Nothing was paid."><p>{unable}</p></Notice>}
      {method === 'transfer' && <ByTransfer request={request} due={due} />}
      {method === 'scan' && (
        <section class="scan" aria-label="Pay on another device">
          <QRPicture text={link} />
          <p class="hint">Scan this with your phone or your Allegro wallet, or copy the link. <Hash value={link} label="link" /></p>
        </section>
      )}
      {!noted && <p class="hint">This request has no note, so only the browser that pays it will show it as paid.</p>}
    </>
  );
}
