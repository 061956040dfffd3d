// The time by which requests and payments expire. The visitor's own clock may be far off.
import { clock, link, tab } from './store.ts';

/** Unix milliseconds by the aggregator's clock or, on a page that has none, by the median of the validators' chain times. */
export function networkTime(): number {
  const heads = link.peek() === 'none' ? tab.peek()?.heads ?? [] : [];
  const told = heads.map((h) => Number(h.time) * 1000 + performance.now() - h.seenAt).sort((a, b) => a - b);
  return told[told.length >> 1] ?? clock.now();
}
