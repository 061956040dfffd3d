// Notices an aggregator that hangs: its connections stay open, so the browser reports nothing.

/** Seconds of silence after which the aggregator is asked, and after which it is given up on a fast and on the slowest line. */
const ASK_AFTER = 2;
const LEAST_PATIENCE = 5;
const MOST_PATIENCE = 15;

/** Counts ticks and reads no clock, so that a tab that was asleep does not blame the aggregator. */
export class Pulse {
  #silent = 0;
  #patience = MOST_PATIENCE;
  #asking = false;
  #hung = false;
  readonly #ask: () => Promise<boolean>;
  readonly #onChange: (hung: boolean) => void;

  /** ask reports whether the aggregator answered a question. */
  constructor(ask: () => Promise<boolean>, onChange: (hung: boolean) => void) {
    this.#ask = ask;
    this.#onChange = onChange;
  }

  /** Takes how long the first load took: answers queue on a slow line. */
  allowFor(loadMS: number): void {
    this.#patience = Math.min(LEAST_PATIENCE + Math.floor(3 * loadMS / 1000), MOST_PATIENCE);
  }

  /** Takes a sign of life. */
  heard(): void {
    this.#silent = 0;
    this.#set(false);
  }

  /** To be called once a second. */
  async tick(): Promise<void> {
    if (++this.#silent >= this.#patience) this.#set(true);
    if (this.#silent < ASK_AFTER || this.#asking) return;
    this.#asking = true;
    const answered = await this.#ask();
    this.#asking = false;
    if (answered) this.heard();
  }

  #set(hung: boolean): void {
    if (hung === this.#hung) return;
    this.#hung = hung;
    this.#onChange(hung);
  }
}
