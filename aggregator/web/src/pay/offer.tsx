// The ordinary transfer that the Pay screen offers when a wallet cannot sign a payment.
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { sendTransfer } from '../checkout/send.ts';
import { requestLink } from '../request/link.ts';
import { route } from '../route.ts';
import { Hash, Notice } from '../shell/parts.tsx';
import { clock, moneyOf, network } from '../state/store.ts';
import { walletAccounts } from './accounts.ts';
import { type Ordered, sending } from './send.ts';
import { unableWallets, type Wallet } from './wallet.ts';

/** A request does not say when it was created, so its page is asked to count what was paid within this many seconds. */
const LOOK_BACK = 86_400;

/** Renders nothing unless the order's wallet has turned out to be unable to sign. */
export function TransferOffer({ order }: { order: Ordered }): JSX.Element | null {
  const wallet = walletAccounts.value.find((a) => a.address === order.from && unableWallets.value.has(a.wallet.id))?.wallet;
  if (!wallet) return null;
  if (!order.request?.note) return <TransferButton wallet={wallet} order={order} />;
  // Only a request's own page sees the transfers that have paid it, so only that page sends one.
  if (route.value.screen === 'request') return null;
  const link = new URL(requestLink(location.href, order.request, Math.floor(clock.now() / 1000) - LOOK_BACK));
  // A link with another query would reload the page, which would forget that the wallet cannot sign.
  const adoptQuery = (): void => history.replaceState(history.state, '', `${link.search}${location.hash}`);
  return <p><a href={link.href} onClick={adoptQuery}>Pay this request by an ordinary transfer</a></p>;
}

function TransferButton({ wallet, order }: { wallet: Wallet; order: Ordered }): JSX.Element {
  const waiting = useSignal(false);
  const problem = useSignal<string | null>(null);
  const transfer = async (): Promise<void> => {
    if (waiting.value) return;
    waiting.value = true;
    problem.value = null;
    try {
      const hash = await sendTransfer(wallet, BigInt(network.value?.chain.id ?? 0), { payee: order.to, asset: order.asset, note: '' }, order.amount);
      sending.value = { state: 'transferred', hash };
    } catch (cause) {
      problem.value = cause instanceof Error ? cause.message : String(cause);
    }
    waiting.value = false;
  };
  return (
    <>
      <button type="button" class="quiet" disabled={waiting.value} onClick={() => void transfer()}>
        Send <span translate={false}>{moneyOf(order.amount, order.asset)}</span> by an ordinary transfer
      </button>
      {problem.value && <p class="bad-text" role="alert">{problem.value}</p>}
    </>
  );
}

/** Reports a transfer that the wallet has sent. The page does not follow it further. */
export function Transferred({ hash }: { hash: string }): JSX.Element {
  return <Notice title="Your wallet has sent the transfer."><p>The wallet shows when transaction <Hash value={hash} label="transaction" /> has succeeded.</p></Notice>;
}
