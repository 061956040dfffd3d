import { fromHex, type Hex, toHex, zeros } from './bytes.ts';
import { Committee, type LaneKind, type Member, short, usualGas, type VaultVersion } from './committee.ts';
import type { Curves } from './curves.ts';
import type { Envelope } from './envelope.ts';
import { Refusal } from './errors.ts';
import { address, key32, type NetworkJSON, u128, u64 } from './netfile.ts';
import { QC } from './qc.ts';
import { parseQCFile } from './qcfile.ts';
import { parseSuccession, type Seat } from './succession.ts';

/** What chain.lane can be. */
const laneKinds: Readonly<Record<string, LaneKind>> = { payment: 0, subblock: 1, vault: 2 };

/** OutlivedEpoch refuses a QC whose signatures are good, but whose payment is valid beyond the end of its committee's epoch. */
export class OutlivedEpoch extends Refusal {
  readonly qc: QC;

  constructor(qc: QC, end: bigint) {
    super('WRONG_COMMITTEE', `valid_before ${qc.tx.envelope.validBefore} outlives the committee, which ends at ${end}`);
    this.qc = qc;
  }
}

/** Committees are those of a network file and their successors. They are all that it takes to verify a QC. */
export class Committees {
  readonly chainId: bigint;
  /** The contract that has the money of all accounts; null if that is in ordinary ones. */
  readonly vault: Hex | null;
  readonly vaultVersion: VaultVersion;
  /** By epoch, ascending. It is replaced when another one follows, and never changed. */
  committees: readonly Committee[];
  /** Those that {@link succeed} has taken, as a network file has them: they lead from its last committee to the newest one. */
  successions: readonly Hex[] = [];
  /** The proposal hashes of the successions that the network file accepts without signatures. */
  protected readonly recoveries: readonly Hex[];
  private readonly byId = new Map<Hex, Committee>();
  protected readonly sponsors = new Set<Hex>();
  protected readonly seats = new Map<Hex, Seat>(); // of members by vote key

  /** It throws an Error that names the key at fault. */
  constructor(curves: Curves, file: NetworkJSON) {
    this.chainId = u64(file.chain.id, 'chain.id');
    const { lane, vault } = file.chain;
    const laneKind = Object.hasOwn(laneKinds, lane) ? laneKinds[lane]! : null;
    if (laneKind === null) throw new Error(`chain.lane is ${lane}: use one of ${Object.keys(laneKinds).join(', ')}`);
    if ((laneKind === 2) !== (vault !== undefined)) throw new Error('chain.vault is required with lane vault and not allowed otherwise');
    this.vault = vault === undefined ? null : address(vault, 'chain.vault');
    const version = u64(file.chain.vault_version ?? 0, 'chain.vault_version');
    if (version !== 0n && (version !== 2n || vault === undefined)) throw new Error(`chain.vault_version is ${version}: it must be 2 or left out, and requires lane vault`);
    this.vaultVersion = vault === undefined ? 0 : version === 2n ? 2 : 1;
    this.committees = file.committee.map((c) => this.committee(curves, c, laneKind));
    if (this.committees.length === 0) throw new Error('the network file lists no committee');
    if (this.vault !== null && this.committees.length > 1) throw new Error('the network file of a vault must list only its first committee: successions add the later ones');
    this.committees.forEach((c, i) => {
      const before = this.committees[i - 1];
      if (before && (c.epoch <= before.epoch || c.start < before.end)) {
        throw new Error(`committee of epoch ${c.epoch} must come after epoch ${before.epoch} and start when that one has ended`);
      }
    });
    this.recoveries = (file.recoveries ?? []).map((hash) => key32(hash, 'recoveries'));
    for (const s of file.successions ?? []) this.succeed(fromHex(s.trim().toLowerCase()));
  }

  /** succeed verifies which committee has followed the last one, and adds it. It throws a Refusal. */
  succeed(raw: Uint8Array): Committee {
    const { committee, seats } = parseSuccession(this.committees.at(-1)!, raw, this.recoveries);
    committee.members.forEach(({ key }, i) => this.seat(key, seats[i]!));
    this.byId.set(committee.id, committee);
    this.committees = [...this.committees, committee];
    this.successions = [...this.successions, toHex(raw)];
    return committee;
  }

  private seat(key: Hex, seat: Seat): void {
    this.seats.set(key, seat);
    this.sponsors.add(seat.sponsor);
  }

  private committee(curves: Curves, c: NetworkJSON['committee'][number], laneKind: LaneKind): Committee {
    const members = c.member.map((m): Member => {
      const key = key32(m.key, 'member.key');
      this.seat(key, { name: m.name, sponsor: address(m.sponsor, 'member.sponsor'), addresses: m.addresses ?? [] });
      return { key, weight: u64(m.weight, 'member.weight'), nodeKey: key32(m.node_key || zeros, 'member.node_key') };
    });
    members.sort((a, b) => (a.key < b.key ? -1 : 1));
    const gas = { tip: u128(c.tip_per_gas ?? '0', 'tip_per_gas'), limit: c.gas_limit === undefined ? usualGas.limit : u64(c.gas_limit, 'gas_limit') };
    const fees = { base: u128(c.fee ?? '0', 'fee'), surcharge: u128(c.surcharge ?? '0', 'surcharge') };
    const terms = { vaultVersion: this.vaultVersion, fees, sponsors: members.map((m) => this.seats.get(m.key)!.sponsor) };
    const made = new Committee(curves, this.chainId, u64(c.epoch, 'epoch'), u64(c.start, 'start'), u64(c.end, 'end'), laneKind, members, gas, this.vault, terms);
    this.byId.set(made.id, made);
    return made;
  }

  /** committeeOf returns the committee of an id, or throws WRONG_COMMITTEE. */
  readonly committeeOf = (id: Hex): Committee => {
    const c = this.byId.get(id);
    if (!c) throw new Refusal('WRONG_COMMITTEE', `committee ${short(id)} is not in this network file: update it`);
    return c;
  };

  /** endOf returns the chain time at which a committee's epoch ends: its own end, or the earlier start of its successor. */
  endOf(c: Committee): bigint {
    const start = this.committees[this.committees.indexOf(c) + 1]?.start;
    return start !== undefined && start < c.end ? start : c.end;
  }

  /** memberName names a member for people. */
  memberName(c: Committee, signer: number): string {
    return this.nameOfKey(c.members[signer]?.key ?? zeros) ?? `member ${signer}`;
  }

  /** nameOfKey names the member of a vote key; null if there is none. */
  nameOfKey(key: Hex): string | null {
    return this.seats.get(key)?.name ?? null;
  }

  /** outlivesEpoch reports whether a payment is valid beyond the end of its committee's epoch. No honest validator votes for it. */
  outlivesEpoch({ committeeId, validBefore }: Envelope): boolean {
    return validBefore > this.endOf(this.committeeOf(committeeId));
  }

  /**
   * parseQC decodes and verifies a QC. The lists of assets and fees are not asked. It throws {@link OutlivedEpoch} if the
   * payment outlives its epoch, because the keys of a replaced committee can still sign.
   */
  parseQC(raw: Uint8Array): QC {
    const qc = QC.parse(raw, this.committeeOf);
    if (this.outlivesEpoch(qc.tx.envelope)) throw new OutlivedEpoch(qc, this.endOf(qc.committee));
    return qc;
  }

  /** parseQCFile verifies a QC file: bytes, and that its view says the same. */
  parseQCFile(text: string): QC {
    return parseQCFile(text, (raw) => this.parseQC(raw));
  }
}
