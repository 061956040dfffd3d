// Paying a request with any Tempo wallet: by one click if it is in this browser, else by copying.
import { useSignal } from '@preact/signals';
import { tokens } from '../format.ts';
import { sending } from '../pay/send.ts';
import { wallets, type Wallet } from '../pay/wallet.ts';
import type { PaymentRequest } from '../request/request.ts';
import { Card, Fact, Facts, Hash, Notice } from '../shell/parts.tsx';
import { keep, kept } from '../state/kept.ts';
import { assetOf, moneyOf, network } from '../state/store.ts';
import { fitsMemo, memoOf } from './memo.ts';
import { sendTransfer } from './send.ts';

/** open is what is left to pay, link the request's. */
export function ByTransfer({ request, open, link }: { request: PaymentRequest; open: bigint; link: string }) {
  const busy = useSignal(false);
  const problem = useSignal<string | null>(null);
  const chain = BigInt(network.value?.chain.id ?? 0);
  const { symbol, decimals } = assetOf(request.asset);
  const key = `allegro/transferred/${link}`; // phones often reload a page while the wallet is in front
  const sent = kept(key);
  const transfer = async (wallet: Wallet) => {
    if (busy.value) return;
    busy.value = true;
    problem.value = null;
    try {
      if (kept(key) === sent) keep(key, await sendTransfer(wallet, chain, request, open)); // else another tab was first
    } catch (cause) {
      problem.value = cause instanceof Error ? cause.message : String(cause);
    }
    busy.value = false;
  };
  return (
    <Card title="Pay by Tempo transfer" aside={<span class="count">from any wallet</span>}>
      {sent !== null && <Notice tone="open" title="Your wallet has sent a transfer."><p>Pay again only if the wallet reports that <Hash value={sent} label="transaction" /> failed.</p></Notice>}
      {wallets.value.map((w) => (
        <button key={`${w.id} ${open} ${sent}`} type="button" class={sent === null ? 'primary transfer' : 'quiet transfer'} disabled={busy.value || sending.value.state === 'busy'} onClick={() => void transfer(w)}>
          Send <span translate={false}>{moneyOf(open, request.asset)}</span> {sent !== null && 'once more '}with {w.name}
        </button>
      ))}
      {busy.value && <Notice title="Confirm the transfer in your wallet." />}
      {problem.value && <p class="bad-text" role="alert">{problem.value}</p>}
      <Facts>
        <Fact name="Address"><Hash value={request.payee} label="address" full /></Fact>
        <Fact name="Amount"><Hash key={String(open)} value={tokens(open, decimals).replaceAll(',', '')} label="amount" full /></Fact>
        <Fact name="Token"><span translate={false}>{symbol}</span> on chain {String(chain)} <Hash value={request.asset} label="token" full /></Fact>
        {fitsMemo(request.note) && <Fact name="Memo"><span translate={false}><Hash value={request.note} label="memo" full /></span></Fact>}
        <Fact name="Memo in hex"><Hash value={memoOf(request.note)} label="memo in hex" full /></Fact>
      </Facts>
      <p class="hint">Include the memo. Without it the money arrives, but this request stays unpaid.</p>
    </Card>
  );
}
