import { ed25519 } from '@noble/curves/ed25519.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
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
  /** Returns the uncompressed key that made the signature recovery bit ‖ r ‖ s, or throws. */
  recoverSecp256k1(signature: Uint8Array, hash: Uint8Array): Uint8Array;
  /** Reports whether r ‖ s is the signature of an uncompressed key. */
  verifyP256(signature: Uint8Array, hash: Uint8Array, key: Uint8Array): boolean;
}

/** fastCurves are for peers and wallets, which need this library anyway. The npm verifier brings smaller ones. */
export const fastCurves: Curves = {
  ed25519: ed25519.Point,
  recoverSecp256k1: (signature, hash) => secp256k1.Signature.fromBytes(signature, 'recovered').recoverPublicKey(hash).toBytes(false),
  verifyP256,
};
