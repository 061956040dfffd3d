// Follows the status of a request, which the aggregator computes.
import { effect, signal } from '@preact/signals';
import * as api from '../api/client.ts';
import type { InvoiceStatus } from '../api/documents.ts';
import { paidFor } from '../pay/once.ts';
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

/** StatusFollower polls the status, and asks at once when an event changes a payment with the request's note. */
export class StatusFollower {
  readonly known = signal<Known>({ status: null, checked: false, problem: null });
  readonly #request: PaymentRequest;
  readonly #since: number;
  readonly #noteHash: string;
  #wake = (): void => {};
  #stopped = false;

  constructor(request: PaymentRequest, since: number, noteHash: string) {
    this.#request = request;
    this.#since = since;
    this.#noteHash = noteHash;
  }

  /** Keeps known up to date until the returned function is called. */
  follow(): () => void {
    let seen = '';
    const stop = effect(() => {
      const own = paidFor(this.#request);
      const related = [...payments.value.values()].filter((p) => p.stage !== null && (p.id === own || p.document?.note === this.#noteHash));
      const stages = related.map((p) => `${p.id} ${p.stage}`).join();
      if (stages !== seen) this.#wake();
      seen = stages;
    });
    void this.#poll();
    return () => {
      this.#stopped = true;
      stop();
    };
  }

  async #poll(): Promise<void> {
    while (!this.#stopped) {
      await new Promise<void>((next) => {
        let [asking, woken] = [true, false];
        this.#wake = () => {
          woken = true;
          if (!asking) next();
        };
        void this.#refresh().then(() => {
          asking = false;
          const { status, problem } = this.known.peek();
          const pause = problem !== null ? PAUSE_MS.failed : status?.complete === false ? PAUSE_MS.reading : PAUSE_MS.usual;
          setTimeout(next, woken ? 0 : pause);
        });
      });
    }
  }

  async #refresh(): Promise<void> {
    if (document.hidden) return;
    const { payee, asset, amount, note, expires } = this.#request;
    const own = note === '' ? paidFor(this.#request) : null;
    const before = this.known.peek();
    try {
      const status = await api.invoiceStatus(payee, {
        asset, amount: String(amount), note, since: isoTime(this.#since), ...(expires > 0n && { expires: isoTime(expires) }), ...(own !== null && { payment: own }),
      });
      this.known.value = { status, checked: before.checked || status.complete, problem: status.problem };
    } catch (cause) {
      this.known.value = { ...before, problem: cause instanceof Error ? cause.message : String(cause) };
    }
  }
}
