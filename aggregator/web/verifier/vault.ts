import { keccak_256 } from '@noble/hashes/sha3.js';
import { ascii, concat, fromBigInt, fromHex, type Hex, toHex } from './bytes.ts';
import type { Committee, Member, VaultVersion } from './committee.ts';
import type { Curves } from './curves.ts';
import type { Envelope } from './envelope.ts';
import { invalid } from './errors.ts';
import type { Hashes } from './merkle.ts';
import { recoverSender } from './signature.ts';

// What the money's place changes (section 11). A vault is a contract that holds it and executes certified payments
// alone, so what payers sign and members vote for has the form that the contract reads. All else is the same for both
// kinds.

const contextType = 'Context(bytes32 prev,uint64 restart,bytes32[] parents,bytes32 note)';
const paymentType = (version: VaultVersion): string =>
  `Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,${version === 2 ? 'uint128 fee,' : ''}bool payout,uint64 validBefore,Context context)${contextType}`;
const domainType = 'EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)';

const maxVaultMembers = 256; // that the contract counts

/** k is Keccak-256. */
function k(...parts: Uint8Array[]): Hex {
  return toHex(keccak_256(concat(...parts)));
}

/** words joins values as Solidity's abi.encode does: each takes 32 bytes, with zeros before. */
function words(...values: (Hex | bigint | boolean)[]): Uint8Array {
  return concat(...values.map((v) => fromBigInt(BigInt(v), 32)));
}

/** checkVault throws an Error if a vault cannot have such members. */
export function checkVault(vault: Hex, members: readonly Member[]): void {
  if (BigInt(vault) === 0n) throw new Error('committee: a vault requires an address');
  if (members.length > maxVaultMembers) throw new Error(`committee: ${members.length} members: a vault allows at most ${maxVaultMembers}`);
  const voters = new Set<Hex>();
  members.forEach(({ nodeKey, weight }, i) => {
    if (BigInt(nodeKey) === 0n || BigInt(nodeKey) >> 160n !== 0n) throw new Error(`committee: member ${i}: the node key is not the address of its votes`);
    if (voters.has(nodeKey)) throw new Error(`committee: member ${i} has the same voting address as another member`);
    if (weight >> 32n !== 0n) throw new Error(`committee: member ${i} has weight ${weight}: it must be below 2^32 in a vault`);
    voters.add(nodeKey);
  });
}

/** vaultCommitteeId is the id by which the contract knows a committee: it computes the same. */
export function vaultCommitteeId(c: Committee, vault: Hex, body: Hex): Hex {
  const offset = 7n * 32n; // of the members behind what is before them
  return k(words(
    k(ascii('allegro/v1/vault/committee')), c.chainId, vault, body, c.start, c.end, offset, BigInt(c.members.length),
    ...c.members.map((m) => (m.weight << 160n) + BigInt(m.nodeKey)),
  ));
}

/** vaultTxId is what the payer signs, by EIP-712, and the payment's id. */
export function vaultTxId(e: Envelope, vault: Hex, version: VaultVersion): Hex {
  if (e.fee && version !== 2) throw invalid('the payment has a fee, but a version 1 vault takes none'); // the id would not cover it
  const domain = k(words(k(ascii(domainType)), k(ascii('Allegro')), k(ascii(String(version))), e.chainId, vault));
  const payment = k(words(
    k(ascii(paymentType(version))), e.committeeId, e.asset, e.sender, e.seq, e.recipient, e.amount, ...(version === 2 ? [e.fee ?? 0n] : []),
    e.payout ?? false, e.validBefore, vaultContext(e),
  ));
  return k(Uint8Array.of(0x19, 0x01), fromHex(domain), fromHex(payment));
}

/** typedData is a payment as eth_signTypedData_v4 takes it: wallets show what it says, and its hash is the tx id. */
export function typedData(e: Envelope, vault: Hex, version: VaultVersion = 1): object {
  const fields = (type: string) => type.slice(type.indexOf('(') + 1, type.indexOf(')')).split(',').map((field) => {
    const [kind, name] = field.split(' ');
    return { name, type: kind };
  });
  return {
    types: { EIP712Domain: fields(domainType), Payment: fields(paymentType(version)), Context: fields(contextType) },
    primaryType: 'Payment',
    domain: { name: 'Allegro', version: String(version), chainId: Number(e.chainId), verifyingContract: vault },
    message: {
      committee: e.committeeId, asset: e.asset, from: e.sender, seq: String(e.seq), to: e.recipient, amount: String(e.amount), payout: e.payout ?? false,
      validBefore: String(e.validBefore), context: { prev: e.prev, restart: String(e.restart), parents: e.parents, note: e.note },
      ...(version === 2 && { fee: String(e.fee ?? 0n) }),
    },
  };
}

/** vaultContext is the hash of what the contract does not look at of a payment. */
export function vaultContext(e: Envelope): Hex {
  return k(words(k(ascii(contextType)), e.prev, e.restart, k(words(...e.parents)), e.note));
}

/**
 * vaultHashes make the tree that the contract builds. Its nodes need no tags: an id is
 * computed from the payment, and is the hash of other bytes than a node.
 */
export const vaultHashes: Hashes = {
  leaf: fromHex,
  node: (left, right) => keccak_256(concat(left, right)),
};

/** vaultDigest is what members sign for a batch, the same for all of them. */
export function vaultDigest(c: Committee, count: number, root: Uint8Array): Uint8Array {
  return keccak_256(words(k(ascii('allegro/v1/vault/votes')), c.id, BigInt(count), toHex(root)));
}

/** vaultSuccessorDigest is what members sign so that the contract knows who follows them. */
export function vaultSuccessorDigest(old: Committee, next: Committee): Uint8Array {
  return keccak_256(words(k(ascii('allegro/v1/vault/successor')), old.id, next.id));
}

/**
 * verifyVaultVote reports whether a signature in the short form of EIP-2098 is that of a
 * member's address: r, then s with the parity of y in its highest bit.
 */
export function verifyVaultVote(curves: Curves, voter: Hex, digest: Uint8Array, signature: Uint8Array): boolean {
  const long = concat(signature, Uint8Array.of(27 + (signature[32]! >> 7)));
  long[32]! &= 0x7f;
  try {
    return BigInt(recoverSender(curves, digest, long, voter)) === BigInt(voter);
  } catch {
    return false;
  }
}
