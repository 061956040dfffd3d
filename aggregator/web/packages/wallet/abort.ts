/** The option of every call that waits. */
export interface Cancellable {
  /** Ends the call, which then throws the signal's reason. */
  signal?: AbortSignal | undefined;
}

/** Returns a signal that aborts when one of the given ones does. @internal */
export function anyOf(...signals: (AbortSignal | undefined)[]): AbortSignal {
  return AbortSignal.any(signals.flatMap((signal) => signal ?? []));
}

/** Returns the outcome of work, or throws as soon as the signal aborts. The work is not stopped. @internal */
export function abortable<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const abort = (): void => reject(signal?.reason);
    work.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort));
    if (signal?.aborted) abort();
    else signal?.addEventListener('abort', abort, { once: true });
  });
}

/** Waits for a number of milliseconds. @internal */
export function sleep(millis: number, signal: AbortSignal | undefined): Promise<void> {
  let timer: ReturnType<typeof setTimeout>;
  return abortable(new Promise<void>((resolve) => { timer = setTimeout(resolve, millis); }), signal).finally(() => clearTimeout(timer));
}

/** Runs work with a signal that also aborts after a number of milliseconds. @internal */
export async function within<T>(millis: number, signal: AbortSignal | undefined, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  // Some versions of Node collect an AbortSignal.timeout that only AbortSignal.any refers to.
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(new DOMException(`there was no answer within ${millis} ms`, 'TimeoutError')), millis);
  try {
    return await work(anyOf(limit.signal, signal));
  } finally {
    clearTimeout(timer);
  }
}
