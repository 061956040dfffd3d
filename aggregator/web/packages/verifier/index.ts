import { withSmallCurves } from './curves.ts';
import { type Content, readNetworkFile } from './files.ts';
import { judge, type Verdict } from './verdict.ts';

export { noteHash } from '../../verifier/note.ts';
export type { Certified } from './certified.ts';
export type { Content, Verdict };

/**
 * Verifies a QC file with the network file alone: it asks no peer, no chain and no clock. A bad QC file gets a
 * verdict. A bad network file throws, because it says nothing about the payment.
 */
export async function verify(qcFile: Content, networkFile: Content): Promise<Verdict> {
  const file = await readNetworkFile(networkFile);
  return withSmallCurves((curves) => judge(curves, qcFile, file));
}
