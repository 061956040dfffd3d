import { fastCurves } from '../../verifier/curves.ts';
import { type Content, readNetworkFile } from '../verifier/files.ts';
import { judge, type Verdict } from '../verifier/verdict.ts';

/** Verifies a QC file as `verify` of the verifier package does, with the curves that the wallet has anyway. */
export async function verify(qcFile: Content, networkFile: Content): Promise<Verdict> {
  return judge(fastCurves, qcFile, await readNetworkFile(networkFile));
}
