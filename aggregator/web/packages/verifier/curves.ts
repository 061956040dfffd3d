import { Point } from '@noble/ed25519';
import { recoverPublicKey } from '@noble/secp256k1';
import type { Curves } from '../../verifier/curves.ts';

/**
 * Runs a check with the small libraries. They lack P-256, whose library is larger than both together, so the first
 * run refuses such a signature. If it met one, that library is loaded and the check runs again.
 */
export async function withSmallCurves<T>(check: (curves: Curves) => T): Promise<T> {
  let metP256 = false;
  const curves: Curves = {
    ed25519: Point,
    recoverSecp256k1: (signature, hash) => recoverPublicKey(signature, hash, { prehash: false, isCompressed: false }),
    verifyP256: () => {
      metP256 = true;
      return false;
    },
  };
  const result = check(curves);
  if (!metP256) return result;
  const { verifyP256 } = await import('../../verifier/p256.ts');
  return check({ ...curves, verifyP256 });
}
