// The tab's account where no aggregator tells its balance: the tab adds up the account's payments from the first one on.
import { computed, effect } from '@preact/signals';
import { restoreTabAccount } from '../pay/accounts.ts';
import { knowNew } from '../state/peer.ts';
import { tab, tabAccount, tabPeer } from '../state/store.ts';

/** Takes up the account of an earlier visit, and asks the validators for its payments whenever the tab reaches them. */
export function followTabAccount(): void {
  const ready = computed(() => tab.value?.state === 'ready');
  effect(() => {
    const address = tabAccount.value;
    if (address === null) return;
    knowNew(address);
    if (ready.value) tabPeer.value?.sync(address).catch(() => undefined); // they are asked again before each payment
  });
  void restoreTabAccount();
}
