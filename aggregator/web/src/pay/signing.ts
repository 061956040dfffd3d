// Signing a payment that the aggregator planned. Nothing of the plan is believed: it is
// decoded, compared with what the payer ordered and hashed anew before a key touches it.
// Loaded when somebody pays: it brings the curves.
import {
  callsOf, checkFee, encode, encodeEnvelope, FieldError, fromHex, Network, noteHash, Raw, Reader, readEnvelope, signingHashOf, signTx, sponsoredForm, toHex, transferOf, txIdOf, typedData,
  type Envelope, type Hex, type NetworkJSON, type Tx,
} from '../../verifier/index.ts';
import { canonicalSignature } from '../../verifier/canonical.ts';
import type { Prepared } from '../api/documents.ts';
import type { WalletRequest } from './wallet.ts';

export { feesOf, noteHash } from './terms.ts';

/** Older versions of viem append the sender and this mark to a transaction that awaits its sponsor. */
const SENDER_SUFFIX = /[0-9a-f]{40}feefeefeefee$/;

/**
 * Tempo's marker for a sponsor's signature that is still to come. Without it, wallets built on viem ask a sponsor of their
 * own and add 5,000 gas for it, so that they sign another transaction.
 */
const SPONSOR_PENDING = { r: '0x0', s: '0x0', yParity: '0x0' };

export interface Order {
  from: string;
  to: string;
  asset: string;
  /** Token units. */
  amount: bigint;
  /** Text of which the payment has the SHA-256; empty for none. */
  note: string;
  /** The highest fee to sign, in token units; 50,000 by default. */
  maxFee?: bigint | undefined;
}

/** A plan that is what the payer ordered. */
export interface Checked {
  txId: Hex;
  envelope: Envelope;
  /** What the payer signs. */
  signingHash: Hex;
  network: Network;
}

/** Returns the plan if it is the order and nothing else; an error says what differs. */
export function check(plan: Pick<Prepared, 'tx_id' | 'envelope' | 'signing_hash'>, order: Order, file: NetworkJSON): Checked {
  const network = new Network(file);
  const outer = Reader.of(encode([new Raw(fromHex(plan.envelope))]), 'plan');
  const envelope = readEnvelope(outer);
  outer.end();
  const differs = (what: string, has: unknown, wants: unknown) => {
    if (String(has).toLowerCase() !== String(wants).toLowerCase()) {
      throw new Error(`the plan's ${what} is ${String(has)}, but the order has ${String(wants)}: nothing was signed`);
    }
  };
  differs('payer', envelope.sender, order.from);
  differs('payee', envelope.recipient, order.to);
  differs('token', envelope.asset, order.asset);
  if (envelope.amount !== order.amount) {
    throw new FieldError({ template: "the plan's amount is {planned}, but the order has {ordered}: nothing was signed", amounts: { planned: envelope.amount, ordered: order.amount } });
  }
  differs('note', envelope.note, noteHash(order.note));
  const committee = network.committeeOf(envelope.committeeId);
  differs('chain', envelope.chainId, network.chainId);
  differs('payout', envelope.payout ?? false, false);
  if (!network.maxFees.includes(envelope.maxFee)) throw new Error(`the plan allows a fee of ${envelope.maxFee}, which the network file does not list: nothing was signed`);
  checkFee(envelope.fee ?? 0n, committee.fees, order.maxFee);
  const txId = txIdOf(envelope, committee);
  differs('tx id', plan.tx_id, txId);
  const signingHash = toHex(signingHashOf(envelope, committee));
  differs('signing hash', plan.signing_hash, signingHash);
  return { txId, envelope, signingHash, network };
}

/** Signs a checked plan and returns what to hand over. */
export function sign(checked: Checked, key: Uint8Array): Hex {
  const { envelope, network } = checked;
  const raw = signTx(envelope, network.committeeOf(envelope.committeeId), key);
  return withSignature(checked, network.parseTx(raw));
}

/**
 * Takes what a wallet returned for a checked plan: a signed Tempo transaction or, where the money is in a vault, a
 * signature. Only the signature is used, and it must be the payer's over this payment.
 */
export function acceptSigned(checked: Checked, signed: string): Hex {
  const { envelope, network } = checked;
  return withSignature(checked, network.parseTx(encode([new Raw(encodeEnvelope(envelope)), readSigned(checked, signed).signature])));
}

/** Returns the canonical signature in what a wallet returned, and the fields of the transaction unless the money is in a vault. */
export function readSigned({ network }: Checked, signed: string): { signature: Uint8Array; fields: Raw[] | null } {
  if (network.vault !== null) return { signature: canonicalSignature(fromHex(signed.toLowerCase())), fields: null };
  const fields = fieldsOf(fromHex(signed.toLowerCase().replace(SENDER_SUFFIX, '')));
  return { signature: canonicalSignature(Reader.of(encode(fields.slice(-1)), 'signature').bytes()), fields };
}

/** Splits a typed transaction into its fields. */
export function fieldsOf(transaction: Uint8Array): Raw[] {
  const list = Reader.of(transaction.slice(1), 'transaction');
  const fields: Raw[] = [];
  while (list.more) fields.push(new Raw(list.raw()));
  return fields;
}

/** The Tempo transaction that settles a signed payment. In a vault no payment has one of its own: there it is the payment itself. */
function withSignature({ envelope, network }: Checked, tx: Tx): Hex {
  if (network.vault !== null) return toHex(tx.raw);
  return toHex(sponsoredForm(transferOf(envelope, network.committeeOf(envelope.committeeId)), tx.signature));
}

/** What an EIP-1193 wallet is asked to sign: the payment as typed data where the money is in a vault, else its transaction in the names that Tempo's wallets use. */
export function walletRequest({ envelope, network }: Checked): WalletRequest {
  if (network.vault !== null) return { method: 'eth_signTypedData_v4', params: [envelope.sender, JSON.stringify(typedData(envelope, network.vault, network.vaultVersion))] };
  const t = transferOf(envelope, network.committeeOf(envelope.committeeId));
  const quantity = (n: bigint) => `0x${n.toString(16)}`;
  const transaction = {
    type: '0x76', chainId: quantity(t.chainId), from: envelope.sender, gas: quantity(t.gasLimit), maxFeePerGas: quantity(t.maxFee), maxPriorityFeePerGas: quantity(t.tip),
    nonceKey: quantity(t.nonceKey), nonce: quantity(t.nonce), validBefore: quantity(t.validBefore), feePayer: true, feePayerSignature: SPONSOR_PENDING,
    calls: callsOf(t).map((data) => ({ to: t.asset, value: '0x0', data })),
  };
  return { method: 'eth_signTransaction', params: [transaction] };
}
