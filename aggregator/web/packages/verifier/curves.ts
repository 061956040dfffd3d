import { Point } from '@noble/ed25519';
import { recoverPublicKey } from '@noble/secp256k1';
import type { Curves } from '../../verifier/curves.ts';
import { deferEd25519 } from './webcrypto.ts';

let verifyP256: Curves['verifyP256'] | undefined;
let uncheckedP256 = 0;

/** The small libraries lack P-256, whose library is larger than both together. They refuse such a signature until it is loaded. */
export const smallCurves: Curves = {
  ed25519: Point,
  deferEd25519,
  recoverSecp256k1: (signature, hash) => recoverPublicKey(signature, hash, { prehash: false, isCompressed: false }),
  verifyP256: (signature, hash, key) => {
    if (verifyP256) return verifyP256(signature, hash, key);
    uncheckedP256++;
    return false;
  },
};

/** Runs a check with the small libraries. If it met a P-256 signature, that library is loaded and the check runs again. */
export async function withSmallCurves<T>(check: (curves: Curves) => T | Promise<T>): Promise<T> {
  const before = uncheckedP256;
  const result = await check(smallCurves);
  if (uncheckedP256 === before) return result;
  ({ verifyP256 } = await import('../../verifier/p256.ts'));
  return check(smallCurves);
}
