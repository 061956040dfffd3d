// Test money: an ordinary payment from the account that every development chain funds.
import { useEffect } from 'preact/hooks';
import { spendable, watch } from '../state/balances.ts';
import { assetOf, faucetAccount, moneyOf } from '../state/store.ts';
import type { Payer } from './accounts.ts';
import { send, sending } from './send.ts';

/** The first account of the mnemonic "test test … junk". Everybody has its key. */
const FAUCET: Payer = {
  kind: 'demo', name: 'faucet', address: '0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266', key: '0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80',
};
const TOKENS = 10n;

/** The button for it, where that account has the money. */
export function Faucet({ to, asset }: { to: string; asset: string }) {
  useEffect(() => watch(FAUCET.address), []);
  const amount = TOKENS * 10n ** BigInt(assetOf(asset).decimals);
  if ((spendable(FAUCET.address, asset) ?? 0n) < amount || to.toLowerCase() === FAUCET.address.toLowerCase()) return null;
  const give = () => {
    faucetAccount.value = FAUCET.address;
    void send({ payer: FAUCET, to, asset, amount, note: '', via: 'aggregator', request: null, before: null });
  };
  return <button type="button" class="quiet" disabled={sending.value.state === 'busy'} onClick={give}>Get {moneyOf(amount, asset)} of test money</button>;
}
