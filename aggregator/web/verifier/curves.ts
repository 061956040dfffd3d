import { ed25519 } from '@noble/curves/ed25519.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import type { Hex } from './bytes.ts';
import { verifyP256 } from './p256.ts';

/** EdwardsPoint is a point of Ed25519's curve. */
export interface EdwardsPoint {
  multiplyUnsafe(scalar: bigint): EdwardsPoint;
  subtract(other: EdwardsPoint): EdwardsPoint;
  toBytes(): Uint8Array;
}

/** Curves is the arithmetic that a library supplies. The protocol's rules for signatures are in ed25519.ts and signature.ts. */
export interface Curves {
  readonly ed25519: { readonly BASE: EdwardsPoint; CURVE(): { n: bigint }; fromBytes(bytes: Uint8Array, zip215: boolean): EdwardsPoint };
  /** Returns true if the caller takes over the check of an Ed25519 signature, and discards the result if that fails. */
  deferEd25519?(key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean;
  /** Returns the uncompressed key that made the signature recovery bit ‖ r ‖ s, or throws. The expected address affects only the speed. */
  recoverSecp256k1(signature: Uint8Array, hash: Uint8Array, expected?: Hex): Uint8Array;
  /** Reports whether r ‖ s is the signature of an uncompressed key. */
  verifyP256(signature: Uint8Array, hash: Uint8Array, key: Uint8Array): boolean;
}

/** fastCurves are for peers and wallets, which need this library anyway. The npm verifier brings smaller ones. */
export const fastCurves: Curves = {
  ed25519: ed25519.Point,
  recoverSecp256k1: (signature, hash) => secp256k1.Signature.fromBytes(signature, 'recovered').recoverPublicKey(hash).toBytes(false),
  verifyP256,
};
