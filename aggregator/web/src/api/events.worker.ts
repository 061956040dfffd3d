// Reads the events of the aggregator for all tabs of the page. Its name is the URL of the stream.
import { listen, type Told } from './events.ts';

const worker = globalThis as unknown as { name: string; onconnect: (event: MessageEvent) => void };
const tabs = new Set<MessagePort>();
let last: Told = { type: 'lost' }; // how the stream is
let stop = () => {};

function tell(told: Told): void {
  if (told.type === 'open' || told.type === 'lost') last = told;
  for (const tab of tabs) tab.postMessage(told);
}

worker.onconnect = ({ ports: [tab] }) => {
  if (!tab) return;
  const leave = () => {
    if (tabs.delete(tab) && tabs.size === 0) stop();
  };
  tab.onmessage = ({ data }: MessageEvent<'leave' | 'renew'>) => {
    if (data === 'leave') return leave();
    stop();
    stop = listen(worker.name, tell);
  };
  tab.addEventListener('close', leave); // of a tab that crashed, where browsers tell
  tabs.add(tab);
  if (tabs.size === 1) stop = listen(worker.name, tell);
  else if (last.type === 'open') tab.postMessage(last);
};
