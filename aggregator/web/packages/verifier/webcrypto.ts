// Verifies Ed25519 signatures with WebCrypto, where the platform has it.
//
// Platforms differ from Go at the edges: OpenSSL, for example, refuses keys of small order. WebCrypto is therefore used
// only to confirm ordinary signatures, and VoteKey decides on all others. WebCrypto is asynchronous, so a check first
// runs as if those signatures were valid.
import { fromHex } from '../../verifier/bytes.ts';
import { littleEndian } from '../../verifier/ed25519.ts';

type Signed = readonly [key: Uint8Array, message: Uint8Array, signature: Uint8Array];

/** A signature whose R has a component of order 8. It is valid only if the equation is multiplied by the cofactor, which Go does not do. */
const cofactored: Signed = [
  fromHex('0xbf0ca8ff4bf28e4e0aad936a8c291db74c69b3663fe6d930193b87bbc57b5824'),
  fromHex('0x61207061796d656e74'),
  fromHex('0x8ea6b58beb2ecc0801fbd6c82c6dafee292cd29e8b6698bbb94c566b594d8ba9c3910aa94429f54132782545ccf6cc526f63434c24ebaae491b766fe0ae7430b'),
];

const fieldOrder = 2n ** 255n - 19n;

/** Whether each implementation of WebCrypto is usable. */
const probes = new WeakMap<SubtleCrypto, Promise<boolean>>();

/** The signatures that the running check has deferred. It is null outside withWebCrypto. */
let deferred: Signed[] | null = null;

/** Implements Curves.deferEd25519. @internal */
export function deferEd25519(key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (!deferred || !hasOneEncoding(key) || !hasOneEncoding(signature.subarray(0, 32))) return false;
  deferred.push([key, message, signature]);
  return true;
}

/** Reports whether a point is encoded canonically and has an x other than 0, whose sign bit decoders treat differently. */
function hasOneEncoding(point: Uint8Array): boolean {
  const y = BigInt.asUintN(255, littleEndian(point));
  return y > 1n && y < fieldOrder - 1n;
}

/** Returns or throws what check does. check may run twice, so it must have no side effects. @internal */
export async function withWebCrypto<T>(check: () => T): Promise<T> {
  const subtle: SubtleCrypto | undefined = globalThis.crypto?.subtle; // pages of an insecure origin lack it
  if (!subtle || !(await usable(subtle))) return check();
  const signatures: Signed[] = [];
  const outcome = deferring(signatures, check);
  const valid = await Promise.all(signatures.map((signed) => verify(subtle, signed).catch(() => false)));
  return valid.every(Boolean) ? outcome() : check();
}

/** Runs check while it collects signatures, and returns a function that returns its result or throws its error. */
function deferring<T>(signatures: Signed[], check: () => T): () => T {
  deferred = signatures;
  try {
    const result = check();
    return () => result;
  } catch (problem) {
    return () => {
      throw problem;
    };
  } finally {
    deferred = null;
  }
}

/** Reports whether an implementation has Ed25519 and checks the same equation as Go. */
function usable(subtle: SubtleCrypto): Promise<boolean> {
  const probe = probes.get(subtle) ?? verify(subtle, cofactored).then((valid) => !valid, () => false);
  probes.set(subtle, probe);
  return probe;
}

async function verify(subtle: SubtleCrypto, [key, message, signature]: Signed): Promise<boolean> {
  return subtle.verify('Ed25519', await subtle.importKey('raw', key.slice(), 'Ed25519', false, ['verify']), signature.slice(), message.slice());
}
