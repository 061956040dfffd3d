// Follows the status of a request, which the aggregator computes.
import { effect, signal } from '@preact/signals';
import { noteHash } from '../../verifier/note.ts';
import * as api from '../api/client.ts';
import type { InvoiceStatus } from '../api/documents.ts';
import { paidFor } from '../pay/once.ts';
import { certified } from '../payments/view.ts';
import type { PaymentRequest } from '../request/request.ts';
import { payments } from '../state/store.ts';

/** Pauses between two calls: normally, while the aggregator reads old blocks, and after a failure. */
const PAUSE_MS = { usual: 1000, reading: 200, failed: 3000 };

/** Known is what the page knows about a request. */
export interface Known {
  /** The latest response; null before the first. */
  status: InvoiceStatus | null;
  /** Whether any response was complete. */
  checked: boolean;
  /** Why the status may be out of date or incomplete. */
  problem: string | null;
}

const isoTime = (seconds: number | bigint): string => new Date(Number(seconds) * 1000).toISOString();

/** StatusFollower polls the status, and asks at once when a payment with the request's note gets its QC. */
export class StatusFollower {
  readonly known = signal<Known>({ status: null, checked: false, problem: null });
  readonly #request: PaymentRequest;
  readonly #since: number;
  readonly #noteHash: string;
  /** Calls are numbered, so that a slow response never replaces a newer one. */
  #started = 0;
  #shown = 0;
  #stopped = false;

  constructor(request: PaymentRequest, since: number) {
    this.#request = request;
    this.#since = since;
    this.#noteHash = noteHash(request.note);
  }

  /** Keeps known up to date until the returned function is called. */
  follow(): () => void {
    let seen = '';
    const stop = effect(() => {
      const own = paidFor(this.#request);
      const ids = [...payments.value.values()].filter((p) => certified(p) && (p.id === own || p.document?.note === this.#noteHash)).map((p) => p.id).join();
      if (ids !== seen) void this.#refresh();
      seen = ids;
    });
    void this.#poll();
    return () => {
      this.#stopped = true;
      stop();
    };
  }

  async #poll(): Promise<void> {
    while (!this.#stopped) {
      await this.#refresh();
      const { status, problem } = this.known.peek();
      const pause = problem !== null ? PAUSE_MS.failed : status?.complete === false ? PAUSE_MS.reading : PAUSE_MS.usual;
      await new Promise((resolve) => { setTimeout(resolve, pause); });
    }
  }

  async #refresh(): Promise<void> {
    if (document.hidden) return;
    const { payee, asset, amount, note, expires } = this.#request;
    const own = note === '' ? paidFor(this.#request) : null;
    const call = ++this.#started;
    const update = await api.invoiceStatus(payee, {
      asset, amount: String(amount), note, since: isoTime(this.#since), ...(expires > 0n && { expires: isoTime(expires) }), ...(own !== null && { payment: own }),
    }).then(
      (status): Partial<Known> => ({ status, problem: status.problem, ...(status.complete && { checked: true }) }),
      (cause: unknown): Partial<Known> => ({ problem: cause instanceof Error ? cause.message : String(cause) }),
    );
    if (call < this.#shown) return;
    this.#shown = call;
    this.known.value = { ...this.known.peek(), ...update };
  }
}
