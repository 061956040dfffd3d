// A wallet that knows Tempo and nothing of Allegro.
import type { BrowserContext } from 'playwright-core';
import { createPublicClient, http, type Hex } from 'viem';
import { concat, fromHex, toHex } from '../verifier/bytes.ts';
import { encode } from '../verifier/rlp.ts';
import { accountOf, signSecp256k1 } from '../verifier/signature.ts';
import { keccak_256 } from '@noble/hashes/sha3.js';

/** Of the account that every development chain funds. */
const KEY = fromHex('0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80');

/** Sends a call to a token in an ordinary transaction, and returns its hash. */
export async function transact(node: string, to: Hex, data: Hex): Promise<Hex> {
  const token = to.toLowerCase() as Hex;
  const chain = createPublicClient({ transport: http(node, { timeout: 0 }) });
  const [id, price, nonce] = await Promise.all([chain.getChainId(), chain.getGasPrice(), chain.getTransactionCount({ address: accountOf(KEY) })]);
  const fields = [BigInt(id), 0n, 2n * price, 1_000_000n, [[token, 0n, data]], [], 0n, BigInt(nonce), 0n, 0n, token, 0n, []];
  const typed = (rlp: Uint8Array) => concat(Uint8Array.of(0x76), rlp);
  const signature = signSecp256k1(keccak_256(typed(encode(fields))), KEY);
  return chain.sendRawTransaction({ serializedTransaction: toHex(typed(encode([...fields, signature]))) });
}

/** Gives every page of a context that wallet. It is on another chain until it is asked to switch. */
export async function addPlainWallet(context: BrowserContext, node: string): Promise<void> {
  let chainId = '0x1';
  await context.exposeFunction('askWallet', async ({ method, params }: { method: string; params: [{ chainId: Hex; to: Hex; data: Hex }] }) => {
    if (method === 'eth_requestAccounts') return [accountOf(KEY)];
    if (method === 'eth_chainId') return chainId;
    if (method === 'eth_sendTransaction' && params[0].chainId === chainId) return transact(node, params[0].to, params[0].data);
    if (method !== 'wallet_switchEthereumChain') throw new Error(`${method} is not possible on chain ${chainId}`);
    chainId = params[0].chainId;
    return null;
  });
  await context.addInitScript('globalThis.ethereum = { request: (call) => askWallet(call) }');
}
