// A network's cryptographic material for tests: the same at every run.
import { ed25519 } from '@noble/curves/ed25519.js';
import { accountOf, Committee, concat, encode, type Envelope, type Fees, fromHex, H, type Head, type Hex, highestFee, Lane, Network, type NetworkJSON, QC, Raw, sha256, signTx, toHex, type Tx, zeros } from '../verifier/index.ts';
import { usualGas } from '../verifier/committee.ts';
import { headDigest } from '../verifier/head.ts';
import { feePaymentGas } from '../verifier/limits.ts';
import { hashesOf, levels } from '../verifier/merkle.ts';
import { signSecp256k1 } from '../verifier/signature.ts';
import { vaultSuccessorDigest } from '../verifier/vault.ts';
import { Batch, batchDigest, Certificate } from '../verifier/vote.ts';

const text = (s: string) => new TextEncoder().encode(s);

/** key is the secret of a name, of a vote key or of an account. */
export function key(name: string): Uint8Array {
  return sha256(text(name));
}

export const asset: Hex = `0x20c0${'00'.repeat(17)}01`;

/** The peer id in members' addresses. */
const peerId = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA';

/** World is a network of n members of weight 1, named v0, v1, … in the file's order; its money may be in a vault. */
export class World {
  readonly file: NetworkJSON;
  readonly network: Network;
  readonly committee: Committee;
  private readonly secrets: Uint8Array[]; // by signer

  /** With fees, even with zero ones, a vault is of version 2. */
  constructor(n: number, vault: Hex | null = null, fees?: Fees) {
    const secrets = Array.from({ length: n }, (_, i) => key(`validator ${i}`));
    this.file = {
      version: 1, name: 'test', chain: { id: 1337, block_time_seconds: 5, finality: 'finalized', fifo: true, ...(vault === null ? { lane: 'payment' } : { lane: 'vault', vault, ...(fees && { vault_version: 2 }) }) },
      asset: [{ symbol: 'USD', address: asset, decimals: 6, min_amount: '1' }], fees: { max_fee_per_gas: ['1000'], fee_token: asset },
      limits: { min_settle_seconds: 60, max_life_seconds: 86_400, default_life_seconds: 600, sponsored_per_payer_per_hour: 10 },
      committee: [{
        epoch: 1, start: 0, end: '9000000000',
        ...(fees && { fee: String(fees.base), surcharge: String(fees.surcharge), ...(vault === null && { gas_limit: String(feePaymentGas) }) }),
        member: secrets.map((s, i) => ({
          name: `v${i}`, key: toHex(ed25519.getPublicKey(s)), weight: 1, sponsor: accountOf(key(`sponsor ${i}`)),
          node_key: vault === null ? zeros : voterOf(s),
        })),
      }],
    };
    this.network = new Network(this.file);
    this.committee = this.network.committees[0]!;
    this.secrets = this.committee.members.map((m) => secrets.find((s) => toHex(ed25519.getPublicKey(s)) === m.key)!);
  }

  lane(payer: string): Lane {
    return new Lane(1337n, asset, accountOf(key(payer)));
  }

  /** tx is a payer's payment, the first of its lane if change says nothing else. */
  tx(payer: string, change: Partial<Envelope> = {}): Tx {
    const lane = this.lane(payer);
    const e: Envelope = {
      chainId: 1337n, committeeId: this.committee.id, asset, sender: lane.sender, seq: 0n, prev: lane.genesis(), recipient: accountOf(key('payee')),
      amount: 5n, maxFee: this.network.maxFees[0]!, parents: [], validBefore: 5_000n, restart: 0n, note: zeros, ...change,
    };
    return this.network.parseTx(signTx(e, this.committee, key(payer)));
  }

  /** batchBytes are a member's votes. */
  batchBytes(signer: number, ids: Hex[]): Uint8Array {
    const sorted = [...ids].sort();
    const digest = batchDigest(this.committee, signer, sorted.length, levels(sorted, hashesOf(this.committee)).at(-1)![0]!);
    const secret = this.secrets[signer]!;
    return encode([this.committee.id, BigInt(signer), sorted, this.network.vault === null ? ed25519.sign(digest, secret) : signVaultVote(digest, secret)]);
  }

  batch(signer: number, ids: Hex[]): Batch {
    return this.network.parseBatch(this.batchBytes(signer, ids));
  }

  vote(signer: number, tx: Tx): Certificate {
    return Certificate.ofBatch(this.batch(signer, [tx.id]), 0);
  }

  qc(tx: Tx): QC {
    return QC.assemble(this.committee, tx, this.committee.members.map((_, i) => this.vote(i, tx)))!;
  }

  /** headBytes are a member's view at a height whose block is final. */
  headBytes(signer: number, height: bigint, time = 1_000n): Uint8Array {
    const h: Head = { committee: this.committee, signer, height, hash: zeros, time, finalizedHeight: height, finalizedHash: zeros, finalizedTime: time };
    return encode([1337n, this.committee.id, BigInt(signer), height, zeros, time, height, zeros, time, ed25519.sign(headDigest(h), this.secrets[signer]!)]);
  }

  head(signer: number, height: bigint, time = 1_000n): Head {
    return this.network.parseHead(this.headBytes(signer, height, time));
  }

  /** succession is the word of all members for a successor in which somebody new sits in place of member 0. */
  succession(start: bigint, vault = this.committee.vault, fees: Fees = this.committee.fees): Uint8Array {
    const c = this.committee;
    const voters = this.heirs().map((secret) => (c.vault === null ? zeros : voterOf(secret)));
    const members = this.heirs().map((secret, i) => ({ key: toHex(ed25519.getPublicKey(secret)), seat: [text(`next-${i}`), accountOf(key(`heir ${i}`)), [text(`/ip4/127.0.0.1/tcp/${i + 1}/p2p/${peerId}`)], new Uint8Array()] }));
    const sponsors = members.map((_, i) => accountOf(key(`heir ${i}`)));
    const gas = vault === null && highestFee(fees) > 0n ? { tip: 0n, limit: feePaymentGas } : usualGas;
    const ordinary = highestFee(fees) > 0n ? [[gas.tip, gas.limit, fees.base, fees.surcharge, sponsors]] : [];
    const last = vault === null ? ordinary : [c.vaultVersion === 2 ? [vault, fees.base, fees.surcharge] : vault];
    const content = encode([c.id, [c.chainId, c.epoch + 1n, start, c.end + start, BigInt(c.laneKind), members.map((m, i) => [m.key, 1n, voters[i]!]), ...last], members.map((m) => m.seat)]);
    const digest = H('succession', fromHex(c.id), H('proposal', content));
    const next = new Committee(c.curves, c.chainId, c.epoch + 1n, start, c.end + start, c.laneKind, members.map((m, i) => ({ key: m.key, weight: 1n, nodeKey: voters[i]! })), gas, vault, { vaultVersion: vault === null ? 0 : c.vaultVersion || 1, fees, sponsors });
    const forVault = (secret: Uint8Array) => (vault === null ? new Uint8Array() : signVaultVote(vaultSuccessorDigest(c, next), secret));
    return encode([new Raw(content), this.secrets.map((secret, i) => [BigInt(i), concat(ed25519.sign(digest, secret), forVault(secret))])]);
  }

  /** succeed has the successor take office, and returns the world as it is then. */
  succeed(start: bigint, fees: Fees = this.committee.fees): World {
    const committee = this.network.succeed(this.succession(start, this.committee.vault, fees));
    return Object.assign(Object.create(World.prototype) as World, this, { committee, secrets: this.heirs() });
  }

  /** heirs are the secrets of the successor's members, by signer. */
  private heirs(): Uint8Array[] {
    return [key(`heir of ${this.committee.id}`), ...this.secrets.slice(1)].sort((a, b) => (toHex(ed25519.getPublicKey(a)) < toHex(ed25519.getPublicKey(b)) ? -1 : 1));
  }

  /** sign signs a digest with a member's vote key. */
  sign(signer: number, digest: Uint8Array): Uint8Array {
    return ed25519.sign(digest, this.secrets[signer]!);
  }
}

/** voteKey is the secp256k1 key with which a member votes where the money is in a vault. */
function voteKey(secret: Uint8Array): Uint8Array {
  return H('vaultkey', secret);
}

/** voterOf is the address of that key, with zeros before. */
function voterOf(secret: Uint8Array): Hex {
  return `0x${accountOf(voteKey(secret)).slice(2).padStart(64, '0')}`;
}

/** signVaultVote signs with it, in the short form of EIP-2098. */
function signVaultVote(digest: Uint8Array, secret: Uint8Array): Uint8Array {
  const long = signSecp256k1(digest, voteKey(secret));
  long[32]! |= (long[64]! - 27) << 7;
  return long.slice(0, 64);
}

/** message is a tx message of payments with no parents. */
export function message(...txs: Tx[]): Uint8Array {
  return encode(txs.map((tx) => [new Raw(tx.raw), []]));
}
