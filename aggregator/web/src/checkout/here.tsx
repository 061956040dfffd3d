// Paying a request through the network, from an account that can sign in this browser.
import { signal, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import '../style/pay.css';
import { addWalletAccount, atRisk, makeTabAccount, mayHoldKey, type Payer, payers } from '../pay/accounts.ts';
import { Faucet } from '../pay/faucet.tsx';
import { FeeLine, useFee } from '../pay/fee.tsx';
import { canSpend, keyOf, MoreAccounts, PayerChoice } from '../pay/from.tsx';
import { paidFor } from '../pay/once.ts';
import { Result } from '../pay/result.tsx';
import { send, sending } from '../pay/send.ts';
import { wallets } from '../pay/wallet.ts';
import type { PaymentRequest } from '../request/request.ts';
import { Money } from '../shell/parts.tsx';
import { watch } from '../state/balances.ts';
import { link, minimumOf, moneyOf, nameOf } from '../state/store.ts';

/** The chosen account, by keyOf. It outlives the form, which is hidden while a payment is on its way. */
const from = signal('');

interface Props {
  request: PaymentRequest;
  due: bigint;
  /** Switches to the ordinary transfer; null if the request cannot be paid by one. */
  onTransfer: (() => void) | null;
}

export function PayHere(props: Props): JSX.Element {
  const all = payers.value.filter((p) => p.address.toLowerCase() !== props.request.payee.toLowerCase());
  const payer = all.find((p) => keyOf(p) === from.value) ?? all[0];
  return (
    <section class="form" aria-label="Pay here">
      {payer && <PayerChoice among={all} payer={payer} onChoose={(key) => { from.value = key; }} />}
      {payer ? <PayFrom {...props} payer={payer} /> : <FirstAccount />}
      {/* The state of the request reports a payment that was sent. */}
      {sending.value.state !== 'sent' && <Result />}
      <details open={atRisk.value}><summary>Other accounts</summary><MoreAccounts onAdded={(key) => { from.value = key; }} /></details>
    </section>
  );
}

function FirstAccount(): JSX.Element {
  const problem = useSignal<string | null>(null);
  const attempt = (work: Promise<unknown>): void => {
    problem.value = null;
    work.catch((cause: unknown) => { problem.value = cause instanceof Error ? cause.message : String(cause); });
  };
  if (payers.value.length > 0) return <p class="hint">The account in this browser is the payee.</p>;
  if (wallets.value.length === 0 && !mayHoldKey.value) return <p class="hint">No wallet was found in this browser. Use the QR code to pay on another device.</p>;
  return (
    <>
      <p class="hint">{wallets.value.length > 0 ? 'The payment arrives at once. You confirm it in your wallet.' : 'This is a test network. Try the payment with test money.'}</p>
      {wallets.value.map((w, i) => <button key={w.id} type="button" class={i === 0 ? 'primary' : 'quiet'} onClick={() => attempt(addWalletAccount(w))}>Connect {w.name}</button>)}
      {wallets.value.length === 0 && <button type="button" class="primary" onClick={() => attempt(makeTabAccount())}>Create a test account</button>}
      {problem.value && <p class="bad-text" role="alert">{problem.value}</p>}
    </>
  );
}

function PayFrom({ request, due, onTransfer, payer }: Props & { payer: Payer }): JSX.Element {
  const { payee, asset, note } = request;
  useEffect(() => watch(payer.address), [payer.address]);
  const minimum = minimumOf(asset);
  const amount = due < minimum ? minimum : due;
  const before = paidFor(request);
  const most = canSpend(payer.address, asset);
  const fee = useFee(asset);
  const missing = most === null ? 0n : amount + fee.least - most;
  const whyNot = link.value !== 'live' ? 'You can pay when this page is connected again.'
    : missing > 0n ? `This account is ${moneyOf(missing, asset)} short${fee.least > 0n ? ', fee included' : ''}.` : fee.problem;
  const ready = most !== null && whyNot === null && sending.value.state !== 'busy';
  const pay = (): void => {
    if (ready) void send({ payer, to: payee, asset, amount, note, maxFee: fee.maxFee, via: 'aggregator', request, before });
  };
  return (
    <>
      <div class="can-spend">
        <p>{most !== null && <>{nameOf(payer.address)} can spend <Money units={most} asset={asset} /></>}</p>
        {mayHoldKey.value && payer.kind !== 'demo' && most !== null && most < amount + fee.most && <Faucet to={payer.address} asset={asset} />}
      </div>
      {amount > due && <p class="hint">The smallest payment here is <Money units={minimum} asset={asset} />.{onTransfer && ' A transfer can pay the exact rest.'}</p>}
      <FeeLine fee={fee} asset={asset} />
      <button type="button" class="primary" disabled={!ready} onClick={pay} aria-describedby="why-not">
        <span key={String(amount)}>Pay <span translate={false}>{moneyOf(amount, asset)}</span></span>
      </button>
      <p id="why-not" class="hint why-not">{whyNot}</p>
      {missing > 0n && payer.kind === 'wallet' && onTransfer && <button type="button" class="quiet" onClick={onTransfer}>Use a transfer instead</button>}
    </>
  );
}
