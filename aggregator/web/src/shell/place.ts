// Where the visitor is on a screen. A new screen begins at its heading, which a screen reader then reads out;
// Back and Forward return to the scroll position and the link that were left.

interface Place {
  y: number;
  /** Selects the link that had the focus; null if none had. */
  link: string | null;
}

/** More entries than a browser keeps in a tab's history. */
const MAX_PLACES = 100;

/** The id of the present entry of the history. */
function entry(): number {
  if (typeof history.state !== 'number') history.replaceState(Math.random(), '');
  return history.state as number;
}

function here(): Place {
  const href = document.activeElement?.closest('main a')?.getAttribute('href');
  return { y: scrollY, link: href ? `main a[href="${CSS.escape(href)}"]` : null };
}

/** Calls show whenever the address changes, and takes the visitor to the right place on that screen. */
export function keepPlaces(show: () => void): void {
  const places = new Map<number, Place>();
  let current = entry();
  let wanted: Place = { y: 0, link: null };
  let given: Element | null = null;
  const arrive = () => {
    if (![given, document.body].includes(document.activeElement)) return stop(); // the visitor has moved on
    const link = wanted.link === null ? null : document.querySelector<HTMLElement>(wanted.link);
    (link ?? document.querySelector<HTMLElement>('main h1'))?.focus({ preventScroll: true });
    given = document.activeElement;
    if (wanted.y > 0) scrollTo(0, wanted.y);
    if (!document.querySelector('main .loading')) stop();
  };
  // A screen may come in parts: first its code, then what it asks the aggregator for.
  const observer = new MutationObserver(arrive);
  const stop = () => observer.disconnect();
  for (const type of ['wheel', 'touchmove']) addEventListener(type, () => { wanted = { ...wanted, y: 0 }; }, { passive: true });
  addEventListener('pagehide', () => { history.scrollRestoration = 'auto'; }); // after a reload only the browser knows the place
  addEventListener('pageshow', () => { history.scrollRestoration = 'manual'; });
  addEventListener('hashchange', () => {
    stop();
    places.set(current, here());
    for (const old of [...places.keys()].slice(0, -MAX_PLACES)) places.delete(old);
    current = entry();
    wanted = places.get(current) ?? { y: 0, link: null };
    given = document.activeElement;
    show();
    scrollTo(0, 0);
    setTimeout(() => { // once the screen is drawn
      observer.observe(document.body, { childList: true, subtree: true });
      arrive();
    });
  });
}
