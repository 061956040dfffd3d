// An ordinary transfer, which a browser's wallet signs and sends by itself.
import { transferWithMemo } from '../pay/call.ts';
import { selectChain } from '../pay/chain.ts';
import { ask, connect, WalletError, type Wallet } from '../pay/wallet.ts';
import type { PaymentRequest } from '../request/request.ts';
import { memoOf } from './memo.ts';

/** Has a wallet pay an amount of a request, and returns the hash of its transaction. */
export async function sendTransfer(wallet: Wallet, chain: bigint, r: Pick<PaymentRequest, 'payee' | 'asset' | 'note'>, amount: bigint): Promise<string> {
  const from = await connect(wallet);
  if (from.toLowerCase() === r.payee.toLowerCase()) throw new WalletError(`An account cannot pay its own request. Choose another one in ${wallet.name}.`, false);
  // A token has the same address on every Tempo chain, so the wrong chain would take the money.
  await selectChain(wallet, chain);
  const chainId = `0x${chain.toString(16)}`;
  const data = transferWithMemo(r.payee, amount, memoOf(r.note));
  const hash = await ask(wallet, 'eth_sendTransaction', [{ chainId, from, to: r.asset, data }], 'confirm the transfer');
  if (typeof hash === 'string' && /^0x[0-9a-f]{64}$/i.test(hash)) return hash;
  throw new WalletError(`${wallet.name} did not return a transaction. Check in the wallet whether it sent one before you try again.`, false);
}
