// The HTTP API of an aggregator, as far as a wallet uses it.
import type { Fields } from '../../verifier/fields.ts';
import type { Network } from '../../verifier/network.ts';
import type { QC } from '../../verifier/qc.ts';
import { withWebCrypto } from '../verifier/webcrypto.ts';
import { sleep, within } from './abort.ts';

/** The longest answer that is read, in bytes. */
const MAX_ANSWER = 16 << 20;

/** How long a program waits before it asks again, in milliseconds. */
const AGAIN = 1000;

/** The plan that an aggregator answers with, as far as a wallet uses it. */
export interface Plan {
  tx_id: string;
  envelope: string;
  signing_hash: string;
}

/** What is submitted. The same bytes may be sent any number of times. */
export interface Submission {
  signed_tx: string;
  envelope: string;
}

/** How far a payment came. */
export interface Progress {
  tx_id: string;
  stage: string;
  qc_formed: boolean;
}

/** What an aggregator answered instead: its code says what to do, retryable whether to wait. */
export class Refused extends Error {
  readonly status: number;
  readonly code: string;
  /** The amounts and times in the message, if the aggregator sent them. */
  readonly fields?: Fields | undefined;

  constructor(status: number, code: string, message: string, fields?: Fields) {
    super(message);
    this.name = 'Refused';
    this.status = status;
    this.code = code;
    this.fields = fields;
  }

  get retryable(): boolean {
    return RETRYABLE.includes(this.code);
  }
}

/** Codes after which the same bytes may succeed later (docs/integrators.md, Refusals). */
export const RETRYABLE = [
  'NONCE_SEQ_TOO_HIGH', 'INSUFFICIENT_FUNDS', 'RECEIVE_POLICY', 'MISSING_PARENT_QC', 'TEMPORARY_UNAVAILABLE',
  'FEE_TOO_LOW', 'SPONSOR_UNFUNDED', 'BUDGET_EXHAUSTED', 'PAYER_LIMIT', 'SETTLEMENT_BACKLOG',
  'NO_QC', 'RATE_LIMITED', 'BUSY', 'NOT_READY', 'DEADLINE',
];

/** Submits until the QC has formed. A time-out says nothing about the payment: the same bytes go out again. */
export async function submit(url: string, { signed_tx, envelope }: Submission, attempts = 10, signal?: AbortSignal): Promise<Progress> {
  for (let attempt = 1; ; attempt++) {
    try {
      const progress = await request<Progress>(`${url}/api/v1/submit-raw-tx?wait=certified&timeout_ms=5000`, { signed_tx, envelope }, {}, signal);
      if (progress.qc_formed || attempt >= attempts) return progress;
    } catch (problem) {
      signal?.throwIfAborted();
      if (!passing(problem) || attempt >= attempts) throw problem;
      await pause(signal);
    }
  }
}

/** Asks until there is an answer, or none that time could change. */
export async function patiently<T>(ask: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  for (;; await pause(signal)) {
    try {
      return await ask();
    } catch (problem) {
      signal?.throwIfAborted();
      if (!passing(problem)) throw problem;
    }
  }
}

/** Whether the same request may succeed later: nobody answered it, or somebody said so. */
export function passing(problem: unknown): boolean {
  return problem instanceof Refused ? problem.retryable : problem instanceof TypeError || problem instanceof DOMException;
}

export const pause = (signal?: AbortSignal) => sleep(AGAIN, signal);

/** Returns null if a refusal says that the aggregator lacks a payment or its QC, and throws any other problem. */
export function missing(problem: unknown): null {
  if (problem instanceof Refused && (problem.code === 'NOT_FOUND' || problem.code === 'NO_QC')) return null;
  throw problem;
}

/** Fetches the QC of a payment and verifies it: votes, payer's signature, weight, and that it is of this payment. It throws if anything is wrong. */
export async function fetchQC(url: string, made: Network, txId: string, signal?: AbortSignal): Promise<QC> {
  const text = await fetchText(`${url}/api/v1/payments/${txId}/qc`, {}, 15_000, signal);
  const qc = await withWebCrypto(() => made.parseQCFile(text));
  if (qc.tx.id !== txId) throw new Error(`the aggregator sent the QC of ${qc.tx.id} instead of ${txId}`);
  return qc;
}

/** Gets a JSON document, or posts a body for one. */
export async function request<T>(address: string, body?: object, headers: Record<string, string> = {}, signal?: AbortSignal): Promise<T> {
  const init = body === undefined ? {} : { method: 'POST', headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify(body) };
  return JSON.parse(await fetchText(address, init, 30_000, signal)) as T;
}

function fetchText(address: string, init: RequestInit, timeout: number, signal: AbortSignal | undefined): Promise<string> {
  return within(timeout, signal, async (limited) => {
    const response = await fetch(address, { ...init, signal: limited });
    if (!response.ok) throw await refusalOf(response);
    return textOf(response);
  });
}

async function textOf(response: Response): Promise<string> {
  const reader = response.body?.getReader();
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  for (let size = 0; size <= MAX_ANSWER;) {
    const chunk = (await reader?.read())?.value;
    if (!chunk) return new Blob(chunks).text();
    chunks.push(chunk);
    size += chunk.length;
  }
  await reader?.cancel();
  throw new Error(`the response from ${response.url} is longer than ${MAX_ANSWER} bytes`);
}

export async function refusalOf(response: Response): Promise<Refused> {
  const { status, url } = response;
  const text = await textOf(response);
  try {
    const { code, error, fields } = JSON.parse(text) as { code?: unknown; error: string; fields?: Fields };
    if (typeof code === 'string') return new Refused(status, code, error, fields);
  } catch {
    // A proxy answers with a page of its own while the aggregator behind it restarts.
  }
  return new Refused(status, [429, 502, 503, 504].includes(status) ? 'BUSY' : 'INTERNAL', `${url} returned status ${status} without an aggregator's error body`);
}
