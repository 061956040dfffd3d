// Choosing the account to pay from.
import { useSignal } from '@preact/signals';
import { spendable } from '../state/balances.ts';
import { link, nameOf, tab, tabPeer } from '../state/store.ts';
import { addWalletAccount, atRisk, makeTabAccount, mayHoldKey, payers, walletAccounts, type Payer } from './accounts.ts';
import { Backup, Restore } from './backup.tsx';
import { wallets } from './wallet.ts';

/** A wallet stays chosen when its account changes. */
export const keyOf = (p: Payer) => `${p.kind} ${p.kind === 'wallet' ? p.wallet.id : p.address}`;

function payerText(p: Payer): string {
  const kind = p.kind === 'demo' ? 'demo account, its key is public' : p.kind === 'tab' ? 'key in this browser' : 'wallet';
  return `${p.kind === 'wallet' ? p.name : nameOf(p.address)} (${kind})`;
}

export function PayerChoice({ among, payer, onChoose }: { among: readonly Payer[]; payer: Payer | undefined; onChoose: (key: string) => void }) {
  return (
    <label>From
      <select value={payer ? keyOf(payer) : ''} onChange={(e) => onChoose(e.currentTarget.value)} disabled={among.length === 0}>
        {among.length === 0 && <option value="">no account yet</option>}
        {among.map((p) => <option key={keyOf(p)} value={keyOf(p)}>{payerText(p)}</option>)}
      </select>
    </label>
  );
}

/** Other accounts: a key of this tab's own, and the browser's wallets. */
export function MoreAccounts({ onAdded }: { onAdded: (key: string) => void }) {
  const problem = useSignal<string | null>(null);
  const attempt = (work: () => Promise<unknown>) => {
    problem.value = null;
    const before = payers.value.map(keyOf);
    work().then(() => {
      const added = payers.value.map(keyOf).findLast((key) => !before.includes(key));
      if (added) onAdded(added);
    }, (cause: Error) => { problem.value = cause.message; });
  };
  const own = payers.value.find((p) => p.kind === 'tab');
  const unconnected = wallets.value.filter((w) => !walletAccounts.value.some((a) => a.wallet.id === w.id));
  return (
    <div class="more">
      {mayHoldKey.value && !own && <button type="button" class="quiet" onClick={() => attempt(makeTabAccount)}>Create an account in this tab</button>}
      {own && <Backup address={own.address} secret={own.key} />}
      {mayHoldKey.value && <Restore attempt={attempt} />}
      {HAS_AGGREGATOR && unconnected.map((w) => <button key={w.id} type="button" class="quiet" onClick={() => attempt(() => addWalletAccount(w))}>Use {w.name}</button>)}
      {wallets.value.length === 0 && payers.value.length === 0 && !mayHoldKey.value && <p class="hint">{link.value === 'none' ? 'On a public chain this page is read-only. It is not a safe place for a key, and browser wallets need an aggregator.' : 'No wallet was found in this browser. Install one that supports Tempo.'}</p>}
      {atRisk.value && <p class="open-text" role="status">This browser cannot save the account. Back it up, or you will lose it when the tab closes.</p>}
      {problem.value && <p class="bad-text" role="alert">{problem.value}</p>}
    </div>
  );
}

/** What an account can spend, by the aggregator's word or else by what this tab has checked; null if neither knows. */
export function canSpend(address: string, asset: string): bigint | null {
  const units = link.value === 'live' ? spendable(address, asset) : (tab.value && tabPeer.value?.spendable(address, asset)) ?? null;
  return units !== null && units < 0n ? 0n : units;
}
