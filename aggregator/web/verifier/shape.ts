import type { NetworkJSON } from './network.ts';

/** Returns a value as a network file if its tables are there; what stands in them is checked by whoever reads it. */
export function shaped(value: Record<string, unknown>): NetworkJSON {
  for (const name of ['chain', 'fees', 'limits']) {
    if (typeof value[name] !== 'object' || value[name] === null) throw new Error(`The network file has no table [${name}].`);
  }
  if (!Array.isArray((value['fees'] as Record<string, unknown>)['max_fee_per_gas'])) throw new Error('The network file lists no fees.max_fee_per_gas.');
  if (!Array.isArray(value['asset'])) throw new Error('The network file lists no [[asset]].');
  for (const c of value['committee'] as { member?: unknown }[]) {
    if (!Array.isArray(c?.member)) throw new Error('A committee of the network file lists no [[committee.member]].');
  }
  return value as unknown as NetworkJSON;
}
