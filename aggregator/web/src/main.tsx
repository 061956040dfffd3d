// Starts the page.
import { render } from 'preact';
import './style/page.css';
import './style/parts.css';
import './style/timeline.css';
import './style/live.css';
import { App } from './app.tsx';
import { followStages } from './live/log.tsx';
import { peerChanged } from './network/changes.ts';
import { restoreTabAccount } from './pay/accounts.ts';
import { findWallets } from './pay/wallet.ts';
import { followRoute } from './route.ts';
import { screens } from './screens.tsx';
import { applyTheme } from './shell/theme.ts';
import { tick } from './shell/ticker.ts';
import { followBalances } from './state/balances.ts';
import { Feed } from './state/feed.ts';
import { followNames } from './state/names.ts';
import { followAccounts, joinWhenLoaded } from './state/peer.ts';
import { restoreSigned } from './state/signed.ts';
import { followTakeBack } from './state/takeback.ts';
import { followValidators } from './state/validators.ts';
import { followTranslation } from './translated.ts';

applyTheme();
followTranslation();
followNames();
tick();
followRoute(joinWhenLoaded);
followBalances();
followAccounts();
followValidators();
followStages();
void followTakeBack();
findWallets();
void restoreTabAccount();
restoreSigned();
new Feed(peerChanged, loadAhead).start();

const page = document.getElementById('page');
if (page) {
  page.textContent = '';
  render(<App />, page);
}

/** Loads the screens that are of use once the aggregator is gone. A slow line is left to what the visitor asks for. */
function loadAhead(firstLoadMS: number): void {
  if (firstLoadMS > 1000) return;
  setTimeout(() => {
    for (const name of ['live', 'payment', 'payments', 'account', 'block', 'search', 'network', 'how'] as const) void screens[name].load();
  }, 1000);
}
