// Paying a request with any Tempo wallet: by one click if it is in this browser, else by copying.
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { tokens } from '../format.ts';
import { type Wallet, wallets } from '../pay/wallet.ts';
import type { PaymentRequest } from '../request/request.ts';
import { Fact, Facts, Hash, Notice } from '../shell/parts.tsx';
import { assetOf, moneyOf, network } from '../state/store.ts';
import { fitsMemo, memoOf } from './memo.ts';
import { keepTransfer, lastTransfer } from './own.ts';
import { sendTransfer } from './send.ts';

export function ByTransfer({ request, due }: { request: PaymentRequest; due: bigint }): JSX.Element | null {
  const busy = useSignal(false);
  const problem = useSignal<string | null>(null);
  if (!network.value) return null;
  const chain = BigInt(network.value.chain.id);
  const { symbol, decimals } = assetOf(request.asset);
  const sent = lastTransfer(request);
  const transfer = async (wallet: Wallet): Promise<void> => {
    if (busy.value || lastTransfer(request) !== sent) return; // another tab was first
    busy.value = true;
    problem.value = null;
    try {
      keepTransfer(request, await sendTransfer(wallet, chain, request, due));
    } catch (cause) {
      problem.value = cause instanceof Error ? cause.message : String(cause);
    }
    busy.value = false;
  };
  return (
    <section class="form" aria-label="Pay by Tempo transfer">
      {wallets.value.map((w, i) => (
        <button key={`${w.id} ${due}`} type="button" class={i === 0 ? 'primary' : 'quiet'} disabled={busy.value} onClick={() => void transfer(w)}>
          Send <span translate={false}>{moneyOf(due, request.asset)}</span> with {w.name}
        </button>
      ))}
      {busy.value && <Notice title="Confirm the transfer in your wallet." />}
      {problem.value && <p class="bad-text" role="alert">{problem.value}</p>}
      <p class="hint">{wallets.value.length > 0 ? 'Or send' : 'Send'} <span translate={false}>{symbol}</span> on Tempo (chain {String(chain)}) from any wallet:</p>
      <div class="copyable">
        <Facts>
          <Fact name="Amount"><Hash key={String(due)} value={tokens(due, decimals).replaceAll(',', '')} label="amount" full /></Fact>
          <Fact name="Address"><Hash value={request.payee} label="address" full /></Fact>
          <Fact name="Memo"><span translate={false}><Hash value={fitsMemo(request.note) ? request.note : memoOf(request.note)} label="memo" full /></span></Fact>
        </Facts>
      </div>
      <p class="hint">Include the memo. Without it the money arrives, but this request stays unpaid.</p>
    </section>
  );
}
