import { secp256k1 } from '@noble/curves/secp256k1.js';
import { fromHex, type Hex, isHex, toHex } from '../../verifier/bytes.ts';
import { accountOf, signSecp256k1 } from '../../verifier/signature.ts';

/** An account whose key is kept elsewhere. What viem's privateKeyToAccount returns is one. */
export interface Signer {
  address: string;
  /** Signs the hash as it is, without a prefix, and returns the signature as 0x-hex. */
  sign(what: { hash: Hex }): Promise<string>;
}

/** Makes the key of a new account. The caller has to keep it: no journal does. */
export function newPrivateKey(): Hex {
  return toHex(secp256k1.utils.randomSecretKey());
}

export function signerOf(privateKey: string): Signer {
  const hex = `0x${privateKey.trim().toLowerCase().replace(/^0x/, '')}`;
  if (!isHex(hex, 32) || !secp256k1.utils.isValidSecretKey(fromHex(hex))) throw new Error('the private key is not valid: expected 64 hex digits of a secp256k1 key');
  const key = fromHex(hex);
  return { address: accountOf(key), sign: ({ hash }) => Promise.resolve(toHex(signSecp256k1(fromHex(hash), key))) };
}
