import { secp256k1 } from '@noble/curves/secp256k1.js';
import { concat, type Hex, toBigInt, toHex } from './bytes.ts';
import type { Curves } from './curves.ts';
import { invalid } from './errors.ts';
import { sha256 } from './hash.ts';
import { maxSignature } from './limits.ts';
import { addressOf } from './transaction.ts';
import { webAuthnDigest } from './webauthn.ts';

export const secp256k1Order = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
export const p256Order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

/**
 * recoverSender verifies a payer's signature over a hash completely and returns the
 * account that made it: secp256k1 (65 bytes), P-256 (0x01…) or WebAuthn (0x02…). It throws
 * INVALID_FORMAT, for access keys (0x03, 0x04) too.
 */
export function recoverSender(curves: Curves, hash: Uint8Array, signature: Uint8Array, expected?: Hex): Hex {
  try {
    return toHex(signature.length === 65 ? recoverSecp256k1(curves, hash, signature, expected) : recoverP256(curves, hash, signature));
  } catch (error) {
    throw invalid(`signature: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function recoverP256(curves: Curves, hash: Uint8Array, sig: Uint8Array): Uint8Array {
  if (sig.length > maxSignature) throw new Error(`${sig.length} bytes, but the limit is ${maxSignature}`);
  switch (sig[0]) {
    case 0x01: {
      if (sig.length !== 130) throw new Error(`p256 signature of ${sig.length} bytes, expected 130`);
      const flag = sig[129]!;
      if (flag > 1) throw new Error(`pre-hash flag is ${flag}, expected 0 or 1`);
      return signerOfP256(curves, flag === 1 ? sha256(hash) : hash, sig.slice(1, 129));
    }
    case 0x02: {
      const body = sig.slice(1);
      if (body.length < 128) throw new Error('webauthn signature is too short');
      return signerOfP256(curves, webAuthnDigest(body.slice(0, -128), hash), body.slice(-128));
    }
    case 0x03:
    case 0x04:
      throw new Error('it was made with a keychain key: sign with the account’s own key');
    default:
      throw new Error(`unknown form of ${sig.length} bytes`);
  }
}

function recoverSecp256k1(curves: Curves, hash: Uint8Array, sig: Uint8Array, expected?: Hex): Uint8Array {
  const v = sig[64]!;
  if (v !== 27 && v !== 28) throw new Error(`recovery value v is ${v}, expected 27 or 28`);
  checkLowS(sig.slice(32, 64), secp256k1Order);
  return addressOf(curves.recoverSecp256k1(concat(Uint8Array.of(v - 27), sig.slice(0, 64)), hash, expected).slice(1));
}

function signerOfP256(curves: Curves, digest: Uint8Array, rsxy: Uint8Array): Uint8Array {
  const xy = rsxy.slice(64);
  checkLowS(rsxy.slice(32, 64), p256Order);
  if (!curves.verifyP256(rsxy.slice(0, 64), digest, concat(Uint8Array.of(4), xy))) {
    throw new Error('does not verify over the transaction');
  }
  return addressOf(xy);
}

function checkLowS(s: Uint8Array, order: bigint): void {
  if (toBigInt(s) > order / 2n) throw new Error('s is above half of the group order');
}

/** signSecp256k1 signs a hash: r ‖ s ‖ v with low s and v 27 or 28, the same at every run. */
export function signSecp256k1(hash: Uint8Array, key: Uint8Array): Uint8Array {
  const [recovery, ...compact] = secp256k1.sign(hash, key, { prehash: false, lowS: true, format: 'recovered' });
  return Uint8Array.from([...compact, recovery! + 27]);
}

/** accountOf is the address of a secp256k1 key of 32 bytes. It throws for bytes that are none. */
export function accountOf(key: Uint8Array): Hex {
  return toHex(addressOf(secp256k1.getPublicKey(key, false).slice(1)));
}
