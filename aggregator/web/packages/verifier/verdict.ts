import { Committees } from '../../verifier/committees.ts';
import type { Curves } from '../../verifier/curves.ts';
import { type Code, Refusal } from '../../verifier/errors.ts';
import { address, type NetworkJSON } from '../../verifier/netfile.ts';
import { type Certified, certifiedBy } from './certified.ts';
import { type Content, textOf } from './files.ts';

export type Verdict = ({ valid: true } & Certified) | { valid: false; code: Code; reason: string };

/** @internal */
export function judge(curves: Curves, qcFile: Content, file: NetworkJSON): Verdict {
  const committees = new Committees(curves, file);
  const assets = file.asset.map((a) => ({ symbol: a.symbol, address: address(a.address, 'asset.address') }));
  try {
    return { valid: true, ...certifiedBy(committees.parseQCFile(textOf(qcFile)), committees, assets) };
  } catch (problem) {
    if (problem instanceof Refusal) return { valid: false, code: problem.code, reason: problem.message };
    throw problem;
  }
}
