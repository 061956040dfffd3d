import { fromHex, type Hex } from './bytes.ts';
import type { Committee } from './committee.ts';
import { invalid, Refusal } from './errors.ts';
import { highestFee } from './fee.ts';
import { hexOf } from './hash.ts';
import { Lane } from './lane.ts';
import { maxParents, maxU128, maxU64 } from './limits.ts';
import { encode, type Item, type Reader } from './rlp.ts';
import { senderHash, type Transfer } from './transaction.ts';
import { vaultTxId } from './vault.ts';

/** Envelope is what a payer authorises (section 1): times in chain seconds, amounts in token units. */
export interface Envelope {
  readonly chainId: bigint;
  readonly committeeId: Hex;
  readonly asset: Hex;
  readonly sender: Hex;
  readonly seq: bigint;
  readonly prev: Hex;
  readonly recipient: Hex;
  readonly amount: bigint;
  readonly maxFee: bigint;
  readonly parents: readonly Hex[];
  readonly validBefore: bigint;
  readonly restart: bigint;
  readonly note: Hex;
  /** To the payee's own account, out of the vault that the money is in. */
  readonly payout?: boolean;
  /** Debited in addition to the amount and credited to whoever settles the payment; left out if 0. */
  readonly fee?: bigint;
}

/** debitOf returns what a payment takes from its payer: the amount plus the fee. */
export function debitOf(e: Envelope): bigint {
  return e.amount + (e.fee ?? 0n);
}

/** envelopeItem is the envelope in the order of its RLP. */
export function envelopeItem(e: Envelope): Item {
  return [
    e.chainId, e.committeeId, e.asset, e.sender, e.seq, e.prev, e.recipient, e.amount, e.maxFee, e.parents, e.validBefore, e.restart, e.note,
    ...(e.fee ? [e.payout ?? false, e.fee] : e.payout ? [true] : []),
  ];
}

/** encodeEnvelope returns the canonical bytes. */
export function encodeEnvelope(e: Envelope): Uint8Array {
  return encode(envelopeItem(e));
}

/** readEnvelope takes an envelope; its limits have not been looked at. */
export function readEnvelope(outer: Reader): Envelope {
  const r = outer.list();
  const e: Envelope = {
    chainId: r.uint(), committeeId: r.hex(32), asset: r.hex(20), sender: r.hex(20), seq: r.uint(), prev: r.hex(32), recipient: r.hex(20),
    amount: r.uint(32), maxFee: r.uint(32), parents: r.all(Number.POSITIVE_INFINITY, (p) => p.hex(32)),
    validBefore: r.uint(), restart: r.uint(), note: r.hex(32),
  };
  if (!r.more) return e;
  const payout = r.uint();
  if (payout > 1n || (payout === 0n && !r.more)) throw invalid('payout must be 1 or omitted, or 0 if a fee follows');
  const fee = r.more ? r.uint(32) : null;
  if (fee === 0n) throw invalid('a fee of 0 must be left out');
  r.end();
  return { ...e, ...(payout === 1n && { payout: true }), ...(fee !== null && { fee }) };
}

const noVault = 'a payout requires a vault';
const noFee = 'the payment has a fee, but its committee takes none';

/** txIdOf is the only identity of a payment. Its committee may be left out if the money is in no vault. */
export function txIdOf(e: Envelope, c?: Committee): Hex {
  if (c?.vault) return vaultTxId(e, c.vault, c.vaultVersion);
  if (e.payout) throw invalid(noVault); // who signs a plan of somebody else's asks for its id first
  return hexOf('tx', encodeEnvelope(e));
}

/** laneOf is the lane the payment stands in. */
export function laneOf(e: Envelope): Lane {
  return new Lane(e.chainId, e.asset, e.sender);
}

/** transferOf is the chain transaction that settles the payment. */
export function transferOf(e: Envelope, c: Committee): Transfer {
  const lane = laneOf(e);
  const recipient = c.feeRecipients[lane.home(c)];
  if (e.fee && !recipient) throw invalid(noFee);
  return {
    chainId: e.chainId, tip: c.gas.tip, maxFee: e.maxFee, gasLimit: c.gas.limit, asset: e.asset, recipient: e.recipient, amount: e.amount, memo: txIdOf(e),
    nonceKey: lane.nonceKey(c), nonce: e.seq, validBefore: e.validBefore, ...(e.fee && recipient ? { fee: { recipient, amount: e.fee } } : {}),
  };
}

/** signingHashOf is what the payer signs: the Tempo sender hash, or in a vault the tx id. */
export function signingHashOf(e: Envelope, c: Committee): Uint8Array {
  return c.vault === null ? senderHash(transferOf(e, c)) : fromHex(txIdOf(e, c));
}

const tokenPrefix = `0x20c0${'00'.repeat(10)}`;
const virtualInfix = 'fd'.repeat(10);

/** checkEnvelope applies the rules of form that hold on every network. It throws a Refusal. */
export function checkEnvelope(e: Envelope, c: Committee): void {
  if (e.chainId !== c.chainId) throw new Refusal('WRONG_CHAIN', `payment is for chain ${e.chainId}, but this network settles on chain ${c.chainId}`);
  if (e.seq === maxU64) throw invalid(`seq ${e.seq} is above the highest nonce`);
  if (e.amount === 0n) throw invalid('amount is 0');
  if (e.amount > maxU128) throw invalid('amount has more than 16 bytes');
  if (debitOf(e) > maxU128) throw invalid('amount plus fee has more than 16 bytes');
  if (e.fee && c.vaultVersion !== 2 && highestFee(c.fees) === 0n) throw invalid(noFee);
  if (e.maxFee > maxU128) throw invalid('max_fee has more than 16 bytes');
  if (c.vault !== null && e.maxFee !== 0n) throw invalid(`max_fee is ${e.maxFee}: it must be 0 in a vault, where the submitter sets the gas price`);
  if (e.recipient === c.vault) throw invalid(`recipient ${e.recipient} is the vault`);
  if (c.vault === null && e.payout) throw invalid(noVault);
  if (e.validBefore === 0n) throw invalid('valid_before is 0: a payment needs an expiry');
  if (fromHex(e.recipient).every((b) => b === 0)) throw invalid('recipient is the zero address');
  if (e.recipient === e.sender && !e.payout) throw invalid(`recipient ${e.recipient} is the sender`);
  if (e.recipient.startsWith(tokenPrefix)) throw invalid(`recipient ${e.recipient} is a token`);
  if (e.recipient.slice(10, 30) === virtualInfix) throw invalid(`recipient ${e.recipient} is a virtual address, which credits another account`);
  if (e.parents.length > maxParents) throw invalid(`${e.parents.length} parents: at most ${maxParents} can be cited`);
  for (let i = 1; i < e.parents.length; i++) {
    if (e.parents[i - 1]! >= e.parents[i]!) throw invalid(`parents are not in strictly ascending order at ${i}`);
  }
}
