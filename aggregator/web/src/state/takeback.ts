// What the first payer of a vault demo has tried. Anybody may play the scene and no event tells of the attempts, so the page asks.
import { batch } from '@preact/signals';
import * as api from '../api/client.ts';
import { demoAccounts, inVault, link, network, takeBack } from './store.ts';

const ASK_MS = 1000;

async function refresh(): Promise<void> {
  const told = await api.takeBack();
  const known = demoAccounts.value;
  const replaced = known.some((a) => told.former_accounts.includes(a.address)) || told.former_accounts.at(-1) !== takeBack.value?.former_accounts.at(-1);
  const accounts = replaced ? await api.demoAccounts() : known;
  batch(() => {
    demoAccounts.value = accounts;
    if (JSON.stringify(told) !== JSON.stringify(takeBack.value)) takeBack.value = told;
  });
}

/** Keeps the attempts and the demo's accounts fresh for as long as the page lives. */
export async function followTakeBack(): Promise<void> {
  for (;;) {
    try {
      if (link.value === 'live' && network.value?.demo && inVault.value) await refresh();
    } catch {
      // The page shows that the aggregator is silent; what it told last stays.
    }
    await new Promise((resolve) => { setTimeout(resolve, ASK_MS); });
  }
}
