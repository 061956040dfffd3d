// The entries of a wallet's journal, and their pruning. A payment has three: under its slot, its key and its QC.
import { fromHex, type Hex } from '../../verifier/bytes.ts';
import { readEnvelope } from '../../verifier/envelope.ts';
import { encode, Raw, Reader } from '../../verifier/rlp.ts';
import type { Submission } from './http.ts';
import type { PrunableJournal } from './journal.ts';

/** The part of a key's entry that pruning keeps, so that the key cannot pay again. */
export interface UsedKey {
  key: string;
  tx_id: Hex;
  /** Payee, token, amount and the note's hash. */
  terms: string;
  valid_before: string;
  /** The time after which the key signs nothing, in Unix seconds. */
  key_expires?: string;
}

/** A signed payment, as the entries of its slot and its key hold it. */
export interface Signed extends UsedKey, Submission {}

/** Returns the name of an entry of one account. */
export type Namer = (kind: 'key' | 'slot' | 'qc', what: string) => string;

export function isSigned(entry: Partial<Signed>): entry is Signed {
  return entry.signed_tx !== undefined;
}

/** Returns the name of a slot's entry. A slot gets a further attempt only when the earlier ones can no longer execute. */
export function slotName(nameOf: Namer, asset: string, seq: bigint, attempt: number): string {
  return nameOf('slot', `${asset} ${seq} ${attempt}`);
}

/** Prunes an account's payments that expired before a time in Unix seconds, and returns their number. */
export async function prune(journal: PrunableJournal, nameOf: Namer, before: bigint, signal: AbortSignal | undefined): Promise<number> {
  const slots = new Map<string, bigint[]>(); // by token
  let pruned = 0;
  for await (const name of journal.names()) {
    signal?.throwIfAborted();
    const entry = await read(journal, name);
    if (entry?.key === undefined) continue; // a QC, or not a wallet's entry
    if (name === nameOf('key', entry.key)) {
      if (await pruneKey(journal, nameOf, entry as UsedKey, before)) pruned++;
    } else if (isSigned(entry)) {
      const { asset, seq } = readEnvelope(Reader.of(encode([new Raw(fromHex(entry.envelope))]), 'journal entry'));
      if (name !== slotName(nameOf, asset, seq, 0)) continue;
      const seqs = slots.get(asset) ?? [];
      seqs.push(seq);
      slots.set(asset, seqs);
    }
  }
  for (const [asset, seqs] of slots) {
    // The last slot stays, because another process may be adding an attempt to it.
    for (const seq of seqs.sort((a, b) => Number(a - b)).slice(0, -1)) {
      signal?.throwIfAborted();
      await pruneSlot(journal, (attempt) => slotName(nameOf, asset, seq, attempt), before);
    }
  }
  return pruned;
}

async function read(journal: PrunableJournal, name: string): Promise<Partial<Signed> | undefined> {
  const text = await journal.get(name);
  return text === undefined ? undefined : (JSON.parse(text) as Partial<Signed>);
}

/** Deletes the QC of an old payment, and shrinks or deletes the entry of its key. It reports whether the payment was still complete. */
async function pruneKey(journal: PrunableJournal, nameOf: Namer, entry: UsedKey, before: bigint): Promise<boolean> {
  const { key, tx_id, terms, valid_before, key_expires } = entry;
  const forgettable = key_expires !== undefined && BigInt(key_expires) < before;
  if (BigInt(valid_before) >= before || !(forgettable || isSigned(entry))) return false;
  await journal.delete(nameOf('qc', tx_id)); // first, because only the key's entry leads to it
  if (forgettable) await journal.delete(nameOf('key', key));
  else await journal.replace(nameOf('key', key), JSON.stringify({ key, tx_id, terms, valid_before, key_expires }));
  return isSigned(entry);
}

/** Deletes the attempts of a slot if all are old. A gap among them would let a second payment take a slot that is in use. */
async function pruneSlot(journal: PrunableJournal, nameOf: (attempt: number) => string, before: bigint): Promise<void> {
  let attempts = 0;
  for (;; attempts++) {
    const entry = await read(journal, nameOf(attempts));
    if (entry?.valid_before === undefined) break;
    if (BigInt(entry.valid_before) >= before) return;
  }
  while (attempts-- > 0) await journal.delete(nameOf(attempts));
}
