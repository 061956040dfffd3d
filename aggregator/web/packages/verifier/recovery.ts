// Recovers secp256k1 keys, with precomputed tables for frequent signers such as the validators of a vault. Neither
// WebCrypto nor Node can recover a key or check a signature over a given hash.
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { type Hex, toBigInt, toHex } from '../../verifier/bytes.ts';
import { fastCurves } from '../../verifier/curves.ts';
import { addressOf } from '../../verifier/transaction.ts';

const { Point, Signature } = secp256k1;

/** The number of signatures after which a signer gets a table. A table costs about as much as 12 recoveries. */
const FREQUENT = 16;

/** The number of recent signers that are tracked. A table takes about 300 kB. */
const MAX_SIGNERS = 64;

interface Signer {
  key: Uint8Array;
  signatures: number;
  table?: InstanceType<typeof Point>;
}

/** By address, the most recent last. */
const signers = new Map<bigint, Signer>();

/** Implements Curves.recoverSecp256k1. @internal */
export function recoverSecp256k1(signature: Uint8Array, hash: Uint8Array, expected?: Hex): Uint8Array {
  const known = expected && signers.get(BigInt(expected));
  const key = known && hasSigned(known, signature, hash) ? known.key : fastCurves.recoverSecp256k1(signature, hash);
  const address = BigInt(toHex(addressOf(key.slice(1))));
  const signer = signers.get(address) ?? { key, signatures: 0 };
  signer.signatures++;
  signers.delete(address);
  signers.set(address, signer);
  for (const oldest of signers.keys()) {
    if (signers.size <= MAX_SIGNERS) break;
    signers.delete(oldest);
  }
  return key;
}

/** Reports whether recovery would return a frequent signer's key Q: whether (hash·G + r·Q)/s is the point that r and the recovery bit name. */
function hasSigned(signer: Signer, signature: Uint8Array, hash: Uint8Array): boolean {
  if (signer.signatures < FREQUENT) return false;
  signer.table ??= Point.fromBytes(signer.key).precompute(6);
  const { r, s, recovery } = Signature.fromBytes(signature, 'recovered');
  const { Fn, BASE } = Point;
  const inverse = Fn.inv(s);
  const { x, y } = BASE.multiplyUnsafe(Fn.mul(Fn.create(toBigInt(hash)), inverse)).add(signer.table.multiplyUnsafe(Fn.mul(r, inverse))).toAffine();
  return x === r && Number(y & 1n) === recovery;
}
