import { p256 } from '@noble/curves/nist.js';

/** verifyP256 checks a signature over a hash as it is. WebCrypto cannot: it always applies SHA first, and payers may sign the bare Keccak hash. */
export function verifyP256(signature: Uint8Array, hash: Uint8Array, key: Uint8Array): boolean {
  return p256.verify(signature, hash, key, { prehash: false, lowS: true });
}
