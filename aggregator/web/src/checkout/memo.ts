// How an ordinary transfer carries the note of a request.
import { toHex, type Hex } from '../../verifier/bytes.ts';
import { noteHash } from '../../verifier/note.ts';

const MEMO_BYTES = 32;

/** Whether a transfer's memo has room for a note's text. */
export const fitsMemo = (note: string): boolean => new TextEncoder().encode(note).length <= MEMO_BYTES;

/** The memo of a note, as request.Memo in Go makes it. */
export function memoOf(note: string): Hex {
  if (!fitsMemo(note)) return noteHash(note);
  const memo = new Uint8Array(MEMO_BYTES);
  new TextEncoder().encodeInto(note, memo);
  return toHex(memo);
}
