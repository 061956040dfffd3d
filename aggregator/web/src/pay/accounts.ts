// The accounts that a visitor can pay from.
import { computed, effect, signal } from '@preact/signals';
import { keep, kept } from '../state/kept.ts';
import { knowNew } from '../state/peer.ts';
import { demoAccounts, network, tabAccount } from '../state/store.ts';
import { addressesOf, connect, unableWallets, type Wallet } from './wallet.ts';

/** An account with what signs for it. */
export type Payer =
  | { kind: 'demo'; name: string; address: string; key: string }
  | { kind: 'tab'; name: string; address: string; key: string }
  | { kind: 'wallet'; name: string; address: string; wallet: Wallet };

const KEY = 'allegro.account';

/** Tempo's public chains, on which money is real or at least other people's. */
const PUBLIC_CHAINS = [4217, 42424, 42429, 42431];

/** Accounts that wallets have shown. */
export const walletAccounts = signal<{ address: string; wallet: Wallet }[]>([]);

/** Sets the account of a wallet, or removes it. Another account may be able to sign where the last one was not. */
export function setWalletAccount(wallet: Wallet, address: string | undefined): void {
  const others = walletAccounts.value.filter((w) => w.wallet.id !== wallet.id);
  if (walletAccounts.value.some((w) => w.wallet.id === wallet.id && w.address.toLowerCase() === address?.toLowerCase())) return;
  walletAccounts.value = address === undefined ? others : [...others, { address, wallet }];
  unableWallets.value = new Map([...unableWallets.value].filter(([id]) => id !== wallet.id));
}

/** The wallets whose changes of account the page follows. */
const followed = new WeakSet<Wallet>();

/** Connects a wallet, adds its account to {@link payers}, and keeps that in step with the wallet. */
export async function addWalletAccount(wallet: Wallet): Promise<void> {
  setWalletAccount(wallet, await connect(wallet));
  if (!followed.has(wallet)) wallet.provider.on?.('accountsChanged', (list) => setWalletAccount(wallet, addressesOf(list)[0]));
  followed.add(wallet);
}

/**
 * Whether this tab may hold a key of its own: a key in a page's storage is no place for
 * money, so only where there is none.
 */
export const mayHoldKey = computed(() => network.value !== null && !PUBLIC_CHAINS.includes(Number(network.value.chain.id)));

export const tabKey = signal<string | null>(null);

/** True while that key is in this tab alone: the browser did not keep it, and it has no backup. The browser then asks before the tab goes. */
export const atRisk = signal(false);
effect(() => {
  if (!atRisk.value) return undefined;
  const ask = (event: Event) => event.preventDefault();
  addEventListener('beforeunload', ask);
  return () => removeEventListener('beforeunload', ask);
});

/** Every account that can sign here, the demo's first. */
export const payers = computed<Payer[]>(() => [
  ...demoAccounts.value.map((a): Payer => ({ kind: 'demo', name: a.name, address: a.address, key: a.private_key })),
  ...(mayHoldKey.value && tabKey.value && tabAccount.value
    ? [{ kind: 'tab', name: 'this tab', address: tabAccount.value, key: tabKey.value } satisfies Payer] : []),
  ...walletAccounts.value.map(({ address, wallet }): Payer => ({ kind: 'wallet', name: wallet.name, address, wallet })),
]);

/** Reads the key that an earlier visit left, if there is one. */
export async function restoreTabAccount(): Promise<void> {
  const stored = kept(KEY);
  if (stored === null || !/^0x[0-9a-f]{64}$/.test(stored)) return;
  await take(stored);
}

/** Makes a key for this tab, and keeps it in this browser. If another tab has made one meanwhile, that is the account. */
export async function makeTabAccount(): Promise<void> {
  const { toHex } = await import('../../verifier/index.ts');
  await restoreTabAccount();
  if (tabKey.value !== null) return;
  const key = toHex(crypto.getRandomValues(new Uint8Array(32)));
  knowNew(await take(key));
  atRisk.value = !keep(KEY, key);
}

/** Makes the key of a backup this tab's. */
export async function adoptKey(key: string): Promise<void> {
  await take(key);
  keep(KEY, key);
  atRisk.value = false;
}

async function take(key: string): Promise<string> {
  const { accountOf, fromHex } = await import('../../verifier/index.ts');
  const address = accountOf(fromHex(key));
  tabAccount.value = address;
  tabKey.value = key;
  return address;
}
