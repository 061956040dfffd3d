import { Committees } from '../../verifier/committees.ts';
import type { Curves } from '../../verifier/curves.ts';
import { type Code, Refusal } from '../../verifier/errors.ts';
import { address, type NetworkJSON, u64 } from '../../verifier/netfile.ts';
import type { QC } from '../../verifier/qc.ts';
import { type Certified, certifiedBy } from './certified.ts';
import type { Rules } from './delivery.ts';
import { type Content, readNetworkFile, readQC, textOf } from './files.ts';
import { withWebCrypto } from './webcrypto.ts';

export type Verdict = ({ valid: true } & Certified) | { valid: false; code: Code; reason: string };

/** The part of a network file that a verifier uses. @internal */
export class KnownNetwork extends Committees implements Rules {
  readonly assets: Rules['assets'];
  readonly minSettle: bigint;

  constructor(curves: Curves, file: NetworkJSON) {
    super(curves, file);
    this.assets = file.asset.map((a) => ({ symbol: a.symbol, address: address(a.address, 'asset.address') }));
    this.minSettle = u64(file.limits.min_settle_seconds, 'limits.min_settle_seconds');
  }
}

/** The last network file that was read. Parsing it and verifying its successions costs more than a QC. */
let last: { curves: Curves; text: string; network: KnownNetwork } | undefined;

/** Reads a network file, or throws. @internal */
export async function networkOf(curves: Curves, networkFile: Content): Promise<KnownNetwork> {
  const text = textOf(networkFile);
  if (last?.curves === curves && last.text === text) return last.network;
  const network = new KnownNetwork(curves, await readNetworkFile(text));
  last = { curves, text, network };
  return network;
}

/** Verifies a QC file or a bare QC. It throws a Refusal. @internal */
export function parseQC(committees: Committees, content: Content): Promise<QC> {
  const qc = readQC(content);
  return withWebCrypto(() => (typeof qc === 'string' ? committees.parseQCFile(qc) : committees.parseQC(qc)));
}

/** @internal */
export async function judge(network: KnownNetwork, qc: Content): Promise<Verdict> {
  try {
    return { valid: true, ...certifiedBy(await parseQC(network, qc), network, network.assets) };
  } catch (problem) {
    if (problem instanceof Refusal) return { valid: false, code: problem.code, reason: problem.message };
    throw problem;
  }
}
