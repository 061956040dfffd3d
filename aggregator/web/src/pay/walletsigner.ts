// Has a browser wallet sign a payment, whatever its account and chain are at that moment.
import { activeChain, selectChain } from './chain.ts';
import { addressesOf, ask, connect, signPayment, unlessDeclined, type Wallet, WalletError, type WalletRequest } from './wallet.ts';

/** The wallet no longer offers the account that the payer chose. */
export class AccountChanged extends WalletError {
  readonly address: string;

  constructor(wallet: Wallet, address: string) {
    super(`${wallet.name} has changed to the account ${address}. Nothing was signed. Pay again to use that account.`, false);
    this.address = address;
  }
}

/** Sends a request to the wallet, and returns what accept makes of the answer of {@link signPayment}. */
export type Sign = (request: WalletRequest, accept: (answer: string) => string) => Promise<string>;

/**
 * Checks that a wallet still offers an account, and asks it to select a chain. Call it before planning the payment,
 * which would expire while the owner answers these prompts.
 *
 * A signature names its chain, so a wallet that cannot switch may still sign. If it then fails, the chain is the likely cause.
 */
export async function prepareWallet(wallet: Wallet, account: string, chain: bigint): Promise<Sign> {
  const offered = addressesOf(await ask(wallet, 'eth_accounts', undefined, 'list its accounts').catch(unlessDeclined));
  const [selected = await connect(wallet)] = offered; // a locked wallet lists none
  if (![selected, ...offered].some((a) => a.toLowerCase() === account.toLowerCase())) throw new AccountChanged(wallet, selected);

  let wrongChain: unknown = null;
  if (await activeChain(wallet) !== null) {
    await selectChain(wallet, chain).catch((error: unknown) => {
      unlessDeclined(error);
      wrongChain = error;
    });
  }
  return (request, accept) => signPayment(wallet, request).then(accept).catch((error: unknown) => {
    unlessDeclined(error);
    throw wrongChain ?? error;
  });
}
