// One payment, from the order to its quorum.
import { computed, signal } from '@preact/signals';
import { exclusively } from '../../peer/exclusively.ts';
import * as api from '../api/client.ts';
import { certified, failed } from '../payments/view.ts';
import { parseRequest, requestURI, type PaymentRequest } from '../request/request.ts';
import { noteSigned } from '../state/signed.ts';
import { clock, link, moneyOf, network, payments, putPayments, tabPeer } from '../state/store.ts';
import { setWalletAccount, type Payer } from './accounts.ts';
import { notePaid, paidFor } from './once.ts';
import type { Checked } from './signing.ts';
import { UnableWallet, unableWallets, type Wallet } from './wallet.ts';
import { AccountChanged, prepareWallet } from './walletsigner.ts';
import { errorText } from './words.ts';

export interface Order {
  payer: Payer;
  to: string;
  asset: string;
  amount: bigint;
  /** Text of which the payment has the SHA-256; empty for none. */
  note: string;
  /** The highest fee to sign, in token units; 50,000 by default. */
  maxFee?: bigint | undefined;
  /** Who sends it: the aggregator for the visitor, or this tab as a peer. */
  via: 'aggregator' | 'tab';
  /** The request that it pays; null for none. */
  request: PaymentRequest | null;
  /** The payment for that request that the payer knows of and pays beside, by its tx id; null for none. */
  before: string | null;
}

/** What an order was, once it needs no key any more. */
export interface Ordered extends Pick<Order, 'to' | 'asset' | 'amount' | 'maxFee' | 'request' | 'before'> {
  from: string;
}

export type Sending =
  | { state: 'idle' }
  | { state: 'busy'; doing: string }
  /** It is signed and was handed over. unheard says why nobody has answered that; null if somebody has. */
  | { state: 'sent'; order: Ordered; id: string; explain: string; unheard: string | null }
  /** A wallet that cannot sign payments has sent an ordinary transfer instead. */
  | { state: 'transferred'; hash: string }
  /** behind is the tx id of the payment that has to get its quorum first, by what the problem says; null for none. */
  | { state: 'failed'; order: Ordered; problem: string; code: string; hint: string | null; behind: string | null };

export const sending = signal<Sending>({ state: 'idle' });

/** Where the payment that this tab signed last is kept until it is certified, so that a reload loses no sight of it. */
const LAST = 'allegro/last';

/** A payment as it is kept; signed and envelope are null if the tab sent it as a peer, which keeps it itself. */
interface Last {
  id: string;
  from: string;
  to: string;
  asset: string;
  amount: string;
  request: string | null;
  before: string | null;
  signed: string | null;
  envelope: string | null;
}

/** Shows the payment again that was on its way when the page was left, and hands it over again if nobody knows it. */
export function restoreLast(): void {
  if (sending.value.state !== 'idle') return;
  try {
    const { id, signed, envelope, ...last } = JSON.parse(sessionStorage.getItem(LAST) ?? '') as Last;
    const order = { ...last, amount: BigInt(last.amount), request: last.request === null ? null : parseRequest(last.request) };
    const handed = signed !== null && envelope !== null;
    const unheard = `The page was reloaded before a response arrived.${handed ? '' : ' Join under Network, so that this tab sends it again.'}`;
    sending.value = { state: 'sent', order, id, explain: '', unheard };
    if (handed) void pursue(order, id, () => api.submit(signed, envelope, WAIT_MS));
  } catch {
    // There is none, or the browser keeps nothing.
  }
}

/** Forgets a payment that needs no more care. */
export function forgetLast(id: string): void {
  try {
    if (sessionStorage.getItem(LAST)?.includes(id)) sessionStorage.removeItem(LAST);
  } catch {
    // The browser keeps nothing.
  }
}

/** How long the page waits for a quorum before it says that it is still missing. */
const WAIT_MS = 5000;

/** Sends an order; {@link sending} tells how it goes. */
export async function send(order: Order): Promise<void> {
  if (sending.value.state === 'busy') return;
  sending.value = { state: 'busy', doing: 'Waiting for any other window to finish paying from this account …' };
  try {
    sending.value = await (order.request ? payRequest(order, order.request) : pay(order));
  } catch (problem) {
    sending.value = HAS_AGGREGATOR && order.payer.kind === 'wallet' ? walletFailure(order.payer.wallet, ordered(order), problem) : failure(ordered(order), problem);
  }
}

/** Records what a failure reveals about the wallet that was to sign. */
function walletFailure(wallet: Wallet, order: Ordered, cause: unknown): Sending {
  if (cause instanceof AccountChanged) setWalletAccount(wallet, cause.address);
  if (!(cause instanceof UnableWallet)) return failure(order, cause);
  const problem = `${wallet.name} cannot pay this way, because ${cause.reason}. You can pay by an ordinary transfer instead.`;
  unableWallets.value = new Map(unableWallets.value).set(wallet.id, problem);
  return { state: 'failed', order, problem, code: cause.code, hint: cause.message, behind: null };
}

const ordered = ({ payer, to, asset, amount, maxFee, request, before }: Order): Ordered => ({ from: payer.address, to, asset, amount, maxFee, request, before });

/** Pays while no other window of this browser pays from the account: two payments for one place in it would be held against the payer. */
function pay(order: Order): Promise<Sending> {
  return exclusively(`allegro/account/${order.payer.address.toLowerCase()}`, () => (HAS_AGGREGATOR && order.via === 'aggregator' ? sendByAggregator(order, true) : sendFromTab(order)));
}

/** Pays for a request, unless another tab of this browser has done so since the payer looked. */
async function payRequest(order: Order, request: PaymentRequest): Promise<Sending> {
  return exclusively(`allegro/${requestURI(request)}`, async () => {
    if (paidFor(request) !== order.before) throw new Error('Another tab of this browser has just paid the request.');
    try {
      return await pay(order);
    } catch (problem) {
      notePaid(request, order.before);
      throw problem;
    }
  });
}

function failure(order: Ordered, cause: unknown): Sending {
  const first = [...payments.value.values()].find((p) => !certified(p) && !failed(p) && String(cause).includes(p.id));
  return {
    state: 'failed', order, problem: textOf(cause, order), code: cause instanceof Error && 'code' in cause ? String(cause.code) : '',
    hint: cause instanceof api.APIError ? cause.hint : null, behind: first?.id ?? null,
  };
}

const textOf = (cause: unknown, { asset }: Ordered): string => errorText(cause, (units) => moneyOf(units, asset));

/** Keeps that a payment is signed, before anybody else learns of it. */
function keep(order: Order, id: string, signed: string | null, envelope: string | null): void {
  const { request, amount, maxFee: _, ...rest } = ordered(order);
  noteSigned(id, clock.now());
  if (request) notePaid(request, id);
  const last: Last = { id, ...rest, amount: String(amount), request: request && requestURI(request), signed, envelope };
  try {
    sessionStorage.setItem(LAST, JSON.stringify(last));
  } catch {
    // A browser that keeps nothing loses sight of the payment with a reload: no reason not to pay.
  }
}

async function sendFromTab(order: Order): Promise<Sending> {
  const { payer, to, asset, amount, note } = order;
  const peer = tabPeer.value;
  if (!peer) throw new Error('This tab is not a peer yet: join under Network first.');
  if (payer.kind === 'wallet') throw new Error('A browser wallet can only pay through the aggregator.');
  sending.value = { state: 'busy', doing: 'Planning, signing and sending in this tab …' };
  const { fromHex } = await import('../../verifier/index.ts');
  const id = await peer.pay({ key: fromHex(payer.key), to: to.toLowerCase(), asset: asset.toLowerCase(), amount, note, maxFee: order.maxFee, onSigned: (txId) => keep(order, txId, null, null) });
  await heardByAggregator(id);
  return { state: 'sent', order: ordered(order), id, explain: 'This tab planned it from the certificates that it holds, signed it and sent it to the validators itself.', unheard: null };
}

/**
 * Waits until the aggregator, if there is one, tells of a payment that this tab has sent, but for no
 * longer than for a quorum: before, it would plan another window's payment for the same place.
 */
async function heardByAggregator(id: string): Promise<void> {
  const heard = computed(() => link.value !== 'live' || Boolean(payments.value.get(id)?.document));
  let stop = () => {};
  await new Promise<void>((resolve) => {
    setTimeout(resolve, WAIT_MS);
    stop = heard.subscribe((yes) => { if (yes) resolve(); });
  });
  stop();
}

/** Signs a checked plan. The signing module is loaded on demand. */
type Signer = (signing: typeof import('./signing.ts'), checked: Checked) => Promise<string>;

/** Returns the payer's signer, once a wallet is ready to sign for the chain. */
async function signerOf(payer: Payer, chain: bigint): Promise<Signer> {
  if (payer.kind !== 'wallet') return async (signing, checked) => signing.sign(checked, (await import('../../verifier/index.ts')).fromHex(payer.key));
  const { wallet } = payer;
  sending.value = { state: 'busy', doing: `Waiting for ${wallet.name} …` };
  const [sign, { acceptAnswer }] = await Promise.all([prepareWallet(wallet, payer.address, chain), import('./answer.ts')]);
  return (signing, checked) => {
    sending.value = { state: 'busy', doing: `Waiting for ${wallet.name} to sign …` };
    return sign(signing.walletRequest(checked), (answer) => acceptAnswer(checked, answer));
  };
}

/** again says whether the payment is planned and signed anew if another one has taken its place meanwhile. */
async function sendByAggregator(order: Order, again: boolean): Promise<Sending> {
  const { payer, to, asset, amount, note } = order;
  const file = network.value;
  if (!file) throw new Error('The network file has not been loaded yet.');
  const sign = await signerOf(payer, BigInt(file.chain.id));
  sending.value = { state: 'busy', doing: 'Preparing the payment …' };
  const [signing, plan] = await Promise.all([
    import('./signing.ts'), api.prepare({ from: payer.address, to, asset, amount: amount.toString(), note }),
  ]);
  const checked = signing.check(plan, { from: payer.address, to, asset, amount, note, maxFee: order.maxFee }, file);
  const signed = await sign(signing, checked);
  keep(order, checked.txId, signed, plan.envelope);
  sending.value = { state: 'busy', doing: 'Waiting for the validators …' };
  const explain = checked.envelope.parents.length > 0 ? 'It uses money that had only just come in, without waiting for the chain.' : '';
  const sent = { state: 'sent', order: ordered(order), id: checked.txId, explain, unheard: null } as const;
  const handOver = () => api.submit(signed, plan.envelope, WAIT_MS);
  try {
    await handOver();
    // On a slow line the stream tells of the payment seconds later. A failure here is no refusal: the page waits for the stream.
    const known = payments.value.has(sent.id) ? null : await api.payment(sent.id).catch(() => null);
    if (known && !payments.value.has(sent.id)) putPayments([known]);
    return sent;
  } catch (problem) {
    if (await wasRefused(checked.txId, problem)) {
      forgetLast(checked.txId);
      if (again && problem instanceof api.APIError && problem.code === 'NONCE_SEQ_TOO_LOW') return sendByAggregator(order, false);
      throw problem;
    }
    void pursue(sent.order, checked.txId, handOver);
    return { ...sent, unheard: textOf(problem, sent.order) };
  }
}

/**
 * Whether the aggregator refused a payment and told nobody of it. Any other failure leaves open
 * what became of it: the answer may have been lost behind the payment.
 */
async function wasRefused(id: string, problem: unknown): Promise<boolean> {
  try {
    putPayments([await api.payment(id)]);
    return false;
  } catch (cause) {
    const refused = problem instanceof api.APIError && problem.code !== '' && problem.status >= 400 && problem.status < 500;
    return refused && cause instanceof api.APIError && cause.status === 404;
  }
}

/** How long the page waits before it hands a payment over again, doubled each time. */
const RETRY_MS = 1000;
const MAX_RETRY_MS = 15_000;

/**
 * Hands a payment over again until somebody tells of it. That cannot pay twice: the same bytes are
 * the same payment. It ends when another one is ordered, which may take the place of this one in the
 * account: two for one place would be held against the payer.
 */
async function pursue(order: Ordered, id: string, handOver: () => Promise<unknown>): Promise<void> {
  const isLast = () => sending.value.state === 'sent' && sending.value.id === id;
  for (let pause = RETRY_MS; ; pause = Math.min(2 * pause, MAX_RETRY_MS)) {
    await new Promise((resolve) => { setTimeout(resolve, pause); });
    if (payments.value.has(id) || !isLast()) return;
    const problem = await handOver().then(() => null, (cause: unknown) => cause);
    if (!(await wasRefused(id, problem))) continue;
    forgetLast(id);
    if (order.request && paidFor(order.request) === id) notePaid(order.request, order.before);
    if (isLast()) sending.value = failure(order, problem);
    return;
  }
}
