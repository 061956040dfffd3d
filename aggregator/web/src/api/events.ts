// The aggregator's events. Over HTTP/1.1 a browser opens six connections to a server: with a stream
// for each, the seventh tab would wait for ever. So all tabs of the page share one.

/** What a page is told: an event with its data, or how the stream itself is. */
export type Told = { type: 'open' | 'lost' } | { type: (typeof TYPES)[number]; data: string };

const TYPES = ['payment', 'head', 'validator_head', 'peer', 'reset'] as const;

/** A stream that the browser has given up is opened anew after this time, doubled each time. */
const RETRY_MS = 1000;
const MAX_RETRY_MS = 15_000;

/** Opens the stream at url, again whenever it ends, and tells what comes. The returned function ends that. */
export function listen(url: string, tell: (told: Told) => void): () => void {
  let retry = RETRY_MS;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let source: EventSource;
  const open = () => {
    source = new EventSource(url);
    source.onopen = () => {
      retry = RETRY_MS;
      tell({ type: 'open' });
    };
    source.onerror = () => {
      tell({ type: 'lost' });
      if (source.readyState !== EventSource.CLOSED) return; // it tries again by itself
      timer = setTimeout(open, retry);
      retry = Math.min(retry * 2, MAX_RETRY_MS);
    };
    for (const type of TYPES) source.addEventListener(type, (event) => tell({ type, data: (event as MessageEvent<string>).data }));
  };
  open();
  return () => {
    clearTimeout(timer);
    source.close();
  };
}

/** A tab's share in the events. renew replaces a connection that has died without a word. */
export interface Subscription {
  leave: () => void;
  renew: () => void;
}

/** A stream of the tab's own. It is held only while the tab is visible, which leaves the connections to those that are. */
function alone(url: string, tell: (told: Told) => void): Subscription {
  let stop = () => {};
  const renew = () => {
    stop();
    if (!document.hidden) stop = listen(url, tell);
  };
  document.addEventListener('visibilitychange', renew);
  renew();
  const leave = () => {
    document.removeEventListener('visibilitychange', renew);
    stop();
  };
  return { leave, renew };
}

/**
 * Listens by a worker that all tabs of the page have in common, and that lives as long as any of them. Some
 * phones have no such workers, and a browser that keeps no site data starts none: there each tab listens alone.
 */
export function share(url: string, tell: (told: Told) => void): Subscription {
  let worker: SharedWorker;
  try {
    worker = new SharedWorker(new URL('./events.worker.ts', import.meta.url), { type: 'module', name: url });
  } catch {
    return alone(url, tell);
  }
  const { port } = worker;
  const leave = () => {
    worker.onerror = null;
    port.postMessage('leave');
    port.close();
    removeEventListener('pagehide', leave);
  };
  const subscription = { leave, renew: () => port.postMessage('renew') };
  addEventListener('pagehide', leave); // the worker is not told of a tab that is gone
  port.onmessage = (event: MessageEvent<Told>) => tell(event.data);
  worker.onerror = () => {
    leave();
    Object.assign(subscription, alone(url, tell));
  };
  return subscription;
}
