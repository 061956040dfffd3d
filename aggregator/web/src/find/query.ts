// What a text in the search field may stand for. A number may be a block or an invoice, so there can be several answers.
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { checksummed } from '../checksum.ts';
import { short } from '../format.ts';
import { parseRequest } from '../request/request.ts';
import { committee, latest, nameOf, names, network, recent, tab, takeBack } from '../state/store.ts';

export interface Hit {
  href: string;
  text: string;
}

export interface Query {
  /** The screen that it names beyond doubt; null if there is none. */
  screen: string | null;
  /** What it matches among the things that the page holds. */
  hits: Hit[];
  /** The hash to ask the aggregator for: the text itself if isHash, else that of the text as a note. */
  hash: string;
  isHash: boolean;
}

/** A pasted payment request is searched for by its note. */
function noteOfRequest(text: string): string | null {
  try {
    return parseRequest(text).note;
  } catch {
    return null;
  }
}

export function readQuery(typed: string): Query {
  const text = typed.trim();
  const lower = text.toLowerCase();
  const hex = /^[0-9a-f]{40}([0-9a-f]{24})?$/.test(lower) ? `0x${lower}` : lower;
  const isHash = /^0x[0-9a-f]{64}$/.test(hex);
  const note = noteOfRequest(text);
  const hits = new Map<string, string>();
  const height = Number(/^(?:block\s*)?#?(\d[\d,]*)$/.exec(lower)?.[1]?.replaceAll(',', ''));
  if (height >= 1 && height <= (latest.value?.height ?? 0)) hits.set(`#/block/${height}`, `Block ${height.toLocaleString('en')}`);
  if (note !== null) hits.set(`#/pay?request=${encodeURIComponent(text)}`, 'Open this payment request');
  for (const [address, name] of names.value) {
    if (lower !== '' && name.toLowerCase().includes(lower)) hits.set(`#/account/${address}`, `Account ${nameOf(address)}, ${short(checksummed(address))}`);
  }
  const [, start, end = ''] = /^(0x[0-9a-f]{4,})(?:(?:…|\.{3})([0-9a-f]*))?$/.exec(hex) ?? []; // whole, or cut as the page shows it
  const fits = (value?: string | null) => start !== undefined && value?.toLowerCase().startsWith(start) && value.toLowerCase().endsWith(end);
  let screen = /^0x[0-9a-f]{40}$/.test(hex) ? `#/account/${hex}` : null;
  for (const p of recent.value) {
    if (hex === p.id || hex === p.document?.raw) screen = `#/payment/${p.id}`;
    if (!isHash && [p.id, p.document?.chain_tx_hash, p.document?.note].some(fits)) hits.set(`#/payment/${p.id}`, `Payment ${short(p.id)}, ${nameOf(p.from)} → ${nameOf(p.to)}`);
    for (const address of [p.from, p.to].filter(fits)) hits.set(`#/account/${address}`, `Account ${nameOf(address)}`);
  }
  for (const { tempo_tx_hash: sent, included_height: block } of takeBack.value?.attempts ?? []) {
    if (fits(sent)) hits.set(block === null ? '#/' : `#/block/${block}`, 'An attempt to take the money back');
  }
  if (fits(committee.value?.id)) hits.set('#/network', 'The current committee');
  if (text !== '' && [network.value?.peer_id, tab.value?.peerId].includes(text)) hits.set('#/network', `Peer ${short(text)}`);
  for (const m of committee.value?.members ?? []) {
    if (fits(m.key) || m.peer_id === text || m.name.toLowerCase() === lower) hits.set('#/network', `Validator ${m.name}`);
  }
  const hash = isHash ? hex : `0x${bytesToHex(sha256(utf8ToBytes(note ?? text)))}`;
  return { screen, hits: [...hits].map(([href, label]) => ({ href, text: label })), hash, isHash };
}
