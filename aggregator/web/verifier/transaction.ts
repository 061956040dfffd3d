import { keccak_256 } from '@noble/hashes/sha3.js';
import { concat, fromBigInt, fromHex, type Hex, toHex } from './bytes.ts';
import { encode, type Item, Raw } from './rlp.ts';

/** Transfer is the one Tempo transaction (type 0x76) that settles a payment. */
export interface Transfer {
  readonly chainId: bigint;
  readonly tip: bigint; // attodollars per gas
  readonly maxFee: bigint; // attodollars per gas
  readonly gasLimit: bigint;
  readonly asset: Hex;
  readonly recipient: Hex;
  readonly amount: bigint;
  readonly memo: Hex; // the tx id
  readonly nonceKey: bigint;
  readonly nonce: bigint;
  readonly validBefore: bigint;
  /** The second call, which pays the fee to a validator's sponsor. */
  readonly fee?: { readonly recipient: Hex; readonly amount: bigint };
}

/** The raw zero byte in the fee payer slot, where the sponsor's signature is not signed for. */
const placeholder = new Raw(Uint8Array.of(0x00));

const none = new Uint8Array();

/** callsOf returns the input of each call to the token: the payment, then the fee if there is one. */
export function callsOf(t: Transfer): Hex[] {
  const input = (selector: Hex, ...words: (Hex | bigint)[]): Hex => toHex(concat(fromHex(selector), ...words.map((w) => fromBigInt(BigInt(w), 32))));
  const payment = input('0x95777d59', t.recipient, t.amount, t.memo); // transferWithMemo(address,uint256,bytes32)
  return t.fee ? [payment, input('0xa9059cbb', t.fee.recipient, t.fee.amount)] : [payment]; // transfer(address,uint256)
}

function fields(t: Transfer): Item[] {
  return [
    t.chainId, t.tip, t.maxFee, t.gasLimit, callsOf(t).map((input) => [t.asset, 0n, input]), [], t.nonceKey, t.nonce, t.validBefore, 0n, none, placeholder, [],
  ];
}

/** senderHash is what the payer signs: keccak256 of the form that leaves the fee to a sponsor. */
export function senderHash(t: Transfer): Uint8Array {
  return keccak_256(concat(Uint8Array.of(0x76), encode(fields(t))));
}

/** sponsoredForm is the transaction as it is handed to a sponsor, with the payer's signature or, for a wallet to sign, with none. */
export function sponsoredForm(t: Transfer, signature: Uint8Array = none): Uint8Array {
  return concat(Uint8Array.of(0x76), encode([...fields(t), signature]));
}

/** addressOf is the account of an uncompressed public key x ‖ y. */
export function addressOf(xy: Uint8Array): Uint8Array {
  return keccak_256(xy).slice(12);
}
