import type { Network } from '../../verifier/network.ts';
import type { QC } from '../../verifier/qc.ts';
import { fileOf } from '../../verifier/qcfile.ts';
import { type Certified, certifiedBy } from '../verifier/certified.ts';

/** A payment whose QC was verified here. */
export interface Payment extends Certified {
  /** The proof, as `verify` and `allegro qc verify` read it. */
  qcFile: string;
}

/** @internal */
export function paymentOf(qc: QC, network: Network): Payment {
  return { ...certifiedBy(qc, network, network.assets), qcFile: `${JSON.stringify(fileOf(qc), null, 2)}\n` };
}
