// When payments were signed in this browser: no other peer knows that moment.
import { signal } from '@preact/signals';
import { keep, kept } from './kept.ts';

const KEY = 'allegro.signed';
/** How many moments are kept: those of payments that the page still shows. */
const MAX = 100;

/** Moments of signatures on the page's clock, by tx id, the latest last. */
export const signed = signal<ReadonlyMap<string, number>>(new Map());

/** Reads the moments that this browser has kept. */
export function restoreSigned(): void {
  const lines = (kept(KEY) ?? '').matchAll(/(0x[0-9a-f]{64}) (\d+(?:\.\d+)?)/g);
  signed.value = new Map([...lines].map(([, id = '', at]) => [id, Number(at)]));
}

/** Notes that a payment was signed at a moment. */
export function noteSigned(id: string, at: number): void {
  restoreSigned(); // another tab may have signed meanwhile
  signed.value = new Map([...signed.value, [id, at] as const].slice(-MAX));
  keep(KEY, [...signed.value].map((pair) => pair.join(' ')).join('\n'));
}
