// What is dropped on the page: a network file, or the addresses of its validators. Pure.
import { parse } from 'smol-toml';
import { forBrowsers, type PeerAddresses } from '../../peer/addresses.ts';
import { Network, type NetworkJSON } from '../../verifier/index.ts';
import { shaped } from '../../verifier/shape.ts';

export interface DroppedNetwork {
  kind: 'network';
  file: NetworkJSON;
  digest: string;
  /** Names of the last committee's members. */
  validators: string[];
  /** Where a browser may reach the members of all committees. */
  addresses: string[];
}

export type Dropped =
  | DroppedNetwork
  | { kind: 'addresses'; peers: PeerAddresses[] };

/** Longest text that is read: a network file of hundreds of validators is shorter. */
export const MAX_TEXT = 1 << 20;

const NEITHER = 'It is neither a network file nor a list of addresses. Use network.toml, or the output of allegro id -o json on a validator.';

/** Reads a text: TOML, or JSON with the same keys. It throws an Error that says what is wrong. */
export function readDropped(text: string): Dropped {
  if (text.length > MAX_TEXT) throw new Error('The text is too long to be a network file.');
  const value = text.trimStart().startsWith('{') ? json(text) : toml(text);
  if (Array.isArray(value['committee'])) {
    const file = shaped(value);
    const network = new Network(file);
    const last = network.committees.at(-1)!;
    return {
      kind: 'network', file, digest: network.digest, validators: last.members.map((_, i) => network.memberName(last, i)),
      addresses: forBrowsers(network.committees.flatMap((c) => c.members.flatMap((m) => network.addressesOf(m.key)))),
    };
  }
  const peers = Array.isArray(value['peers']) ? (value['peers'] as unknown[]) : [value];
  if (!peers.every(isPeer)) throw new Error(NEITHER);
  return { kind: 'addresses', peers };
}

function json(text: string): Record<string, unknown> {
  try {
    return JSON.parse(text) as Record<string, unknown>;
  } catch (problem) {
    throw new Error(`It is not valid JSON: ${problem instanceof Error ? problem.message : String(problem)}`);
  }
}

function toml(text: string): Record<string, unknown> {
  try {
    return parse(text);
  } catch (problem) {
    throw new Error(`${NEITHER} The TOML parser reports: ${problem instanceof Error ? (problem.message.split('\n')[0] ?? '') : String(problem)}`);
  }
}

function isPeer(value: unknown): value is PeerAddresses {
  const peer = value as Partial<PeerAddresses> | null;
  return typeof peer?.peer_id === 'string' && Array.isArray(peer.addresses) && peer.addresses.every((a) => typeof a === 'string');
}
