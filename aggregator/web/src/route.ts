// Which screen is shown: the part of the address behind the #.
import { signal } from '@preact/signals';
import { keepPlaces } from './shell/place.ts';

/** Where a list of payments begins: behind a cursor of the API, before a moment, or else at the newest. */
export interface Paging {
  cursor?: string;
  until?: string;
}

const PAGING = ['cursor', 'until'] as const;

export type Route =
  | { screen: 'live' }
  | { screen: 'payment'; id: string }
  | { screen: 'payments'; paging: Paging }
  | { screen: 'account'; address: string; paging: Paging }
  | { screen: 'block'; height: number; paging: Paging }
  | { screen: 'search'; text: string; paging: Paging }
  | { screen: 'pay'; request: string }
  | { screen: 'request'; request: string; since: number }
  | { screen: 'network' }
  | { screen: 'verify' }
  | { screen: 'how' }
  | { screen: 'unknown'; path: string };

/**
 * Reads an address such as #/payment/0x12…; #/peer is the network screen, which joins at once,
 * #/pay?request=allegro:… is Pay with a payment request, escaped or not, and #/request/SINCE/allegro:… that request's own page.
 */
export function parseRoute(hash: string): Route {
  const asked = /^#\/?pay\?request=(.*)$/s.exec(hash)?.[1];
  if (asked !== undefined) return { screen: 'pay', request: uriOf(asked) };
  const linked = /^#\/request\/(\d{1,10})\/(.*)$/s.exec(hash);
  if (linked) return { screen: 'request', request: uriOf(linked[2] ?? ''), since: Number(linked[1]) };
  const [path, query] = split(hash);
  const paging: Paging = Object.fromEntries([...query].filter(([name, value]) => value !== '' && PAGING.some((known) => known === name)));
  const [screen = '', id = ''] = path.replace(/^#\/?/, '').split('/');
  switch (screen) {
    case '':
      return { screen: 'live' };
    case 'payment':
      return /^0x[0-9a-f]{64}$/.test(id) ? { screen: 'payment', id } : { screen: 'unknown', path: hash };
    case 'payments':
      return { screen, paging };
    case 'account':
      return /^0x[0-9a-f]{40}$/i.test(id) ? { screen, address: id.toLowerCase(), paging } : { screen: 'unknown', path: hash };
    case 'block':
      return /^[1-9]\d{0,14}$/.test(id) ? { screen, height: Number(id), paging } : { screen: 'unknown', path: hash };
    case 'search':
      return { screen, text: query.get('q') ?? '', paging };
    case 'peer':
      return { screen: 'network' };
    case 'pay':
      return { screen, request: '' };
    case 'network':
    case 'verify':
    case 'how':
      return { screen };
    default:
      return { screen: 'unknown', path: hash };
  }
}

const uriOf = (text: string): string => (/^allegro:/i.test(text) ? text : decoded(text));

function split(hash: string): [string, URLSearchParams] {
  const [path = ''] = hash.split('?');
  return [path, new URLSearchParams(hash.slice(path.length))];
}

/** The address of another page of the same list. */
export function withPaging(hash: string, paging: Paging): string {
  const [path, query] = split(hash);
  for (const name of PAGING) {
    if (paging[name]) query.set(name, paging[name]);
    else query.delete(name);
  }
  return query.size === 0 ? path : `${path}?${query.toString()}`;
}

/** The run that an address asks for, ?run=<tx id>: the payment and all that rest on one another with it. */
export function runOf(search: string): string | null {
  const id = new URLSearchParams(search).get('run');
  return id !== null && /^0x[0-9a-f]{64}$/.test(id) ? id : null;
}

/** isCutLink reports whether an address is the link of a payment request that ends before its URI. */
export function isCutLink(search: string, hash: string): boolean {
  return search.startsWith('?len=') && hash !== '#/' && '#/request/'.startsWith(hash.replace(/\d+$/, ''));
}

/** What an escaped text stands for; a text that stands for nothing comes back as it is. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

export const route = signal<Route>({ screen: 'live' });

/** Follows the address. onPeer is called where the address asks this tab to be a peer. */
export function followRoute(onPeer: () => void): void {
  const read = () => {
    route.value = HAS_AGGREGATOR && isCutLink(location.search, location.hash) ? { screen: 'request', request: '', since: 0 } : parseRoute(location.hash);
    if (location.hash === '#/peer') onPeer();
  };
  keepPlaces(read);
  read();
}

/** Takes the payment request out of the address, so that the same link brings it again. */
export function leaveRequest(): void {
  if (route.value.screen !== 'pay' || route.value.request === '') return;
  history.replaceState(history.state, '', '#/pay');
  route.value = { screen: 'pay', request: '' };
}
