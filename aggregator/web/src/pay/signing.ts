// Signing a payment that the aggregator planned. Nothing of the plan is believed: it is
// decoded, compared with what the payer ordered and hashed anew before a key touches it.
// Loaded when somebody pays: it brings the curves.
import {
  callsOf, checkFee, encode, encodeEnvelope, FieldError, fromHex, Network, noteHash, Raw, Reader, readEnvelope, signingHashOf, signTx, sponsoredForm, toHex, transferOf, txIdOf, typedData,
  type Envelope, type Fees, type Hex, type NetworkJSON, type Tx,
} from '../../verifier/index.ts';
import type { Prepared } from '../api/documents.ts';
import type { WalletRequest } from './wallet.ts';

export { noteHash };

/** Tempo's libraries can put this behind a passkey's signature of a message, to tell it from others. The vault wants it without. */
const TEMPO_MARK = /(77){32}$/;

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

/** Returns the fee terms of a committee of the network. */
export function feesOf(file: NetworkJSON, committeeId: string): Fees {
  return new Network(file).committeeOf(committeeId as Hex).fees;
}

/** Signs a checked plan and returns what to hand over. */
export function sign(checked: Checked, key: Uint8Array): Hex {
  const { envelope, network } = checked;
  const raw = signTx(envelope, network.committeeOf(envelope.committeeId), key);
  return withSignature(checked, network.parseTx(raw));
}

/**
 * Takes what a wallet returned for a checked plan: it must be that transaction with a
 * signature of the payer and nothing else or, where the money is in a vault, that signature.
 */
export function acceptSigned(checked: Checked, signed: string): Hex {
  const { envelope, network } = checked;
  const signedBy = (signature: Uint8Array) => network.parseTx(encode([new Raw(encodeEnvelope(envelope)), signature]));
  if (network.vault !== null) return withSignature(checked, signedBy(fromHex(signed.toLowerCase().replace(TEMPO_MARK, ''))));
  const raw = fromHex(signed.toLowerCase());
  if (raw[0] !== 0x76) throw new Error(`the wallet returned a transaction of type 0x${(raw[0] ?? 0).toString(16).padStart(2, '0')} instead of Tempo's type 0x76`);
  const outer = Reader.of(raw.slice(1), 'transaction');
  let last: Uint8Array = new Uint8Array();
  while (outer.more) last = outer.raw();
  const signature = Reader.of(encode([new Raw(last)]), 'signature').bytes();
  const want = withSignature(checked, signedBy(signature));
  if (want !== toHex(raw)) throw new Error('the wallet signed a transaction that is not this payment');
  return want;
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
    nonceKey: quantity(t.nonceKey), nonce: quantity(t.nonce), validBefore: quantity(t.validBefore), feePayer: true,
    calls: callsOf(t).map((data) => ({ to: t.asset, value: '0x0', data })),
  };
  return { method: 'eth_signTransaction', params: [transaction] };
}
