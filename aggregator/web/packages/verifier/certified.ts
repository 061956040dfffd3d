import type { Hex } from '../../verifier/bytes.ts';
import type { Committees } from '../../verifier/committees.ts';
import type { QC } from '../../verifier/qc.ts';

/** What a verified QC proves. Addresses are in lower case. */
export interface Certified {
  txId: Hex;
  payer: Hex;
  payee: Hex;
  /** The token's address. */
  asset: Hex;
  /** The token's symbol; null if the network file does not list it. */
  symbol: string | null;
  /** In the token's smallest units. */
  amount: bigint;
  /** The hash of the note: compare it with noteHash(text). */
  note: Hex;
  /** The payment is void unless a block takes it before this time, in Unix seconds. */
  validBefore: bigint;
  /** The names of the validators whose votes are in the QC. */
  signers: string[];
}

/** @internal */
export function certifiedBy(qc: QC, committees: Committees, assets: readonly { address: Hex; symbol: string }[]): Certified {
  const { sender, recipient, asset, amount, note, validBefore } = qc.tx.envelope;
  return {
    txId: qc.tx.id, payer: sender, payee: recipient, asset, symbol: assets.find((a) => a.address === asset)?.symbol ?? null,
    amount, note, validBefore, signers: qc.certificates.map(({ signer }) => committees.memberName(qc.committee, signer)),
  };
}
