// Wallets of the browser: EIP-1193 providers, found by EIP-6963 or at window.ethereum.
import { signal } from '@preact/signals';

export interface Provider {
  request(args: { method: string; params?: unknown }): Promise<unknown>;
  on?(event: 'accountsChanged', listener: (accounts: unknown) => void): unknown;
}

export interface Wallet {
  /** Unique in the page. */
  id: string;
  name: string;
  provider: Provider;
}

export const wallets = signal<Wallet[]>([]);

/** Looks for wallets for as long as the page lives. */
export function findWallets(): void {
  addEventListener('eip6963:announceProvider', (event) => {
    const detail = (event as CustomEvent<{ info?: { uuid?: unknown; name?: unknown }; provider?: Provider }>).detail;
    const { uuid, name } = detail?.info ?? {};
    if (typeof uuid !== 'string' || typeof name !== 'string' || typeof detail.provider?.request !== 'function') return;
    add({ id: uuid, name: name.slice(0, 40), provider: detail.provider });
  });
  dispatchEvent(new Event('eip6963:requestProvider'));
  const lone = (globalThis as { ethereum?: Provider }).ethereum;
  if (wallets.value.length === 0 && typeof lone?.request === 'function') add({ id: 'window.ethereum', name: 'Browser wallet', provider: lone });
}

/** More wallets than this in one browser are no accident. */
const MAX_WALLETS = 16;

function add(wallet: Wallet): void {
  if (wallets.value.length >= MAX_WALLETS || wallets.value.some((w) => w.id === wallet.id)) return;
  wallets.value = [...wallets.value.filter((w) => w.id !== 'window.ethereum'), wallet];
}

/** Why a wallet did not do what it was asked for. declined: its owner said no. */
export class WalletError extends Error {
  readonly declined: boolean;

  constructor(message: string, declined: boolean) {
    super(message);
    this.name = 'WalletError';
    this.declined = declined;
  }
}

/** The wallet cannot sign Allegro's payments, so trying again is useless. The message has the technical details. */
export class UnableWallet extends WalletError {
  readonly code = 'WALLET_UNABLE';
  /** Completes the sentence "It cannot pay this way, because …" for a customer. */
  readonly reason: string;

  constructor(message: string, reason: string) {
    super(message, false);
    this.reason = reason;
  }
}

/** For each wallet that has failed with {@link UnableWallet}, by its id: the explanation for the customer. */
export const unableWallets = signal<ReadonlyMap<string, string>>(new Map());

/** Returns the addresses in a wallet's list of accounts, the selected one first. */
export function addressesOf(list: unknown): string[] {
  return Array.isArray(list) ? list.filter((a): a is string => typeof a === 'string' && /^0x[0-9a-fA-F]{40}$/.test(a)) : [];
}

/** Asks for the wallet's account. */
export async function connect(wallet: Wallet): Promise<string> {
  const [first] = addressesOf(await ask(wallet, 'eth_requestAccounts', undefined, 'provide an account'));
  if (first === undefined) throw new WalletError(`${wallet.name} provided no account.`, false);
  return first;
}

/** What a wallet is asked to sign: a Tempo transaction, or typed data, which every wallet knows. */
export interface WalletRequest {
  method: 'eth_signTransaction' | 'eth_signTypedData_v4';
  params: readonly unknown[];
}

/**
 * Asks the wallet to sign a payment, which is not sent. A wallet that does not know Tempo's
 * type 0x76 answers in one of many ways; whatever it says is told with what it means.
 */
export async function signPayment(wallet: Wallet, { method, params }: WalletRequest): Promise<string> {
  const answer = await ask(wallet, method, params, 'sign the payment');
  if (method === 'eth_signTypedData_v4') {
    const signature = hexOf(answer);
    if (signature === null) throw new UnableWallet(`${wallet.name} returned no signature.`, UNSUPPORTED_REQUEST);
    return signature;
  }
  const raw = hexOf(answer) ?? hexOf((answer as { raw?: unknown } | null)?.raw);
  if (raw === null) throw cannotSign(wallet, 'it returned no transaction');
  // Type 0x78 is the form in which viem hands a signed transaction to its sponsor.
  if (!/^0x7[68]/.test(raw)) throw cannotSign(wallet, `it signed a transaction of type ${raw.slice(0, 4)} instead`);
  return raw;
}

/** Returns an answer as 0x and hex digits, or null if it is not bytes in hex. Some wallets omit the prefix. */
function hexOf(answer: unknown): string | null {
  const digits = typeof answer === 'string' ? /^(?:0x)?((?:[0-9a-f]{2})+)$/i.exec(answer)?.[1] : undefined;
  return digits === undefined ? null : `0x${digits}`;
}

const UNSUPPORTED_REQUEST = 'it does not support this kind of payment';

function cannotSign(wallet: Wallet, why: string): WalletError {
  return new UnableWallet(`${wallet.name} cannot sign Tempo transactions (type 0x76): ${why}.`, UNSUPPORTED_REQUEST);
}

/** Codes of EIP-1193, JSON-RPC, WalletConnect and ethers, and the name of WebAuthn's error for a cancelled prompt. */
const DECLINED = [4001, 5000, 'ACTION_REJECTED', 'NotAllowedError'];
const UNSUPPORTED = [4200, -32601, -32004];
const INVALID_PARAMS = -32602;
const BUSY = -32002;
const DISCONNECTED = [4100, 4900, 4901];

/** Wallets and their libraries wrap an error this often at most. */
const MAX_WRAPPERS = 8;

interface ProviderError {
  code?: unknown;
  name?: unknown;
  message?: unknown;
  cause?: unknown;
  data?: { originalError?: unknown } | null;
}

/** Returns the codes and names of an error and of those that it wraps. MetaMask wraps some in a general -32603. */
function codesOf(error: unknown, depth: number = MAX_WRAPPERS): unknown[] {
  if (typeof error !== 'object' || error === null || depth === 0) return [];
  const { code, name, cause, data } = error as ProviderError;
  return [code, name, ...codesOf(data?.originalError ?? cause, depth - 1)];
}

/** Calls a method of a wallet. what ends the sentence "The wallet did not …". */
export async function ask(wallet: Wallet, method: string, params: unknown, what: string): Promise<unknown> {
  try {
    return await wallet.provider.request(params === undefined ? { method } : { method, params });
  } catch (cause) {
    const message = typeof cause === 'string' ? cause : (cause as ProviderError | null)?.message;
    const text = typeof message === 'string' ? message.slice(0, 200) : 'it gave no reason';
    const is = (...codes: unknown[]): boolean => codesOf(cause).some((code) => codes.includes(code));
    if (is(...DECLINED) || /\buser (rejected|denied|declined|cancell?ed)/i.test(text)) throw new WalletError(`You declined in ${wallet.name}. Nothing was signed.`, true);
    const failed = `${wallet.name} did not ${what}: ${text}`;
    if (is(BUSY)) throw new WalletError(`${failed} (open the wallet, which may be waiting for you)`, false);
    if (is(...DISCONNECTED)) throw new WalletError(`${failed} (unlock the wallet and connect it to this page)`, false);
    if (method === 'eth_signTransaction') throw cannotSign(wallet, is(...UNSUPPORTED, INVALID_PARAMS) ? `it answered “${text}”` : text);
    throw method === 'eth_signTypedData_v4' && is(...UNSUPPORTED) ? new UnableWallet(failed, UNSUPPORTED_REQUEST) : new WalletError(failed, false);
  }
}

/** Returns null for an error that is not the owner's refusal, and throws a refusal again. */
export function unlessDeclined(error: unknown): null {
  if (error instanceof WalletError && error.declined) throw error;
  return null;
}
