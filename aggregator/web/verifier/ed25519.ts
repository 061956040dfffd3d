import { sha512 } from '@noble/hashes/sha2.js';
import { equal } from './bytes.ts';
import type { Curves, EdwardsPoint } from './curves.ts';

/**
 * VoteKey verifies Ed25519 signatures of one key exactly as Go's crypto/ed25519 does,
 * which the protocol demands on every input: S is below the group order, the equation is
 * checked without the cofactor, R is compared as bytes, and the key may have a form that
 * is not canonical. Libraries that follow ZIP 215 or RFC 8032 to the letter differ there.
 */
export class VoteKey {
  private readonly curves: Curves;
  private readonly bytes: Uint8Array;
  private readonly point: EdwardsPoint | null; // null: no signature verifies

  /** A key that is no point of the curve is a key with which nothing verifies. */
  constructor(curves: Curves, key: Uint8Array) {
    this.curves = curves;
    this.bytes = key;
    this.point = decode(curves, key);
  }

  /** verify reports whether 64 bytes are the key's signature over a message. */
  verify(message: Uint8Array, signature: Uint8Array): boolean {
    if (this.point === null || signature.length !== 64) return false;
    const curve = this.curves.ed25519;
    const order = curve.CURVE().n;
    const r = signature.slice(0, 32);
    const s = littleEndian(signature.slice(32));
    if (s >= order) return false;
    if (this.curves.deferEd25519?.(this.bytes, message, signature)) return true;
    const k = littleEndian(sha512.create().update(r).update(this.bytes).update(message).digest()) % order;
    const expected = curve.BASE.multiplyUnsafe(s).subtract(this.point.multiplyUnsafe(k));
    return equal(expected.toBytes(), r);
  }
}

function decode(curves: Curves, key: Uint8Array): EdwardsPoint | null {
  if (key.length !== 32) return null;
  try {
    return curves.ed25519.fromBytes(key, true);
  } catch {
    return null;
  }
}

export function littleEndian(bytes: Uint8Array): bigint {
  let n = 0n;
  for (let i = bytes.length - 1; i >= 0; i--) n = (n << 8n) | BigInt(bytes[i]!);
  return n;
}
