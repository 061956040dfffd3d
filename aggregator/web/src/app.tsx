// The page around its screens: the bar, what stands in the way, and who speaks.
import type { ComponentType, TargetedSubmitEvent } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { cut } from './api/client.ts';
import { SearchIcon } from './shell/icons.tsx';
import { Loading, Notice } from './shell/parts.tsx';
import { theme, type Theme } from './shell/theme.ts';
import { duration, short } from './format.ts';
import { sinceBegun } from './payments/view.ts';
import { route } from './route.ts';
import { screenOf, screens } from './screens.tsx';
import { joining } from './state/peer.ts';
import { link, loadProblem, network, observer, payments, reset, tab } from './state/store.ts';

const SCREENS = [
  { hash: '#/', name: 'Live', screen: 'live' },
  { hash: '#/pay', name: 'Pay', screen: 'pay' },
  { hash: '#/network', name: 'Network', screen: 'network' },
  { hash: '#/verify', name: 'Verify', screen: 'verify' },
  { hash: '#/how', name: 'How it works', screen: 'how' },
];

/** The page. opening stands in place of the screens that need a network, until there is one. */
export function App({ opening: Opening }: { opening?: ComponentType }) {
  const screen = route.value.screen;
  const { title, content } = screenOf(route.value);
  useLayoutEffect(() => { document.title = `${title} · Allegro`; }, [title]);
  useLayoutEffect(() => { if (screen !== 'unknown') void screens[screen].load(); }, [screen]); // while the data is on its way
  // A screen comes whole: drawn earlier, it would call missing what is only late, and jump when that arrives.
  const closed = network.value === null && (screen !== 'how' || link.value === 'connecting');
  return (
    <>
      <a class="skip" href="#main" onClick={(event) => { event.preventDefault(); document.getElementById('main')?.focus(); }}>Skip to content</a>
      <header class={HAS_AGGREGATOR && screen === 'request' ? 'top bare' : 'top'}>
        <a class="brand" href="#/"><Mark /> Allegro{network.value && <span class="network-name">{network.value.name}</span>}</a>
        <nav aria-label="Screens">
          {SCREENS.map((s) => <a key={s.hash} href={s.hash} aria-current={s.screen === screen || (s.screen === 'live' && screen === 'payment') ? 'page' : undefined}>{s.name}</a>)}
        </nav>
        <SearchField />
        <ThemeChoice />
        <p class="tagline">Allegro moves money on Tempo in milliseconds, without waiting for a block.</p>
      </header>
      <Voice />
      <main id="main" tabIndex={-1}>{!closed ? content : Opening ? <Opening /> : <Loading />}</main>
      <footer>
        <p>{network.value?.demo && 'This is a demo. Its keys are public, so never use them for real money. '}All times are as seen by {observer.value}.</p>
        {link.value !== 'none' && <p><a href="openapi.yaml">HTTP API</a></p>}
      </footer>
      {HAS_AGGREGATOR && <Standing />}
    </>
  );
}

function SearchField() {
  const search = (event: TargetedSubmitEvent<HTMLFormElement>) => {
    event.preventDefault();
    const q = event.currentTarget.querySelector('input')?.value.trim();
    if (q) location.hash = `#/search?${new URLSearchParams({ q }).toString()}`;
  };
  return (
    <form class="search" role="search" onSubmit={search}>
      <input type="search" aria-label="Search" placeholder="Payment, account, invoice, block" spellcheck={false} autocomplete="off" autocapitalize="off" />
      <button type="submit" aria-label="Find"><SearchIcon /></button>
    </form>
  );
}

/** What stands in the way of an up-to-date page; null if nothing does. */
function obstacle() {
  const peer = tab.value?.state === 'ready';
  if (link.value === 'cut') {
    return <Notice tone="open" title="Disconnected from the aggregator."><p>{peer ? 'What you see comes straight from the validators. ' : 'Nothing new is coming in. '}<button type="button" class="quiet" onClick={() => { cut.value = false; }}>Reconnect</button></p></Notice>;
  }
  if (link.value === 'lost') {
    return <Notice tone={peer ? 'open' : 'bad'} title="The aggregator is not responding."><p>{loadProblem.value} This page keeps trying. {peer ? 'Meanwhile it gets blocks and votes straight from the validators.' : network.value && 'What you see may be out of date.'}</p></Notice>;
  }
  if (!reset.value) return null;
  return <Notice title="This page missed some updates."><p>It has caught up. <button type="button" class="quiet" onClick={() => { reset.value = false; }}>Dismiss</button></p></Notice>;
}

/** It lies over the bottom of the window, so that nothing moves when it comes. */
function Standing() {
  const notice = obstacle();
  return notice && <aside class="standing" aria-label="Connection" tabIndex={0}>{notice}</aside>;
}

/** Who speaks: the aggregator, or this tab as a peer of its own. */
function Voice() {
  const state = joining.value.state;
  if (state !== 'joined' || !tab.value) return null;
  const { peerId, connections, mesh } = tab.value;
  const transports = [...new Set(connections.filter((c) => c.ready).map((c) => c.transport))].join(', ');
  const names = connections.filter((c) => c.ready && c.name).map((c) => c.name).join(', ');
  const last = [...payments.value.values()].filter((p) => p.tab).sort((a, b) => (b.firstSeen ?? 0) - (a.firstSeen ?? 0))[0];
  const checked = last?.tab ? sinceBegun(last, last.tab.certifiedAt) : null;
  return (
    <p class={`voice ${tab.value.state}`} data-testid="voice" role="status" aria-live="off">
      <span aria-hidden="true">●</span> This tab is peer <a href="#/network" title={peerId}>{short(peerId)}</a>
      {names ? ` · ${transports} to ${names}` : ' · connecting'} · mesh {mesh['cert'] ?? 0}
      {last?.tab && <> · <a href={`#/payment/${last.id}`}>verified {last.tab.weight}/{last.threshold} in this tab</a>{checked && ` ${duration(checked.ms)} after ${checked.from}`}</>}
    </p>
  );
}

const NEXT: Record<Theme, Theme> = { system: 'light', light: 'dark', dark: 'system' };
const SIGN: Record<Theme, string> = { system: '◐', light: '○', dark: '●' };

function ThemeChoice() {
  const t = theme.value;
  return <button type="button" class="theme" onClick={() => { theme.value = NEXT[t]; }} aria-label={`Theme: ${t}. Change to ${NEXT[t]}`} title={`Theme: ${t}`}><span aria-hidden="true">{SIGN[t]}</span></button>;
}

function Mark() {
  return <svg class="mark-logo" viewBox="0 0 32 32" width={22} height={22} aria-hidden="true"><path class="logo-diamond" d="M14 5 24 16 14 27 4 16Z" /><path class="logo-rule" d="M28 3v26" /></svg>;
}
