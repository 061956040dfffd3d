// A wallet that knows Ethereum, and nothing of Tempo or Allegro.
import type { BrowserContext } from 'playwright-core';
import { createWalletClient, type Hex, http } from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import { installWallet, ViemWallet } from './wallet.ts';

/** An account that every development chain funds. */
export const FUNDED = privateKeyToAccount('0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80');

/** Sends a call to a token in an EIP-1559 transaction, and returns its hash. */
export function transact(node: string, to: Hex, data: Hex): Promise<Hex> {
  return createWalletClient({ account: FUNDED, transport: http(node, { timeout: 0 }) }).sendTransaction({ to, data, chain: null });
}

/** Gives every page of a context that wallet, as window.ethereum. It is on another chain until it is asked to switch. */
export async function addPlainWallet(context: BrowserContext, node: string): Promise<void> {
  const wallet = new ViemWallet(FUNDED, 'cannot');
  wallet.node = node;
  await installWallet(context, null, wallet);
}
