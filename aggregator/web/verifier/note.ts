import { type Hex, toHex, zeros } from './bytes.ts';
import { sha256 } from './hash.ts';

/** noteHash is a text as an envelope's note: its SHA-256, or zeros for none. */
export function noteHash(text: string): Hex {
  return text === '' ? zeros : toHex(sha256(new TextEncoder().encode(text)));
}
