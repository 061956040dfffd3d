// Pay: from an account that can sign here, to anybody, what it may spend now.
import { useSignal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import '../style/pay.css';
import { addressFault } from '../checksum.ts';
import type { NetworkJSON } from '../api/documents.ts';
import { amountText, parseTokens, tokens } from '../format.ts';
import { useNoted, usePayment } from '../payments/known.ts';
import { Card, Fact, Facts, Hash, Money, Title } from '../shell/parts.tsx';
import { refresh, watch } from '../state/balances.ts';
import { leaveRequest, route } from '../route.ts';
import { accounts, finalHeight, link, moneyOf, nameOf, network, payments, tab, takeBack } from '../state/store.ts';
import { WhichAmount } from './amount.tsx';
import { Ask } from './ask.tsx';
import { Asked, CheckoutLink, PaidBefore, readAsked, RequestField } from './asked.tsx';
import { mayHoldKey, payers, type Payer } from './accounts.ts';
import { Faucet } from './faucet.tsx';
import { FeeLine, useFee } from './fee.tsx';
import { canSpend, keyOf, MoreAccounts, PayerChoice } from './from.tsx';
import { cameToNothing, paidElsewhere, paidFor } from './once.ts';
import { Result } from './result.tsx';
import { restoreLast, send, sending, type Order } from './send.ts';

export function Pay() {
  const file = network.value;
  return file ? <Paying file={file} /> : <><Title>Pay</Title><p class="empty">{link.value === 'lost' ? 'The aggregator is not responding.' : 'Waiting for the aggregator.'}</p></>;
}

function Paying({ file }: { file: NetworkJSON }) {
  const from = useSignal(''); // kind and address: a wallet may show an account of the demo
  const to = useSignal('');
  const amount = useSignal('10.00');
  const asset = useSignal('');
  const via = useSignal<Order['via']>('aggregator');
  const brought = 'request' in route.value ? route.value.request : '';
  const request = useSignal(brought); // text of a payment request
  useEffect(() => { if (brought !== '') request.value = brought; }, [brought]);
  useEffect(restoreLast, []);
  useEffect(() => { if (HAS_AGGREGATOR) void import('./signing.ts').catch(() => undefined); }, []); // ready when the visitor is

  const all = payers.value;
  const payer = all.find((p) => keyOf(p) === from.value) ?? all[0];
  const asked = readAsked(request.value, payer?.address ?? '');
  const fixed = asked?.request ?? null; // says whom to pay what
  const payee = fixed ? fixed.payee : to.value.trim();
  const wanted = (fixed?.asset ?? asset.value).toLowerCase();
  const token = file.asset.find((a) => wanted === '' || a.address.toLowerCase() === wanted);
  const alone = link.value !== 'live';
  const tabReady = tab.value?.state === 'ready';
  const sender: Order['via'] = payer?.kind !== 'wallet' && tabReady && (alone || via.value === 'tab') ? 'tab' : 'aggregator';
  const units = fixed?.amount ?? (token ? parseTokens(amount.value, Number(token.decimals)) : 'The network lists no token.');
  const before = fixed ? paidFor(fixed) : null;
  const mine = usePayment(before).payment;
  const noteHash = useNoteHash(fixed?.note ?? '');
  const noted = useNoted(payer?.address, noteHash);
  const elsewhere = fixed && payer && noteHash ? paidElsewhere(fixed, noteHash, payer.address, noted ?? [], finalHeight.value) : null;
  const earlier = before !== null && !(mine && cameToNothing(mine, finalHeight.value)) ? { id: before, payment: mine, elsewhere: false }
    : elsewhere && { id: elsewhere.id, payment: elsewhere, elsewhere: true };
  const most = payer && token ? canSpend(payer.address, token.address) : null;
  const fee = useFee(token?.address ?? '');
  // A tab pays the surcharge unless it has read the payee's account.
  const readPayee = sender === 'tab' && fee.most > fee.least && addressFault(payee) === null;
  useEffect(() => (readPayee ? watch(payee) : undefined), [readPayee, payee]);
  // Only the aggregator's figure is fresh enough to refuse by: a tab asks the validators anew when it pays.
  const short = !alone && payer && token && most !== null && typeof units === 'bigint' && units + fee.least > most;
  const wrong = [
    payer ? null : 'You need an account to pay from.',
    asked?.problem ? 'The request above cannot be paid.' : faultOf(payee, payer),
    typeof units === 'string' ? units : null,
    short ? `${fee.least > 0n ? 'With the fee, that' : 'That'} is ${moneyOf(units + fee.least - most, token.address)} more than ${nameOf(payer.address)} can spend.` : null,
    alone && sender !== 'tab' ? aloneText() : null,
    fee.problem,
  ].find((t) => t !== null);
  const pay = () => {
    if (wrong || !payer || !token || typeof units === 'string' || (asked && readAsked(request.value, payer.address)?.problem)) return;
    void send({ payer, to: payee, asset: token.address, amount: units, note: fixed?.note ?? '', maxFee: fee.maxFee, via: sender, request: fixed, before }).then(() => {
      if (sending.value.state === 'sent') {
        forget();
        to.value = ''; // a second click pays nobody
      }
      if (link.value === 'live') void refresh(payer.address);
    });
  };
  const forget = () => {
    request.value = '';
    leaveRequest();
  };
  const busy = sending.value.state === 'busy';
  const checking = noteHash === null || noted === null;
  const ready = wrong === undefined && !busy && !checking;
  const whyNot = busy ? 'A payment is on its way.' : wrong ?? (checking ? 'Checking whether this request was paid before …' : earlier && 'There is already a payment for this request: see above.');
  const price = !busy && typeof units === 'bigint' && token ? moneyOf(units, token.address) : '';
  return (
    <>
      <Title>Pay</Title>
      <p class="lead">The money arrives in milliseconds, as soon as the validators have signed its certificate. The chain catches up a block or two later.</p>
      <div class="columns">
        <Card label="Order">
          <form onSubmit={(event) => event.preventDefault()} class="form">
            {asked && <Asked reading={asked} onForget={forget} />}
            {HAS_AGGREGATOR && fixed && <CheckoutLink text={request.value} />}
            {earlier && !busy && <PaidBefore {...earlier} ready={ready} onAgain={pay} />}
            <label>To
              <input list="payees" value={payee} disabled={fixed !== null} onInput={(e) => { (/allegro:/i.test(e.currentTarget.value) ? request : to).value = e.currentTarget.value; }} placeholder="0x…" spellcheck={false} autocomplete="off" aria-describedby="to-name" />
            </label>
            {!fixed && <Payees chosen={to.value} without={payer?.address ?? ''} onChoose={(address) => { to.value = address; }} />}
            <label>Amount
              <span class="amount"><input value={fixed && token ? tokens(fixed.amount, Number(token.decimals)) : amount.value} disabled={fixed !== null} onInput={(e) => { amount.value = e.currentTarget.value; }} inputMode="decimal" autocomplete="off" />
                {file.asset.length > 1 ? (
                  <select aria-label="Token" value={token?.address ?? ''} disabled={fixed !== null} onChange={(e) => { asset.value = e.currentTarget.value; }}>
                    {file.asset.map((a) => <option key={a.address} value={a.address}>{a.symbol}</option>)}
                  </select>
                ) : <span class="unit">{token?.symbol}</span>}
              </span>
            </label>
            {!fixed && <WhichAmount amount={amount} />}
            {payer && token && (
              <div class="can-spend">
                <p>{most !== null && <>{nameOf(payer.address)} can spend <Money units={most} asset={token.address} /></>}</p>
                {most !== null && most > fee.most && !fixed && <button type="button" class="quiet" onClick={() => { amount.value = amountText(most - fee.most, Number(token.decimals)); }}>Max</button>}
                {HAS_AGGREGATOR && mayHoldKey.value && !alone && payer.kind !== 'demo' && <Faucet to={payer.address} asset={token.address} />}
              </div>
            )}
            <PayerChoice among={all} payer={payer} onChoose={(key) => { from.value = key; }} />
            <MoreAccounts onAdded={(key) => { from.value = key; }} />
            {HAS_AGGREGATOR && tabReady && payer?.kind !== 'wallet' && (
              <fieldset>
                <legend>Sent by</legend>
                <label class="switch"><input type="radio" name="via" checked={sender === 'aggregator'} disabled={alone} onChange={() => { via.value = 'aggregator'; }} /> the aggregator, for you</label>
                <label class="switch"><input type="radio" name="via" checked={sender === 'tab'} onChange={() => { via.value = 'tab'; }} /> this tab, as a peer</label>
              </fieldset>
            )}
            {token && <FeeLine fee={fee} asset={token.address} />}
            {/* No submit button: Enter, which a scanner types behind what it reads, pays nothing. */}
            <button type="button" class="primary" disabled={!ready || earlier !== null} onClick={pay} aria-describedby="why-not">
              {/* Made anew with each amount: a translator may have swapped the old text for one that no longer changes. */}
              <span key={`${busy} ${price}`}>{busy ? 'Paying …' : 'Pay'} <span translate={false}>{price}</span></span>
            </button>
            <p id="why-not" class="hint why-not">{whyNot}</p>
            {HAS_AGGREGATOR && payer && <ExitHint payer={payer.address} payee={payee} />}
            <hr />
            <RequestField text={request.value} onText={(text) => { if (text === '') forget(); else request.value = text; }} />
          </form>
        </Card>
        <div class="outcome">
          <Result />
          {payer && token && (!HAS_AGGREGATOR ? <OwnHoldings address={payer.address} asset={token.address} /> : <Holdings address={payer.address} asset={token.address} />)}
        </div>
      </div>
      {payer && <Ask payee={payer.address} />}
    </>
  );
}

/** The SHA-256 of a note, as payments have it; null while the part of the page that signs is on its way. It is empty without a note or without that part. */
function useNoteHash(note: string): string | null {
  const [known, setKnown] = useState({ note: '', hash: '' });
  useEffect(() => {
    if (note !== '') void (HAS_AGGREGATOR ? import('./signing.ts') : import('./terms.ts')).then((signing) => setKnown({ note, hash: signing.noteHash(note) }), () => setKnown({ note, hash: '' }));
  }, [note]);
  return note === '' ? '' : known.note === note ? known.hash : null;
}

/** What the exits in the scenes of a vault demo mean for an order. */
function ExitHint({ payer, payee }: { payer: string; payee: string }) {
  const told = takeBack.value;
  if (!told) return null;
  const exiting = told.new_account ? undefined : payments.value.get(told.tx_id ?? '')?.from;
  const waiting = told.new_account?.ready === false ? told.new_account.address.toLowerCase() : exiting;
  if (payer.toLowerCase() === waiting) return <p class="hint">{nameOf(payer)} requested an exit in the scene, and is getting a new account. The money will be there in a few blocks.</p>;
  if (![exiting, ...told.former_accounts].some((a) => a?.toLowerCase() === payee.toLowerCase())) return null;
  return <p class="hint">{nameOf(payee)} is taking this account out of the vault, and could not spend your money there.</p>;
}

/** Why nothing can be sent. */
function aloneText(): string {
  if (!HAS_AGGREGATOR) return tab.value && tab.value.state !== 'closed' ? 'This tab has not reached enough validators yet.' : 'This tab is not connected. Join under Network.';
  return `The aggregator is not responding. ${tab.value ? 'This tab cannot reach enough validators either.' : 'You can pay again when it is back.'}`;
}

function faultOf(to: string, payer: Payer | undefined): string | null {
  const address = to.trim();
  if (address === '') return 'Enter the address you want to pay.';
  return addressFault(address) ?? (address.toLowerCase() === payer?.address.toLowerCase() ? 'An account cannot pay itself.' : null);
}

/** Accounts with names, one click away. */
function Payees({ chosen, without, onChoose }: { chosen: string; without: string; onChoose: (address: string) => void }) {
  const known = payers.value.filter((p) => p.kind !== 'wallet' && p.address.toLowerCase() !== without.toLowerCase());
  return (
    <>
      <datalist id="payees">{known.map((p) => <option key={p.address} value={p.address}>{nameOf(p.address)}</option>)}</datalist>
      <div class="chips" id="to-name">
        {known.map((p) => (
          <button key={p.address} type="button" class="chip" aria-pressed={chosen.toLowerCase() === p.address.toLowerCase()} onClick={() => onChoose(p.address)}>{nameOf(p.address)}</button>
        ))}
      </div>
    </>
  );
}

/** What an account holds: never one number, since what is certified is not on the chain yet. */
function Holdings({ address, asset }: { address: string; asset: string }) {
  useEffect(() => watch(address), [address]);
  const balance = accounts.value.get(address.toLowerCase())?.balances.find((b) => b.asset.toLowerCase() === asset.toLowerCase());
  return (
    <Card title={`${nameOf(address)} has`}>
      {!balance ? <p class="empty">{link.value === 'live' ? 'Asking the aggregator …' : 'Only the aggregator can read the chain, and it is not responding.'}</p> : (
        <>
          <p class="spendable"><span class="label">Spendable now</span><span data-testid="spendable"><Money units={BigInt(balance.spendable)} asset={asset} /></span></p>
          <Facts>
            {balance.spendable_in_all !== undefined && balance.spendable_in_all !== balance.spendable && (
              <Fact name="In several payments"><span data-testid="spendable-in-all"><Money units={BigInt(balance.spendable_in_all)} asset={asset} />, since one payment can use at most eight incoming ones</span></Fact>
            )}
            <Fact name={balance.outside === undefined ? 'Confirmed on the chain' : 'In the vault'}><span data-testid="confirmed"><Money units={BigInt(balance.confirmed)} asset={asset} /></span></Fact>
            <Fact name="Certified, coming in">+ <Money units={BigInt(balance.certified_in)} asset={asset} /></Fact>
            <Fact name="Certified, going out">− <Money units={BigInt(balance.certified_out)} asset={asset} /></Fact>
            <Fact name="As of final block">{balance.height}</Fact>
            {link.value !== 'live' && <Fact name="Last updated"><span class="open-text">before the aggregator stopped responding</span></Fact>}
            <Fact name="Address"><Hash value={address} label="address" /></Fact>
          </Facts>
        </>
      )}
    </Card>
  );
}

/** What an account of this tab can spend, by what the tab has checked itself: it has no chain to ask. */
function OwnHoldings({ address, asset }: { address: string; asset: string }) {
  const units = canSpend(address, asset);
  return (
    <Card title={`${nameOf(address)} has`}>
      {units === null ? <p class="empty">This tab does not know the balance yet.</p> : (
        <>
          <p class="spendable"><span class="label">Spendable now</span><span data-testid="spendable"><Money units={units} asset={asset} /></span></p>
          <Facts>
            <Fact name="Based on">the certificates this tab has checked, not the balance on the chain</Fact>
            <Fact name="Address"><Hash value={address} label="address" /></Fact>
          </Facts>
        </>
      )}
    </Card>
  );
}
