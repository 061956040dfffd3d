// An example: paying and being paid over HTTP step by step, with viem for the transaction. It believes
// nothing that the aggregator says: the plan is hashed anew before it is signed, the QC is
// verified from its bytes. docs/tutorial-typescript.md explains it, pay.ts and receive.ts run it.
import type { PrivateKeyAccount } from 'viem';
import { Transaction } from 'viem/tempo';
import { type Plan, request, type Submission } from '../packages/wallet/http.ts';
import { acceptSigned, check, type Order } from '../src/pay/signing.ts';
import { callsOf, fromHex, Network, type NetworkJSON, type QC, toHex, transferOf } from '../verifier/index.ts';

export * from '../packages/wallet/http.ts';
export { incoming } from '../packages/wallet/incoming.ts';

/** What UNITS are in a command line. */
export const UNITS = "UNITS are the token's smallest units, in digits: 1000000 are 1.00 pathUSD";

/** Whether a word of a command line is an amount in units, above zero. */
export function isUnits(word: string | undefined): word is string {
  return word !== undefined && /^[1-9][0-9]*$/.test(word);
}

/** The network, if its file is the one that the caller knows by its digest: the committee stands in it. */
export async function network(url: string, digest: string): Promise<{ file: NetworkJSON; network: Network }> {
  const file = await request<NetworkJSON>(`${url}/api/v1/network`);
  const made = new Network(file); // computes the digest anew
  if (made.digest !== digest) throw new Error(`the aggregator serves network ${made.digest}, but this wallet expects ${digest}`);
  return { file, network: made };
}

/**
 * Plans, checks and signs a payment. Nothing is sent yet: keep what it returns before you submit it. name is the
 * payer's own for what is paid, that nobody guesses: with it the same payment is returned again, also after a crash.
 */
export async function prepare(url: string, file: NetworkJSON, account: PrivateKeyAccount, order: Order, name?: string): Promise<Submission & { tx_id: string }> {
  const plan = await request<Plan>(`${url}/api/v1/payments/prepare`, {
    from: order.from, to: order.to, asset: order.asset, amount: order.amount.toString(), parents: 'auto', note: order.note,
  }, name === undefined ? {} : { 'Idempotency-Key': `"${name}"` });
  const signed_tx = await sign(plan, order, file, account);
  return { tx_id: plan.tx_id, envelope: plan.envelope, signed_tx };
}

/** Signs a plan with viem, if it is the order and nothing else. */
export async function sign(plan: Plan, order: Order, file: NetworkJSON, account: PrivateKeyAccount): Promise<string> {
  const checked = check(plan, order, file); // throws if anything differs
  if (checked.network.vault !== null) return acceptSigned(checked, await account.sign({ hash: checked.signingHash })); // the tx id, in a vault
  const t = transferOf(checked.envelope, checked.network.committeeOf(checked.envelope.committeeId));
  const calls = callsOf(t).map((data) => ({ to: t.asset, data, value: 0n })); // transferWithMemo, and a transfer of the fee if there is one
  const signed = await Transaction.serialize({
    type: 'tempo', chainId: Number(t.chainId), calls, gas: t.gasLimit,
    maxFeePerGas: t.maxFee, maxPriorityFeePerGas: t.tip, nonceKey: t.nonceKey, nonce: t.nonce, validBefore: Number(t.validBefore),
    feePayerSignature: null, // a sponsor signs for the fee later; feePayer: true would make another form
  } as never, await signatureOf(checked.signingHash, account));
  return acceptSigned(checked, signed); // it is that payment with the payer's signature
}

/** viem takes a signature in parts. */
async function signatureOf(hash: `0x${string}`, account: PrivateKeyAccount): Promise<{ r: `0x${string}`; s: `0x${string}`; yParity: number }> {
  const bytes = fromHex(await account.sign({ hash }));
  return { r: toHex(bytes.slice(0, 32)), s: toHex(bytes.slice(32, 64)), yParity: bytes[64]! - 27 };
}

/**
 * What a shop asks of a QC that it has verified: is it its money, and is there time left for the chain to take it? A pending
 * payment that it depends on can expire sooner: `receive` of the wallet package checks that too.
 */
export function pays(qc: QC, want: { payee: string; asset: string; atLeast: bigint; now: bigint; leastLeft: bigint }): boolean {
  const e = qc.tx.envelope;
  return e.recipient === want.payee.toLowerCase() && e.asset === want.asset.toLowerCase() && e.amount >= want.atLeast
    && e.validBefore >= want.now + want.leastLeft;
}
