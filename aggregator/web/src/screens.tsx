// The screens: which one an address shows, and what the browser's tab is called then.
import { short } from './format.ts';
import type { Route } from './route.ts';
import { later } from './shell/later.tsx';
import { Title } from './shell/parts.tsx';
import { nameOf } from './state/store.ts';

export const screens = {
  live: later(async () => (await import('./live/live.tsx')).Live),
  payment: later(async () => (await import('./payments/detail.tsx')).Detail),
  payments: later(async () => (await import('./find/payments.tsx')).Payments),
  account: later(async () => (await import('./find/account.tsx')).Account),
  block: later(async () => (await import('./find/block.tsx')).Block),
  search: later(async () => (await import('./find/search.tsx')).Search),
  pay: later(async () => (await import('./pay/screen.tsx')).Pay),
  // carol.html cannot see transfers, so Pay takes the request there.
  request: later<{ request: string; since: number }>(async () => (HAS_AGGREGATOR ? (await import('./checkout/screen.tsx')).Checkout : (await import('./pay/screen.tsx')).Pay)),
  network: later(async () => (await import('./network/screen.tsx')).NetworkScreen),
  // With the verifier, so that it works offline once it is shown.
  verify: later(async () => (await Promise.all([import('./verify/screen.tsx'), import('../verifier/index.ts')]))[0].Verify),
  how: later(async () => (await import('./how/screen.tsx')).How),
};

export function screenOf(r: Route) {
  switch (r.screen) {
    case 'live':
      return { title: 'Live', content: <screens.live /> };
    case 'payment':
      return { title: `Payment ${short(r.id)}`, content: <screens.payment key={r.id} id={r.id} /> };
    case 'payments':
      return { title: 'All payments', content: <screens.payments key={JSON.stringify(r)} {...r} /> };
    case 'account':
      return { title: `Account ${nameOf(r.address)}`, content: <screens.account key={JSON.stringify(r)} {...r} /> };
    case 'block':
      return { title: `Block ${r.height}`, content: <screens.block key={JSON.stringify(r)} {...r} /> };
    case 'search':
      return { title: `Search for ${r.text}`, content: <screens.search key={JSON.stringify(r)} {...r} /> };
    case 'pay':
      return { title: 'Pay', content: <screens.pay /> };
    case 'request':
      return { title: 'Payment request', content: <screens.request key={JSON.stringify(r)} {...r} /> };
    case 'network':
      return { title: 'Network', content: <screens.network /> };
    case 'verify':
      return { title: 'Verify', content: <screens.verify /> };
    case 'how':
      return { title: 'How it works', content: <screens.how /> };
    case 'unknown':
      return { title: 'Page not found', content: <><Title>Page not found</Title><p>There is nothing at <code>{r.path}</code>. <a href="#/">See the latest payments</a></p></> };
  }
}
