// Wallets for tests: EIP-1193 providers built on viem, without any of our own encoders.
import type { BrowserContext } from 'playwright-core';
import {
  type Chain, createWalletClient, custom, defineChain, type Hex, hexToBigInt, hexToNumber, http, isAddressEqual, type LocalAccount, numberToHex, type Transport,
  type TypedDataDefinition,
} from 'viem';
import { generatePrivateKey } from 'viem/accounts';
import { tempoLocalnet } from 'viem/chains';
import { Account } from 'viem/tempo';

/** What a wallet does when it is asked to sign. */
export type Manner = 'signs' | 'cannot' | 'declines' | 'forges' | 'access key';

/** The chain id of the embedded chain. */
const DEVCHAIN = 31337;

interface Request {
  method: string;
  params?: unknown;
}

/** The parameter of eth_signTransaction, as Tempo's wallet SDK reads it. */
interface TempoRequest extends Record<'from' | 'chainId' | 'gas' | 'maxFeePerGas' | 'maxPriorityFeePerGas' | 'nonce' | 'nonceKey' | 'validBefore', Hex> {
  calls: { to: Hex; data: Hex }[];
  feePayer?: true;
  feePayerSignature?: object;
}

function refuse(code: number, message: string): never {
  throw Object.assign(new Error(message), { code });
}

/** Returns a chain of which viem knows nothing but the id, so that it sends EIP-1559 transactions. */
export function plainChain(id: number): Chain {
  return defineChain({ id, name: 'Plain', nativeCurrency: { name: 'USD', symbol: 'USD', decimals: 18 }, rpcUrls: { default: { http: [] } } });
}

/** A wallet that starts on Ethereum and, like MetaMask, serves only its active chain and its selected account. Tests may change its fields. */
export class ViemWallet {
  account: LocalAccount;
  manner: Manner;
  chain = 1;
  readonly chains = new Set([1, DEVCHAIN]);
  /** The URL of the chain's node. Without one the wallet can only sign. */
  node: string | undefined;

  constructor(account: LocalAccount, manner: Manner = 'signs') {
    this.account = account;
    this.manner = manner;
  }

  async request({ method, params }: Request): Promise<unknown> {
    const [first, second] = (params ?? []) as unknown[];
    switch (method) {
      case 'eth_accounts':
      case 'eth_requestAccounts':
        return [this.account.address];
      case 'eth_chainId':
        return numberToHex(this.chain);
      case 'wallet_switchEthereumChain': {
        const chain = hexToNumber((first as { chainId: Hex }).chainId);
        if (!this.chains.has(chain)) refuse(4902, `Unrecognized chain ID ${chain}.`);
        this.chain = chain;
        return null;
      }
      case 'wallet_addEthereumChain':
        this.chains.add(hexToNumber((first as { chainId: Hex }).chainId));
        return null;
      case 'eth_signTransaction':
        return this.#signTransaction(first as TempoRequest);
      case 'eth_signTypedData_v4': {
        const typed = JSON.parse(second as string) as TypedDataDefinition;
        this.#check(first as Hex, Number(typed.domain?.chainId));
        return this.#signer(method).signTypedData(typed);
      }
      case 'eth_sendTransaction': {
        const { from, chainId, to, data } = first as Record<'from' | 'chainId' | 'to' | 'data', Hex>;
        this.#check(from, hexToNumber(chainId));
        return createWalletClient({ account: this.account, chain: plainChain(this.chain), transport: this.#transport() }).sendTransaction({ to, data });
      }
      default:
        return refuse(4200, `${method} is not supported`);
    }
  }

  /** Prepares the request with viem and signs the result, as Tempo's wallet SDK does. */
  async #signTransaction(r: TempoRequest): Promise<Hex> {
    this.#check(r.from, hexToNumber(r.chainId));
    const account = this.#signer('eth_signTransaction');
    const client = createWalletClient({ account, chain: { ...tempoLocalnet, id: this.chain }, transport: this.#transport() });
    const prepared = await client.prepareTransactionRequest({
      ...r, type: 'tempo', chainId: this.chain, gas: hexToBigInt(r.gas), maxFeePerGas: hexToBigInt(r.maxFeePerGas), maxPriorityFeePerGas: hexToBigInt(r.maxPriorityFeePerGas),
      nonce: hexToNumber(r.nonce) + (this.manner === 'forges' ? 1 : 0), nonceKey: hexToBigInt(r.nonceKey), validBefore: hexToNumber(r.validBefore),
      calls: r.calls.map(({ to, data }) => ({ to, data })),
    } as never);
    return account.signTransaction(prepared as never);
  }

  #check(from: Hex, chain: number): void {
    if (!isAddressEqual(from, this.account.address)) refuse(4100, 'The requested account has not been authorized.');
    if (chain !== this.chain) refuse(-32602, `Provided chainId "${chain}" must match the active chainId "${this.chain}"`);
  }

  #signer(method: string): LocalAccount {
    if (this.manner === 'cannot') refuse(-32601, `The method ${method} does not exist`);
    if (this.manner === 'declines') refuse(4001, 'User rejected the request.');
    return this.manner === 'access key' ? Account.fromSecp256k1(generatePrivateKey(), { access: this.account.address }) : this.account;
  }

  #transport(): Transport {
    return this.node ? http(this.node, { timeout: 0 }) : custom({ request: ({ method }: Request) => refuse(-32601, `There is no node to answer ${method}`) });
  }
}

/** An answer on its way into the page. A thrown error would lose its code there. */
type Answer = { result: unknown } | { error: { code: unknown; message: string } };

/** Runs in the page. A wallet without a name is window.ethereum, and any other announces itself by EIP-6963. */
function inject([name, binding]: readonly [string | null, string]): void {
  const provider = {
    async request(request: Request): Promise<unknown> {
      const answer = await (Reflect.get(globalThis, binding) as (r: Request) => Promise<Answer>)(request);
      if ('error' in answer) throw answer.error;
      return answer.result;
    },
    on: (event: string, listener: (value: unknown) => void): void => addEventListener(`${name} ${event}`, (e) => listener((e as CustomEvent).detail)),
  };
  if (name === null) {
    Object.assign(globalThis, { ethereum: provider });
    return;
  }
  const announce = (): boolean => dispatchEvent(new CustomEvent('eip6963:announceProvider', { detail: { info: { uuid: name, name }, provider } }));
  addEventListener('eip6963:requestProvider', announce);
  announce();
}

/** Gives a wallet to the open and the future pages of a context. */
export async function installWallet(context: BrowserContext, name: string | null, wallet: ViemWallet): Promise<void> {
  const binding = `ask${name}`;
  await context.exposeFunction(binding, (request: Request): Promise<Answer> =>
    wallet.request(request).then((result) => ({ result }), ({ code, message }: Error & { code?: unknown }) => ({ error: { code, message } })));
  await context.addInitScript(inject, [name, binding] as const);
  for (const page of context.pages()) await page.evaluate(inject, [name, binding] as const);
}

/** Sends the event accountsChanged from an installed wallet. */
export async function announceAccounts(context: BrowserContext, name: string, accounts: string[]): Promise<void> {
  for (const page of context.pages()) await page.evaluate(([type, detail]) => dispatchEvent(new CustomEvent(type, { detail })), [`${name} accountsChanged`, accounts] as const);
}

/** Gives every page of a context a wallet of this name, key and manner. */
export async function addWallet(context: BrowserContext, name: string, key: Hex, manner: Manner, { node }: { node?: string } = {}): Promise<ViemWallet> {
  const wallet = new ViemWallet(Account.fromSecp256k1(key), manner);
  wallet.node = node;
  await installWallet(context, name, wallet);
  return wallet;
}
