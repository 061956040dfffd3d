// What has come in for a request, whoever pays it: payments by the aggregator's events, transfers by asking.
import { effect, signal } from '@preact/signals';
import { factsOf } from '../../peer/stage.ts';
import { noteHash } from '../../verifier/note.ts';
import * as api from '../api/client.ts';
import type { Received } from '../api/documents.ts';
import { paidFor } from '../pay/once.ts';
import { ofDocument, type PaymentView } from '../payments/view.ts';
import type { PaymentRequest } from '../request/request.ts';
import { network, payments } from '../state/store.ts';
import { memosOf } from './memo.ts';
import { isFor } from './tally.ts';

/** Between two looks: as a rule, while the aggregator reads through old blocks, and after one that failed. */
const PAUSE_MS = { usual: 1000, reading: 200, failed: 3000 };
/** Anybody can pay with a note. The largest payments stay, so that tiny ones hide no real one. */
const MAX_PAYMENTS = 200;

export class Progress {
  readonly payments = signal<readonly PaymentView[]>([]);
  readonly transfers = signal<Received | null>(null);
  /** True once all that came before the page was opened has been looked at. */
  readonly complete = signal(false);
  /** Why the last look failed; null if it did not. */
  readonly problem = signal<string | null>(null);
  readonly #request: PaymentRequest;
  readonly #since: number;
  readonly #noteHash: string;
  /** The network file at the last listing. The page loads it anew whenever it may have missed events. */
  #listedWith: unknown = null;
  #stopped = false;

  constructor(request: PaymentRequest, since: number) {
    this.#request = request;
    this.#since = since;
    this.#noteHash = noteHash(request.note);
  }

  /** Keeps up to date until the returned function is called. */
  follow(): () => void {
    const stop = effect(() => this.#take([...payments.value.values()]));
    void this.#keepLooking();
    return () => {
      this.#stopped = true;
      stop();
    };
  }

  async #keepLooking(): Promise<void> {
    while (!this.#stopped) {
      if (!document.hidden) this.problem.value = await this.#look().then(() => null, (cause: Error) => cause.message);
      const pause = this.problem.peek() !== null ? PAUSE_MS.failed : this.complete.peek() ? PAUSE_MS.usual : PAUSE_MS.reading;
      await new Promise((resolve) => { setTimeout(resolve, pause); });
    }
  }

  async #look(): Promise<void> {
    const { payee, asset, note } = this.#request;
    const file = network.peek();
    if (this.#listedWith !== file) await this.#list();
    this.#listedWith = file;
    // On a busy network the page soon forgets a payment, and hears nothing of its end.
    for (const { id, stage } of this.payments.peek()) {
      if (!factsOf(stage).over && !payments.peek().has(id)) this.#take([ofDocument(await api.payment(id))]);
    }
    if (note !== '') this.transfers.value = await api.received(payee, { asset, memo: memosOf(note).join(), since: this.#sinceDate });
    this.complete.value = this.transfers.peek()?.complete ?? true;
  }

  get #sinceDate(): string {
    return new Date(this.#since * 1000).toISOString();
  }

  /** Without a note, a payment is known only to the browser that made it. */
  get #own(): string | null {
    return this.#request.note === '' ? paidFor(this.#request) : null;
  }

  async #list(): Promise<void> {
    if (this.#request.note === '') return;
    const filter: api.Filter = { address: this.#request.payee.toLowerCase(), hash: this.#noteHash, since: this.#sinceDate };
    while (!this.#stopped) {
      const page = await api.payments(filter);
      this.#take(page.payments.map((p) => payments.peek().get(p.tx_id) ?? ofDocument(p))); // events are newer
      if (page.next_cursor === null) return;
      filter.cursor = page.next_cursor;
    }
  }

  #take(some: readonly PaymentView[]): void {
    const own = this.#own;
    const found = some.filter((p) => p.id === own || isFor(p, this.#request, this.#noteHash, this.#since));
    if (found.length === 0) return;
    const byId = new Map([...this.payments.peek(), ...found].map((p) => [p.id, p]));
    this.payments.value = [...byId.values()].sort((a, b) => Number(b.amount - a.amount)).slice(0, MAX_PAYMENTS);
  }
}
