// The position of a receiver in an aggregator's archive, as a text that a program can store.

/** A payment that the receiver has not finished with. Times are Unix milliseconds. */
export interface Open {
  id: string;
  /** When the aggregator first saw it, by the aggregator's clock. */
  firstSeen: number;
  expiry: number;
}

/**
 * A payment that was in the archive while the receiver was up to date. An archive prunes payments in the order in which
 * they became final. While it has the witness, with the same time, it therefore has every later payment too.
 */
export interface Witness {
  id: string;
  firstSeenMicros: string;
  /** When it became final, in Unix milliseconds by the aggregator's clock; 0 if it was not final. */
  finalized: number;
}

export interface Position {
  payee: string;
  /** Payments that the aggregator first saw before this time, in Unix milliseconds, are done unless they are open. */
  start: number;
  /** The short ids of recent payments that are done. */
  done: string[];
  open: Open[];
  witness?: Witness | undefined;
}

const PREFIX = 'allegro.cursor/v1 ';

/** Returns the first 8 bytes of a tx id. */
export function shortId(id: string): string {
  return id.slice(0, 18);
}

export function encodeCursor(position: Position): string {
  return PREFIX + JSON.stringify(position);
}

/** Decodes a cursor of an account. It throws a TypeError for any other value. */
export function decodeCursor(cursor: string, payee: string): Position {
  const invalid = 'after must be the cursor of an earlier call of receive, or left out';
  if (typeof cursor !== 'string' || !cursor.startsWith(PREFIX)) throw new TypeError(invalid);
  let position: Position | null;
  try {
    position = JSON.parse(cursor.slice(PREFIX.length)) as Position | null;
  } catch (cause) {
    throw new TypeError(invalid, { cause });
  }
  if (!position || !Number.isSafeInteger(position.start) || !Array.isArray(position.done) || !Array.isArray(position.open)) throw new TypeError(invalid);
  if (position.payee !== payee) throw new TypeError(`after is a cursor of the account ${position.payee}, not of ${payee}`);
  return position;
}
