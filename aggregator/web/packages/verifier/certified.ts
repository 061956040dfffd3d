import type { Hex } from '../../verifier/bytes.ts';
import type { Committees } from '../../verifier/committees.ts';
import { type Deadline, deadlineOf } from '../../verifier/deadline.ts';
import type { QC } from '../../verifier/qc.ts';

/** What a verified QC proves. Addresses are in lower case. */
export interface Certified extends Deadline {
  txId: Hex;
  payer: Hex;
  payee: Hex;
  /** The token's address. */
  asset: Hex;
  /** The token's symbol; null if the network file does not list it. */
  symbol: string | null;
  /** In the token's smallest units. */
  amount: bigint;
  /** What the payer pays in addition to the amount, in the same units. */
  fee: bigint;
  /** The hash of the note: compare it with noteHash(text). */
  note: Hex;
  /** The payment's own expiry, in Unix seconds. Its deadline can be earlier. */
  validBefore: bigint;
  /** The names of the validators whose votes are in the QC. */
  signers: string[];
  /** Whether they are the whole committee. Otherwise a dishonest one may have withheld its vote from the honest ones. */
  unanimous: boolean;
}

/** @internal */
export function certifiedBy(qc: QC, committees: Committees, assets: readonly { address: Hex; symbol: string }[]): Certified {
  const { sender, recipient, asset, amount, fee = 0n, note, validBefore } = qc.tx.envelope;
  return {
    txId: qc.tx.id, payer: sender, payee: recipient, asset, symbol: assets.find((a) => a.address === asset)?.symbol ?? null,
    amount, fee, note, validBefore, signers: qc.certificates.map(({ signer }) => committees.memberName(qc.committee, signer)),
    unanimous: qc.weight === qc.committee.total, ...deadlineOf(qc, committees),
  };
}
