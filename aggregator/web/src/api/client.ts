// Requests to the aggregator that serves the page.
import { signal } from '@preact/signals';
import { parseEvents } from './stream.ts';
import type {
  Account, ChainHead, Committee, Condition, DemoAccount, DemoTakeBack, ErrorBody, Head, InvoiceStatus, NetworkJSON, Payment, PaymentPage, Peer, Prepared, Submitted, Topic,
} from './documents.ts';

/** Beside the page, which a proxy may serve below a path of its own. */
export const BASE = 'api/v1';

/** A question that a person waits for is answered within this time, or has failed. */
const TIMEOUT_MS = 15_000;

/**
 * True while the page asks no aggregator, because the visitor has cut it off to see what
 * this tab can do alone, or because it is carol.html, which has none. Every request then
 * fails at once.
 */
export const cut = signal(false);

/** What the aggregator answered instead of what was asked for. */
export class APIError extends Error {
  readonly status: number;
  readonly code: string;
  readonly hint: string | null;
  readonly fields: ErrorBody['fields'];

  constructor(status: number, code: string, message: string, hint: string | null, fields?: ErrorBody['fields']) {
    super(message);
    this.name = 'APIError';
    this.status = status;
    this.code = code;
    this.hint = hint;
    this.fields = fields;
  }
}

/** What it means that no answer came: status 0. */
const UNREACHABLE = 'UNREACHABLE';

async function request(path: string, init: RequestInit = {}, timeout = TIMEOUT_MS): Promise<Response> {
  if (cut.value) throw new APIError(0, UNREACHABLE, 'This page is not connected to an aggregator.', null);
  let response: Response;
  try {
    response = await fetch(BASE + path, { ...init, signal: AbortSignal.timeout(timeout) });
  } catch (cause) {
    const late = cause instanceof DOMException && cause.name === 'TimeoutError';
    throw new APIError(0, UNREACHABLE, late ? `The aggregator did not respond within ${timeout / 1000} s.` : 'The aggregator is not responding.', null);
  }
  if (response.ok) return response;
  throw await problemOf(response);
}

/** Reads the error document of an answer; one that has none still gets an error. */
async function problemOf(response: Response): Promise<APIError> {
  const text = await response.text();
  try {
    const body = JSON.parse(text) as Partial<ErrorBody>;
    if (typeof body.error === 'string') {
      return new APIError(response.status, String(body.code ?? ''), body.error, typeof body.hint === 'string' ? body.hint : null, body.fields);
    }
  } catch {
    // No JSON: whatever stands between here and the aggregator answered.
  }
  return new APIError(response.status, '', `The aggregator returned status ${response.status}: ${text.slice(0, 200) || response.statusText}`, null);
}

async function get<T>(path: string): Promise<T> {
  return (await (await request(path)).json()) as T;
}

async function post<T>(path: string, body: unknown, timeout?: number): Promise<T> {
  const init = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  return (await (await request(path, init, timeout)).json()) as T;
}

/** How many payments are asked for at once: about two seconds at 64 kbit/s. */
export const PAGE = 20;

/** The parameters of GET /payments. */
export type Filter = Partial<Record<'address' | 'block' | 'hash' | 'cursor' | 'since' | 'until', string>>;

export const network = () => get<NetworkJSON>('/network');
export const committee = () => get<Committee>('/committee');
export const payments = (filter: Filter = {}) => get<PaymentPage>(`/payments?${new URLSearchParams({ limit: String(PAGE), ...filter }).toString()}`);
export const payment = (id: string) => get<Payment>(`/payments/${id}`);
export const account = (address: string) => get<Account>(`/accounts/${address}`);
export const invoiceStatus = (payee: string, query: Record<string, string>) => get<InvoiceStatus>(`/accounts/${payee}/invoice?${new URLSearchParams(query).toString()}`);
export const peers = async () => (await get<{ peers: Peer[] }>('/p2p/peers')).peers;
export const topics = async () => (await get<{ topics: Topic[] }>('/p2p/topics')).topics;
export const health = async () => (await get<{ conditions: Condition[] }>('/health')).conditions;
export const heads = async (from: number, limit: number) => (await get<{ heads: Head[] }>(`/chain/heads?from=${from}&limit=${limit}`)).heads;
export const takeBack = () => get<DemoTakeBack>('/demo/take-back');
export const self = () => get<{ peer_id: string; addresses: string[] }>('/p2p/self');

/** The newest block, and the Date of that answer in Unix milliseconds, NaN if it has none. */
export async function chainHead(): Promise<ChainHead & { date: number }> {
  const response = await request('/chain/head');
  return { ...((await response.json()) as ChainHead), date: Date.parse(response.headers.get('Date') ?? '') };
}

/** The text of a payment's QC file, as the command line writes it. */
export const qcFile = async (id: string) => (await request(`/payments/${id}/qc`)).text();

/** The accounts of a demo, whose keys are public; none in any other network. */
export async function demoAccounts(): Promise<DemoAccount[]> {
  try {
    return (await get<{ accounts: DemoAccount[] }>('/demo/accounts')).accounts;
  } catch (problem) {
    if (problem instanceof APIError && problem.status === 404) return [];
    throw problem;
  }
}

export interface Order {
  from: string;
  to: string;
  /** Token units, decimal. */
  amount: string;
  asset: string;
  /** Text of which the payment has the SHA-256; empty for none. */
  note: string;
}

export const prepare = (order: Order) => post<Prepared>('/payments/prepare', { ...order, parents: 'auto' });

/** Hands a signed payment over and waits for its quorum, up to a time. */
export const submit = (signedTx: string, envelope: string, waitMS: number) =>
  post<Submitted>(`/submit-raw-tx?wait=certified&timeout_ms=${waitMS}`, { signed_tx: signedTx, envelope }, waitMS + TIMEOUT_MS);

/** A scene in a vault waits for several final blocks, which may be 12 s apart. */
const SCENE_MS = 300_000;

/** Plays the demo's scene; its events come as they happen until one ends it. */
export async function playScene(onEvent: (event: string, data: unknown) => void): Promise<void> {
  const response = await request('/demo/chained-flow', { method: 'POST', headers: { Accept: 'text/event-stream' } }, SCENE_MS);
  for await (const { event, data } of parseEvents(response.body)) onEvent(event, JSON.parse(data));
}
