// A payment request that a visitor was given: what it asks for, and what speaks against paying it.
import type { JSX, TargetedKeyboardEvent } from 'preact';
import { PaymentLine } from '../payments/line.tsx';
import { certified, type PaymentView } from '../payments/view.ts';
import { Fact, Facts, Hash, Money, Name, Notice } from '../shell/parts.tsx';
import { network, validatorHeads } from '../state/store.ts';
import { networkTime } from '../state/time.ts';
import { parseRequest, type PaymentRequest } from '../request/request.ts';
import { refusal, untilText } from '../request/refusal.ts';

/** A text that is to be a payment request: the request, or why it is none or must not be paid. */
export interface Reading {
  request: PaymentRequest | null;
  problem: string | null;
}

/** Reads a text as a request to an account; null if there is no text. */
export function readAsked(text: string, account: string): Reading | null {
  const file = network.value;
  if (text.trim() === '' || !file) return null;
  let request: PaymentRequest;
  try {
    request = parseRequest(text);
  } catch (cause) {
    return { request: null, problem: `This is not a payment request: ${cause instanceof Error ? cause.message : String(cause)}.` };
  }
  const problem = refusal(request, {
    network: file.digest ?? '', account, assets: file.asset.map((a) => a.address), chainTime: chainTime(), clock: BigInt(Math.floor(networkTime() / 1000)),
  });
  return { request, problem };
}

/** The median of the chain times that validators tell; null if none has. */
function chainTime(): bigint | null {
  const told = [...validatorHeads.value.values()].map((h) => BigInt(h.time)).sort((a, b) => (a < b ? -1 : 1));
  return told[told.length >> 1] ?? null;
}

/** Where a request is pasted or scanned. */
export function RequestField({ text, onText }: { text: string; onText: (text: string) => void }) {
  return (
    <label>Payment request
      <input value={text} onInput={(e) => onText(e.currentTarget.value)} onKeyDown={replaceNext} placeholder="Paste an allegro:0x… request here" spellcheck={false} autocomplete="off" />
    </label>
  );
}

/** What a request says. */
export function Asked({ reading, onForget }: { reading: Reading; onForget: () => void }) {
  const r = reading.request;
  return (
    <>
      {reading.problem && <Notice tone="bad" title="This request cannot be paid."><p>{reading.problem}</p></Notice>}
      {r && !reading.problem && (
        <Notice tone="good" title="You have been asked to pay.">
          <Facts>
            <Fact name="By"><Name address={r.payee} /></Fact>
            <Fact name="Amount"><span data-testid="asked-amount"><Money units={r.amount} asset={r.asset} /></span></Fact>
            {r.note !== '' && <Fact name="Note"><span data-testid="asked-note" translate={false}>{r.note}</span></Fact>}
            <Fact name="Expires">{r.expires === 0n ? 'never' : untilText(r)}</Fact>
          </Facts>
        </Notice>
      )}
      <button type="button" class="quiet" onClick={onForget}>Pay without a request</button>
    </>
  );
}

/** CheckoutLink opens a pasted link in this page's checkout, which knows the payments and transfers of other payers. */
export function CheckoutLink({ text }: { text: string }): JSX.Element | null {
  const address = /(\?[^#]*)?#\/request\/\d+\/allegro:[\w%&=?.~/:-]+/i.exec(text)?.[0];
  return address ? <p class="hint">This form pays the whole amount. <a href={`./${address}`}>See what is left to pay</a></p> : null;
}

/** A request ends with Enter, so that the next one that a scanner types takes its place. */
function replaceNext(event: TargetedKeyboardEvent<HTMLInputElement>): void {
  if (event.key === 'Enter') event.currentTarget.select();
}

/**
 * The payment that was made for a request before, and a step of its own that makes another one. elsewhere says that this
 * browser did not make it: then it is known by its payee and its note alone.
 */
export function PaidBefore({ id, payment, elsewhere, ready, onAgain }: { id: string; payment: PaymentView | null; elsewhere: boolean; ready: boolean; onAgain: () => void }) {
  const title = elsewhere ? 'This account has already paid this payee with this note.'
    : payment && certified(payment) ? 'You have paid this request already.' : 'A payment for this request was made already.';
  return (
    <Notice tone="open" title={title}>
      {payment ? <PaymentLine p={payment} /> : <p>The outcome of payment <Hash value={id} label="tx id" /> is unknown: it may have succeeded.</p>}
      <p><button type="button" class="quiet" disabled={!ready} onClick={onAgain}>Pay once more</button></p>
    </Notice>
  );
}
