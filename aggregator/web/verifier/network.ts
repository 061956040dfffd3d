import { ascii, type Hex } from './bytes.ts';
import { type Committee, namedGas } from './committee.ts';
import { Committees } from './committees.ts';
import { fastCurves } from './curves.ts';
import type { Envelope } from './envelope.ts';
import { invalid, Refusal } from './errors.ts';
import { type Evidence, parseEvidence } from './evidence.ts';
import { highestFee } from './fee.ts';
import { hexOf } from './hash.ts';
import { type Head, parseHead } from './head.ts';
import { maxMessageSize, maxParents, maxPayments } from './limits.ts';
import { address, type NetworkJSON, u128, u64 } from './netfile.ts';
import { QC } from './qc.ts';
import { encode, type Item, Reader } from './rlp.ts';
import { Tx } from './tx.ts';
import { Batch, Certificate } from './vote.ts';

export type { NetworkJSON };

/** Asset is a token that can be paid with; minAmount is in token units. */
export interface Asset {
  readonly symbol: string;
  readonly address: Hex;
  readonly decimals: number;
  readonly minAmount: bigint;
}

/** Payment is one verified item of a tx message: a payment, and QCs that were sent along. */
export interface Payment {
  readonly tx: Tx;
  readonly parents: readonly QC[];
}

/**
 * Network is what all peers of a network share: it verifies what comes off the wire. Its
 * parse methods throw a {@link Refusal}. Nothing of it changes but that committees follow
 * each other.
 */
export class Network extends Committees {
  readonly name: string;
  readonly blockTime: bigint; // seconds, as are the times below
  readonly minSettle: bigint;
  /** The least that minSettle could be on this chain. */
  readonly leastSettle: bigint;
  readonly maxLife: bigint;
  readonly defaultLife: bigint;
  readonly assets: readonly Asset[];
  /** What a payment can name, in attodollars per gas; a wallet names the first. In a vault that is 0: who settles names the fee. */
  readonly maxFees: readonly bigint[];
  /** Of all that peers must agree on. */
  readonly digest: Hex;
  /** The digests of its parts, by name: peers do not talk to each other if one that both have differs. */
  readonly parts: ReadonlyMap<string, Hex>;

  /** It throws an Error that names the key at fault. */
  constructor(file: NetworkJSON, curves = fastCurves) {
    super(curves, file);
    this.name = file.name;
    this.blockTime = u64(file.chain.block_time_seconds, 'chain.block_time_seconds');
    this.minSettle = u64(file.limits.min_settle_seconds, 'limits.min_settle_seconds');
    this.leastSettle = (file.chain.finality === 'finalized' ? 4n : 3n) * this.blockTime + 3n;
    this.maxLife = u64(file.limits.max_life_seconds, 'limits.max_life_seconds');
    this.defaultLife = u64(file.limits.default_life_seconds, 'limits.default_life_seconds');
    if (this.minSettle === 0n || this.defaultLife < this.minSettle || this.maxLife < this.defaultLife) {
      throw new Error('limits: expected 1 <= min_settle <= default_life <= max_life');
    }
    this.assets = file.asset.map((a) => ({
      symbol: a.symbol, address: address(a.address, 'asset.address'), decimals: Number(u64(a.decimals, 'asset.decimals')),
      minAmount: u128(a.min_amount, 'asset.min_amount'),
    }));
    const fees = file.fees.max_fee_per_gas.map((f) => u128(f, 'fees.max_fee_per_gas'));
    if (this.assets.length === 0 || fees.length === 0) throw new Error('the network file lists no asset or no max_fee_per_gas');
    this.maxFees = this.vault === null ? fees : [0n];
    const agreed = this.agreement(file, fees);
    const recoveries: Item[] = this.recoveries.length > 0 ? [[...this.recoveries]] : [];
    this.digest = hexOf('network', encode([...agreed.network, agreed.assets, ...agreed.fees, agreed.limits, agreed.committees, ...recoveries]));
    const part = (name: string, values: readonly Item[]): [string, Hex] => [name, hexOf('part', encode([ascii(name), ...values]))];
    this.parts = new Map([
      part('assets', agreed.assets), ...agreed.committees.map((c, i) => part(`committee/${this.committees[i]!.epoch}`, c)),
      part('fees', agreed.fees), part('limits', agreed.limits), part('network', agreed.network),
    ]);
    if (file.digest !== undefined && file.digest !== this.digest) {
      throw new Error(`the network file's digest is ${this.digest}, but its digest field is ${file.digest}`);
    }
  }

  /** agreement is what all peers must agree on, in an order that does not depend on the file's. */
  private agreement(file: NetworkJSON, maxFees: readonly bigint[]) {
    const assets = [...this.assets].sort((a, b) => (a.address < b.address ? -1 : 1));
    const committees = file.committee.map((c, i): Item[] => {
      const made = this.committees[i]!;
      const sponsors = new Map(c.member.map((m) => [m.key.toLowerCase(), address(m.sponsor, 'member.sponsor')]));
      const terms = highestFee(made.fees) > 0n ? [[made.gas.tip, made.gas.limit], [made.fees.base, made.fees.surcharge]] : namedGas(made.gas);
      return [made.epoch, made.start, made.end, made.members.map((m) => [m.key, m.weight, m.nodeKey, sponsors.get(m.key)!]), ...terms];
    });
    const place = this.vault === null ? file.chain.lane : `${this.vaultVersion === 2 ? 'vault2' : 'vault'} ${this.vault}`; // where the money is
    const network: Item[] = [u64(file.version, 'version'), this.chainId, this.blockTime, ascii(file.chain.finality), ascii(place), file.chain.fifo];
    const fees: Item[] = [[...maxFees].sort((a, b) => (a < b ? -1 : 1)), address(file.fees.fee_token, 'fees.fee_token')];
    const limits: Item[] = [this.minSettle, this.maxLife, this.defaultLife, u64(file.limits.sponsored_per_payer_per_hour, 'limits.sponsored_per_payer_per_hour')];
    return { network, assets: assets.map((a): Item => [a.address, BigInt(a.decimals), a.minAmount]), fees, limits, committees };
  }

  /** committeeAt returns the committee that votes at a chain time: the last one that has started, or the first. */
  committeeAt(time: bigint): Committee {
    return this.committees.findLast((c) => c.start <= time) ?? this.committees[0]!;
  }

  /** addressesOf returns the multiaddrs that the network file or a succession has for a member. */
  addressesOf(key: Hex): readonly string[] {
    return this.seats.get(key)?.addresses ?? [];
  }

  /** parseTx decodes and verifies a FastPayTx. */
  parseTx(raw: Uint8Array): Tx {
    return Tx.parse(raw, this.committeeOf, (e) => this.checkPolicy(e));
  }

  /** parseCertificate decodes a certificate and verifies that it is a vote for the payment. */
  parseCertificate(tx: Tx, raw: Uint8Array): Certificate {
    return Certificate.parse(this.committeeOf(tx.envelope.committeeId), tx.id, raw);
  }

  /** parseBatch decodes and verifies a CertBatch. */
  parseBatch(raw: Uint8Array): Batch {
    return Batch.parse(raw, this.committeeOf);
  }

  /** parseHead decodes and verifies a Head. */
  parseHead(raw: Uint8Array): Head {
    return parseHead(raw, this.committeeOf);
  }

  /** parseEvidence decodes and verifies Evidence. */
  parseEvidence(raw: Uint8Array): Evidence {
    return parseEvidence(raw, { tx: (b) => this.parseTx(b), batch: (b) => this.parseBatch(b) });
  }

  /** parsePayment decodes and verifies one item of a tx message. */
  parsePayment(item: Uint8Array): Payment {
    const r = Reader.of(item, 'payment item');
    const rawTx = r.raw();
    const rawParents = r.all(maxParents, (p) => p.raw());
    r.further();
    const tx = this.parseTx(rawTx);
    return { tx, parents: rawParents.map((raw, i) => this.parseParent(i, raw)) };
  }

  private parseParent(i: number, raw: Uint8Array): QC {
    try {
      return QC.parse(raw, this.committeeOf); // a QC that outlives its epoch is not the sender's fault either
    } catch (error) {
      // One of a committee that this peer does not know is not the sender's fault.
      if (error instanceof Refusal && error.code !== 'WRONG_COMMITTEE') throw new Refusal('INVALID_PARENT_QC', `parent ${i}: ${error.message}`);
      throw error;
    }
  }

  /** checkPolicy applies the rules of this network file, which another network may set otherwise. */
  private checkPolicy(e: Envelope): void {
    const a = this.assets.find((asset) => asset.address === e.asset);
    if (!a) throw new Refusal('NOT_PAYMENT_TX', `asset ${e.asset} is not listed in the network file`);
    if (e.amount < a.minAmount) throw new Refusal('NOT_PAYMENT_TX', `amount ${e.amount} is below the network's minimum amount ${a.minAmount}`);
    if (this.sponsors.has(e.sender)) throw new Refusal('NOT_PAYMENT_TX', `sender ${e.sender} is a sponsor's account, which cannot pay through the network`);
    if (!this.maxFees.includes(e.maxFee)) throw new Refusal('NOT_PAYMENT_TX', `max_fee ${e.maxFee} is not one the network file allows`);
  }
}

/** splitPayments splits a tx message into its 1 to 64 items, which are not verified. It throws a Refusal. */
export function splitPayments(data: Uint8Array): Uint8Array[] {
  if (data.length > maxMessageSize) throw invalid(`message has ${data.length} bytes, but the limit is ${maxMessageSize}`);
  const items: Uint8Array[] = [];
  const r = Reader.of(data, 'tx message');
  while (r.more) items.push(r.raw());
  if (items.length === 0 || items.length > maxPayments) {
    throw invalid(`${items.length} payments in a message: there must be between 1 and ${maxPayments}`);
  }
  return items;
}
