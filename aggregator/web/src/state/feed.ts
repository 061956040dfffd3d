// The aggregator's events, from the first load on.
import { batch, effect } from '@preact/signals';
import { factsOf } from '../../peer/stage.ts';
import * as api from '../api/client.ts';
import { share, type Subscription, type Told } from '../api/events.ts';
import type { ChainHead, Head, Payment, ValidatorHead } from '../api/documents.ts';
import { now } from '../shell/ticker.ts';
import { Pulse } from './pulse.ts';
import * as store from './store.ts';

const EVENTS = `${api.BASE}/events?types=payment,head,validator_head,peer`;
/** A first load that did not work is tried again after this time, doubled each time. */
const RETRY_MS = 1000;
const MAX_RETRY_MS = 15_000;
const FRAME_MS = 16;
/** After a block it is asked who is in office, but not more often than this. */
const OFFICE_MS = 10_000;

/**
 * Follows the aggregator for as long as the page lives. It subscribes before it looks up,
 * so nothing falls in between. onPeer is called when a peer changed, onLoaded with the
 * milliseconds that the first load took.
 */
export class Feed {
  #subscription: Subscription | null = null;
  /** How many loads have begun: only the last one counts. */
  #loads = 0;
  /** How often in a row the aggregator had a block that the stream has not told of. */
  #missed = 0;
  /** Whether events were lost since the last load. */
  #gap = false;
  readonly #pulse = new Pulse(() => this.#probe(), (hung) => {
    if (hung) store.link.value = 'lost';
    else void this.#load();
  });
  #retry = RETRY_MS;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #pending: Payment[] = [];
  /** Payments that events told of since the last load began, and whether one told of a block. */
  readonly #told = new Set<string>();
  #blockTold = false;
  /** When the block came after which it was asked last who is in office. */
  #officeAsked = 0;
  readonly #onPeer: () => void;
  readonly #onLoaded: (ms: number) => void;

  constructor(onPeer: () => void, onLoaded: (ms: number) => void) {
    this.#onLoaded = onLoaded;
    this.#onPeer = onPeer;
  }

  start(): void {
    effect(() => {
      if (api.cut.value) this.#cut();
      else this.#open();
    });
    setInterval(() => { if (!document.hidden && !api.cut.value) void this.#pulse.tick(); }, 1000);
    // A page that the browser brings back as it was has left the stream.
    addEventListener('pageshow', ({ persisted }) => {
      if (persisted && !api.cut.value) this.#open();
    });
  }

  #cut(): void {
    this.#close();
    store.link.value = 'cut';
  }

  #close(): void {
    clearTimeout(this.#timer);
    this.#subscription?.leave();
    this.#subscription = null;
  }

  #open(): void {
    this.#close();
    this.#subscription = share(new URL(EVENTS, document.baseURI).href, (told) => this.#hear(told));
  }

  #hear(told: Told): void {
    if (told.type !== 'lost') this.#pulse.heard();
    switch (told.type) {
      case 'open':
        void this.#load();
        break;
      case 'lost':
        store.link.value = 'lost';
        break;
      case 'payment':
        this.#take(JSON.parse(told.data) as Payment);
        break;
      case 'head':
        this.#block(JSON.parse(told.data) as Head);
        break;
      case 'validator_head':
        store.putValidatorHead(JSON.parse(told.data) as ValidatorHead);
        break;
      case 'peer':
        this.#onPeer();
        break;
      case 'reset':
        this.#gap = true;
        void this.#load();
    }
  }

  #block(head: Head): void {
    const seen = Number(head.seen_unix_micros) / 1000;
    store.clock.arrived(seen);
    this.#blockTold = true;
    this.#missed = 0;
    store.putBlock(head);
    if (store.committee.value === null || seen - this.#officeAsked < OFFICE_MS) return; // the first load asks for it
    this.#officeAsked = seen;
    void this.#askOffice();
  }

  /** Takes payments in batches, so that a busy network costs one drawing per frame. */
  #take(p: Payment): void {
    this.#told.add(p.tx_id);
    if (this.#pending.push(p) > 1) return;
    setTimeout(() => {
      store.putPayments(this.#pending);
      this.#pending = [];
    }, FRAME_MS);
  }

  /** Asks who is in office and whom the aggregator reaches. If another committee has taken over, all is loaded anew. */
  async #askOffice(): Promise<void> {
    try {
      const committee = await api.committee();
      if (committee.id === store.committee.value?.id) store.committee.value = committee;
      else await this.#load();
    } catch {
      // The page says that the aggregator is silent; what it told last stays.
    }
  }

  /** Asks an aggregator whose stream is quiet for its height, and reports whether it answered. */
  async #probe(): Promise<boolean> {
    try {
      const head = await api.chainHead();
      if (this.#loads === 0) void this.#load(); // something on the way holds the stream back
      const behind = store.link.value === 'live' && head.observed_unix_micros !== null && head.block_height > (store.latest.value?.height ?? 0);
      this.#missed = behind ? this.#missed + 1 : 0;
      if (this.#missed === 2) { // once, the event may be on its way
        this.#subscription?.renew();
        void this.#load();
      }
      return true;
    } catch (problem) {
      return problem instanceof api.APIError && problem.status !== 0 && problem.code !== ''; // a refusal of its own, not a proxy's
    }
  }

  async #load(): Promise<void> {
    clearTimeout(this.#timer);
    this.#told.clear();
    this.#blockTold = false;
    const load = ++this.#loads;
    const current = () => load === this.#loads && !api.cut.value;
    const begun = performance.now();
    try {
      const [network, committee, head, page, demo] = await Promise.all([
        api.network(), api.committee(), api.chainHead().then((h) => ({ ...h, came: performance.now() })), api.payments(), api.demoAccounts(),
      ]);
      if (!current()) return;
      if (store.network.value === null) {
        this.#pulse.allowFor(performance.now() - begun);
        this.#onLoaded(performance.now() - begun);
      }
      batch(() => {
        if (this.#gap) {
          store.forgetChain(this.#told, this.#blockTold);
          store.reset.value = true;
          this.#gap = false;
        }
        store.network.value = network;
        store.committee.value = committee;
        store.demoAccounts.value = demo;
        setClock(head, performance.now() - head.came);
        // What an event told meanwhile is newer than what was asked for.
        if (head.observed_unix_micros !== null && !this.#blockTold) {
          store.putBlock({ height: String(head.block_height), seen_unix_micros: head.observed_unix_micros });
        }
        for (const m of committee.members) if (m.head) store.putValidatorHead(m.head);
        store.putPayments(page.payments.filter((p) => !this.#told.has(p.tx_id)));
        store.loadProblem.value = null;
      });
      store.link.value = 'live'; // last, or the log would take the payments for news
      this.#retry = RETRY_MS;
      this.#missed = 0;
      void this.#catchUp(page.payments, current);
    } catch (problem) {
      if (!current()) return;
      store.loadProblem.value = problem instanceof api.APIError && problem.status !== 0 ? `Its last response was “${problem.message}”.` : null;
      store.link.value = 'lost';
      this.#timer = setTimeout(() => void this.#load(), this.#retry);
      this.#retry = Math.min(this.#retry * 2, MAX_RETRY_MS);
    }
  }

  /** Asks, one by one, for the unfinished payments that the page holds beyond those just loaded: their events may be lost. */
  async #catchUp(loaded: Payment[], current: () => boolean): Promise<void> {
    for (const { id, stage, document } of store.recent.value) {
      if (!current()) return;
      if (!document || factsOf(stage).over || this.#told.has(id) || loaded.some((p) => p.tx_id === id)) continue;
      const fresh = await api.payment(id).catch(() => null); // what was told last stays
      if (fresh && current() && !this.#told.has(id)) store.putPayments([fresh]);
    }
  }
}

/** Sets the page's clock by an answer that came some milliseconds ago. When the next block is due tells the aggregator's time exactly. */
function setClock(head: ChainHead & { date: number }, age: number): void {
  if (head.next_block_eta_ms === null) store.clock.assume((head.date || head.unix_millis) + age);
  else store.clock.arrived(Number(head.observed_unix_micros) / 1000 + store.blockTime.value - head.next_block_eta_ms + age);
  now.value = store.clock.now();
}
