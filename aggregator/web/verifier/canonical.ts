// Wallets encode one signature in several ways, and a payment allows only one of them (section 1).
import { concat, fromBigInt, toBigInt, toHex } from './bytes.ts';
import { p256Order, secp256k1Order } from './signature.ts';

/** Tempo's libraries may append these bytes to mark a signature as Tempo's. */
const tempoMark = /(77){32}$/;

/** They append these to an access key's signature that comes with the key's authorization (TIP-1165). */
const preAuthorizedMark = /(1165){16}$/;

/** SignatureKind is the kind of key that made a signature. Only the first three can sign a payment. */
export type SignatureKind = 'secp256k1' | 'p256' | 'webauthn' | 'access key' | 'unknown';

/** signatureKind returns the kind of a signature that canonicalSignature has returned. It verifies nothing. */
export function signatureKind(signature: Uint8Array): SignatureKind {
  if (signature.length === 65) return 'secp256k1';
  if (signature[0] === 0x01 && signature.length === 130) return 'p256';
  if (signature[0] === 0x02 && signature.length > 128) return 'webauthn';
  return signature[0] === 0x03 || signature[0] === 0x04 || preAuthorizedMark.test(toHex(signature)) ? 'access key' : 'unknown';
}

/**
 * canonicalSignature converts a wallet's signature to the encoding that a payment requires: a low s, a v of 27 or 28, and
 * no mark. It accepts a v of 0 or 1 or of EIP-155, and the 64 bytes of EIP-2098. It verifies nothing, and returns a
 * signature of any other kind unchanged.
 */
export function canonicalSignature(encoded: Uint8Array): Uint8Array {
  const signature = Uint8Array.from(tempoMark.test(toHex(encoded)) ? encoded.subarray(0, -32) : encoded);
  if (signature.length === 64) {
    const [first = 0] = signature.subarray(32);
    signature[32] = first & 0x7f;
    return canonicalSignature(concat(signature, Uint8Array.of(first >> 7)));
  }
  const kind = signatureKind(signature);
  if (kind === 'p256') lowerS(signature.subarray(33, 65), p256Order);
  if (kind === 'webauthn') lowerS(signature.subarray(-96, -64), p256Order);
  if (kind === 'secp256k1') {
    const [v = 0] = signature.subarray(64);
    const odd = v < 2 ? v === 1 : v % 2 === 0;
    signature[64] = odd === lowerS(signature.subarray(32, 64), secp256k1Order) ? 27 : 28; // negating s negates y
  }
  return signature;
}

/** lowerS replaces an s in the upper half of the group order with its negation, and reports whether it did. */
function lowerS(s: Uint8Array, order: bigint): boolean {
  const value = toBigInt(s);
  const high = value > order / 2n && value < order;
  if (high) s.set(fromBigInt(order - value, 32));
  return high;
}
