// Paying a request through the network, from an account that can sign in this browser.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import '../style/pay.css';
import { mayHoldKey, payers } from '../pay/accounts.ts';
import { PaidBefore } from '../pay/asked.tsx';
import { Faucet } from '../pay/faucet.tsx';
import { FeeLine, useFee } from '../pay/fee.tsx';
import { canSpend, keyOf, MoreAccounts, PayerChoice } from '../pay/from.tsx';
import { cameToNothing, paidFor } from '../pay/once.ts';
import { Result } from '../pay/result.tsx';
import { restoreLast, send, sending } from '../pay/send.ts';
import { usePayment } from '../payments/known.ts';
import { certified, type PaymentView } from '../payments/view.ts';
import type { PaymentRequest } from '../request/request.ts';
import { Card, Money } from '../shell/parts.tsx';
import { watch } from '../state/balances.ts';
import { finalHeight, link, moneyOf, nameOf, payments } from '../state/store.ts';

/** open is what is left to pay after the counted payments and all transfers. */
export function PayHere({ request, open, counted }: { request: PaymentRequest; open: bigint; counted: readonly PaymentView[] }) {
  const { payee, asset, note } = request;
  const from = useSignal('');
  const all = payers.value.filter((p) => p.address.toLowerCase() !== payee.toLowerCase());
  const payer = all.find((p) => keyOf(p) === from.value) ?? all[0];
  const address = payer?.address;
  useEffect(restoreLast, []);
  useEffect(() => (address ? watch(address) : undefined), [address]);

  const last = sending.value;
  const busy = last.state === 'busy';
  const sent = last.state === 'sent' ? payments.value.get(last.id) : undefined;
  const before = paidFor(request);
  const mine = usePayment(before).payment;
  const undecided = before !== null && !counted.some((p) => p.id === before) && !(mine && cameToNothing(mine, finalHeight.value));
  const most = address ? canSpend(address, asset) : null;
  const fee = useFee(asset);
  const missing = most === null ? 0n : open + fee.least - most;
  const whyNot = link.value !== 'live' ? 'You can pay when this page is connected again.'
    : missing > 0n ? `This account is ${moneyOf(missing, asset)} short${fee.least > 0n ? ', fee included' : ''}.` : fee.problem;
  const ready = payer !== undefined && most !== null && whyNot === null && !busy;
  const pay = () => {
    if (ready) void send({ payer, to: payee, asset, amount: open, note, maxFee: fee.maxFee, via: 'aggregator', request, before });
  };
  return (
    <Card title="Pay here" aside={<span class="count">arrives at once</span>}>
      <div class="form">
        {undecided && !busy && <PaidBefore id={before} payment={mine} elsewhere={false} ready={ready} onAgain={pay} />}
        {payer && (
          <>
            <PayerChoice among={all} payer={payer} onChoose={(key) => { from.value = key; }} />
            <div class="can-spend">
              <p>{most !== null && <>{nameOf(payer.address)} can spend <Money units={most} asset={asset} /></>}</p>
              {mayHoldKey.value && payer.kind !== 'demo' && most !== null && most < open + fee.most && <Faucet to={payer.address} asset={asset} />}
            </div>
            <FeeLine fee={fee} asset={asset} />
            <button type="button" class="primary" disabled={!ready || undecided} onClick={pay} aria-describedby="why-not">
              <span key={String(open)}>Pay <span translate={false}>{moneyOf(open, asset)}</span></span>
            </button>
            <p id="why-not" class="hint why-not">{whyNot}</p>
          </>
        )}
        {!payer && payers.value.length > 0 && <p class="hint">The account in this browser is the payee.</p>}
        {/* Only the request's own state says "Paid": what went through here may have been test money. */}
        {!(sent && certified(sent)) && <Result />}
        <MoreAccounts onAdded={(key) => { from.value = key; }} />
      </div>
    </Card>
  );
}
