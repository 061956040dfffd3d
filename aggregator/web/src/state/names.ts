// The names that the visitor has given to addresses. They never leave this browser.
import { signal } from '@preact/signals';
import { keep, kept } from './kept.ts';

const KEY = 'allegro.names';
export const MAX_NAME = 40;

/** By lower-case address. */
export const localNames = signal<ReadonlyMap<string, string>>(new Map());

function read(): Map<string, string> {
  return new Map([...(kept(KEY) ?? '').matchAll(/^(0x[0-9a-f]{40}) (.+)$/gm)].map(([, address = '', name = '']) => [address, name]));
}

/** Reads the names, now and whenever another tab changes them. */
export function followNames(): void {
  localNames.value = read();
  addEventListener('storage', ({ key }) => { if (key === KEY || key === null) localNames.value = read(); });
}

/** Names an address; an empty text removes its name. Reports whether that outlives a reload. */
export function giveName(address: string, text: string): boolean {
  const names = read();
  const name = text.replace(/\s+/g, ' ').trim().slice(0, MAX_NAME);
  if (name === '') names.delete(address.toLowerCase());
  else names.set(address.toLowerCase(), name);
  localNames.value = names;
  return keep(KEY, [...names].map((pair) => pair.join(' ')).join('\n'));
}
