// Puts a browser wallet on the network's chain (EIP-3326 and EIP-3085).
import { ask, unlessDeclined, type Wallet, WalletError } from './wallet.ts';

interface PublicChain {
  chainName: string;
  rpcUrls: string[];
  blockExplorerUrls: string[];
}

/** The chains that the page offers to add. A wallet trusts a chain's node, so its URL never comes from the aggregator. */
const PUBLIC_CHAINS = new Map<bigint, PublicChain>([
  [4217n, { chainName: 'Tempo Mainnet', rpcUrls: ['https://rpc.tempo.xyz'], blockExplorerUrls: ['https://explore.tempo.xyz'] }],
  [42431n, { chainName: 'Tempo Testnet (Moderato)', rpcUrls: ['https://rpc.moderato.tempo.xyz'], blockExplorerUrls: ['https://explore.testnet.tempo.xyz'] }],
]);

/** Tempo has no native currency, but wallets require one, and MetaMask requires 18 decimals. */
const NATIVE_CURRENCY = { name: 'USD', symbol: 'USD', decimals: 18 };

/** Returns the wallet's active chain, or null if it does not report one. Wallets use hex, decimal text or a number. */
export async function activeChain(wallet: Wallet): Promise<bigint | null> {
  const id = String(await ask(wallet, 'eth_chainId', undefined, 'report its chain').catch(unlessDeclined));
  return /^(0x[0-9a-f]+|\d+)$/i.test(id) ? BigInt(id) : null;
}

/**
 * Returns once the wallet reports that it is on a chain, and throws a WalletError otherwise. Wallets disagree about the
 * error for an unknown chain, and some return none, so every failure but a refusal leads to adding the chain.
 */
export async function selectChain(wallet: Wallet, chain: bigint): Promise<void> {
  const chainId = `0x${chain.toString(16)}`;
  const known = PUBLIC_CHAINS.get(chain);
  const switchTo = { method: 'wallet_switchEthereumChain', param: { chainId } };
  const add = { method: 'wallet_addEthereumChain', param: { chainId, nativeCurrency: NATIVE_CURRENCY, ...known } };
  if (await activeChain(wallet) === chain) return;
  for (const { method, param } of known ? [switchTo, add, switchTo] : [switchTo]) { // adding a chain need not select it
    await ask(wallet, method, [param], 'change its chain').catch(unlessDeclined);
    if (await activeChain(wallet) === chain) return;
  }
  const name = known ? `${known.chainName} (chain ${chain})` : `chain ${chain}`;
  throw new WalletError(`${wallet.name} is on another chain, and did not switch to ${name}. Add or select that chain in the wallet, then try again.`, false);
}
