import { fromHex, type Hex, zeros } from './bytes.ts';
import type { Curves } from './curves.ts';
import { VoteKey } from './ed25519.ts';
import { invalid } from './errors.ts';
import { type Fees, highestFee, noFees } from './fee.ts';
import { hexOf } from './hash.ts';
import { feePaymentGas, maxGas, maxMembers, maxU128, maxU64, maxWeight } from './limits.ts';
import { encode, type Item } from './rlp.ts';
import { checkVault, vaultCommitteeId } from './vault.ts';

/** Member is a validator of a committee. nodeKey is zeros on payment lanes, and the address of its votes in a vault. */
export interface Member {
  readonly key: Hex;
  readonly weight: bigint;
  readonly nodeKey: Hex;
}

/** Gas is what the chain transactions of a committee's payments have beside the max_fee that each names. Payers sign it. */
export interface Gas {
  readonly tip: bigint; // attodollars per gas
  readonly limit: bigint;
}

/** usualGas is that of committees which name none. */
export const usualGas: Gas = { tip: 0n, limit: 1_000_000n };

/** namedGas is how a committee names its gas: last in a list, or not at all if it is the usual one. */
export function namedGas({ tip, limit }: Gas): [bigint, bigint][] {
  return tip === usualGas.tip && limit === usualGas.limit ? [] : [[tip, limit]];
}

/** 0: payment lanes. 1: sub-block lanes, which settle through the node of their home member. 2: accounts in a vault. */
export type LaneKind = 0 | 1 | 2;

/** VaultVersion is the version of a vault's contract, or 0 for ordinary accounts. */
export type VaultVersion = 0 | 1 | 2;

/** Terms are the optional settings of a committee. */
export interface Terms {
  /** The default is 1 for a vault. */
  readonly vaultVersion?: VaultVersion;
  readonly fees?: Fees;
  /** The members' sponsors by signer index. Only a committee with fees on payment lanes uses them. */
  readonly sponsors?: readonly Hex[];
}

/**
 * Committee is the set of validators of one epoch; times are seconds of chain time. The
 * quorum is computed from the members and read from nowhere else. Immutable.
 */
export class Committee {
  readonly id: Hex;
  readonly chainId: bigint;
  readonly epoch: bigint;
  readonly start: bigint;
  readonly end: bigint;
  readonly laneKind: LaneKind;
  readonly members: readonly Member[];
  readonly gas: Gas;
  /** The contract that has the money of its payments; null if that is in ordinary accounts. */
  readonly vault: Hex | null;
  readonly vaultVersion: VaultVersion;
  readonly fees: Fees;
  /** The accounts that receive fees, by signer index. Empty in a vault and without fees. */
  readonly feeRecipients: readonly Hex[];
  readonly total: bigint;
  readonly quorum: bigint;
  /** First part of its gossip topics: /allegro/2/<8 hex digits>. */
  readonly topicPrefix: string;
  /** What its members' and payers' signatures are verified with. */
  readonly curves: Curves;
  private readonly keys: readonly VoteKey[];

  /** Members must ascend strictly by key. It throws an Error that names the fault. */
  constructor(
    curves: Curves, chainId: bigint, epoch: bigint, start: bigint, end: bigint, laneKind: LaneKind, members: readonly Member[],
    gas: Gas = usualGas, vault: Hex | null = null, { vaultVersion = vault === null ? 0 : 1, fees = noFees, sponsors = [] }: Terms = {},
  ) {
    if (chainId === 0n) throw new Error('committee: chain id is 0');
    if (start >= end) throw new Error(`committee: start ${start} is not before end ${end}`);
    if (members.length === 0 || members.length > maxMembers) {
      throw new Error(`committee: ${members.length} members: there must be between 1 and ${maxMembers}`);
    }
    members.forEach((m, i) => {
      if (m.weight < 1n || m.weight > maxWeight) throw new Error(`committee: member ${i} has weight ${m.weight}: it must be between 1 and 2^32`);
      if (i > 0 && members[i - 1]!.key >= m.key) throw new Error(`committee: member ${i} is not in ascending order of keys`);
      if (laneKind !== 2 && (m.nodeKey === zeros) !== (laneKind === 0)) throw new Error(`committee: member ${i}: a node key is required with sub-block lanes and not allowed otherwise`);
    });
    if ((vault !== null) !== (laneKind === 2)) throw new Error('committee: a vault is required with lane kind 2 and not allowed otherwise');
    if (vault !== null) checkVault(vault, members);
    if (gas.limit < usualGas.limit || gas.limit > maxGas || gas.tip > maxU128 || (laneKind !== 0 && namedGas(gas).length > 0)) {
      throw new Error(`committee: a gas limit of ${gas.limit} with a tip of ${gas.tip} is not allowed`);
    }
    if ((vault === null) !== (vaultVersion === 0)) throw new Error('committee: only a vault has a vault version');
    const charges = highestFee(fees) > 0n;
    if (charges && laneKind !== 0 && vaultVersion !== 2) throw new Error('committee: fees require payment lanes or a version 2 vault');
    if (fees.base > maxU64 || fees.surcharge > maxU64) throw new Error('committee: fee and surcharge must be below 2^64');
    if (charges && vault === null && gas.limit < feePaymentGas) throw new Error(`committee: fees require a gas limit of at least ${feePaymentGas}`);
    this.feeRecipients = charges && vault === null ? sponsors : [];
    if (charges && vault === null && sponsors.length !== members.length) throw new Error('committee: fees require one sponsor for each member');
    this.vaultVersion = vaultVersion;
    this.fees = fees;
    this.chainId = chainId;
    this.epoch = epoch;
    this.start = start;
    this.end = end;
    this.laneKind = laneKind;
    this.members = members;
    this.gas = gas;
    this.vault = vault;
    this.total = members.reduce((sum, m) => sum + m.weight, 0n);
    this.quorum = (2n * this.total) / 3n + 1n;
    this.curves = curves;
    this.keys = members.map((m) => new VoteKey(curves, fromHex(m.key)));
    const body = bodyOf(this);
    this.id = vault === null ? body : vaultCommitteeId(this, vault, body);
    this.topicPrefix = `/allegro/2/${hexOf('topic', fromHex(this.id)).slice(2, 10)}`;
  }

  /** verify reports whether a signature of member i over a digest is good. */
  verify(i: number, digest: Uint8Array, signature: Uint8Array): boolean {
    return this.keys[i]?.verify(digest, signature) ?? false;
  }

  /** signer checks a signer index that came off the wire. */
  signer(index: bigint): number {
    if (index >= BigInt(this.members.length)) {
      throw invalid(`signer ${index} is not in committee ${short(this.id)} of ${this.members.length} members`);
    }
    return Number(index);
  }

  /** weightOf adds up the weights of different members. */
  weightOf(signers: Iterable<number>): bigint {
    let sum = 0n;
    for (const i of new Set(signers)) sum += this.members[i]!.weight;
    return sum;
  }
}

/** bodyOf is the hash of all that a committee is. It is the id, but for a committee whose payments are in a vault. */
export function bodyOf(c: Committee): Hex {
  return hexOf('committee', encode([
    c.chainId, c.epoch, c.start, c.end, BigInt(c.laneKind), c.members.map((m) => [m.key, m.weight, m.nodeKey]), ...lastItemOf(c),
  ]));
}

/** lastItemOf returns the optional last item of the RLP that {@link bodyOf} hashes. */
function lastItemOf({ vault, vaultVersion, gas, fees, feeRecipients }: Committee): Item[] {
  // The address of a version 2 vault depends on the body of its first committee, so the body has zeros in its place.
  if (vault !== null) return [vaultVersion === 2 ? [new Uint8Array(20), fees.base, fees.surcharge] : vault];
  return highestFee(fees) > 0n ? [[gas.tip, gas.limit, fees.base, fees.surcharge, feeRecipients]] : namedGas(gas);
}

/** short is the beginning of a hash, for texts. */
export function short(hash: Hex): string {
  return `${hash.slice(0, 10)}…`;
}
