// The network file's form, and readers of its values that throw an Error with the key at fault.
import { type Hex, isHex } from './bytes.ts';
import { maxU128, maxU64 } from './limits.ts';

/** A whole number in JSON: a number, or decimal digits where it may be above 2^31. */
type Whole = number | string;

/** NetworkJSON is the network file as JSON: the keys of network.toml. */
export interface NetworkJSON {
  version: Whole;
  name: string;
  /** vault is the contract that holds the money, with lane "vault" alone. */
  chain: { id: Whole; block_time_seconds: Whole; finality: string; lane: string; vault?: string; vault_version?: Whole; fifo: boolean };
  asset: { symbol: string; address: string; decimals: Whole; min_amount: string }[];
  fees: { max_fee_per_gas: string[]; fee_token: string };
  limits: { min_settle_seconds: Whole; max_life_seconds: Whole; default_life_seconds: Whole; sponsored_per_payer_per_hour: Whole };
  committee: {
    epoch: Whole;
    start: Whole;
    end: Whole;
    /** Of its payments; left out for 1,000,000 and no tip. */
    gas_limit?: Whole;
    tip_per_gas?: string; // attodollars
    /** The required fee and the surcharge for a payment that creates state, in token units; left out if 0. */
    fee?: string;
    surcharge?: string;
    member: { name: string; key: string; weight: Whole; node_key?: string; sponsor: string; addresses?: string[] }[];
  }[];
  /** Of the committees that followed the last one by themselves, in order, as 0x-hex. */
  successions?: readonly string[];
  /** The proposal hashes of the successions that need no signatures, because a quorum was lost. */
  recoveries?: readonly string[];
  /** Checked if it is there. */
  digest?: string;
}

function whole(value: Whole, most: bigint, name: string): bigint {
  const n = typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 ? BigInt(value)
    : typeof value === 'string' && /^(0|[1-9][0-9]{0,38})$/.test(value) ? BigInt(value) : -1n;
  if (n < 0n || n > most) throw new Error(`network file: ${name} is ${String(value)}: expected a whole number of at most ${most}`);
  return n;
}

export function u64(value: Whole, name: string): bigint {
  return whole(value, maxU64, name);
}

export function u128(value: Whole, name: string): bigint {
  return whole(value, maxU128, name);
}

export function address(text: string, name: string): Hex {
  const lower = String(text).toLowerCase();
  if (!isHex(lower, 20)) throw new Error(`network file: ${name} is ${text}: expected 0x and 40 hex digits`);
  return lower;
}

export function key32(text: string, name: string): Hex {
  const lower = String(text).toLowerCase();
  if (!isHex(lower, 32)) throw new Error(`network file: ${name} is ${text}: expected 0x and 64 hex digits`);
  return lower;
}
