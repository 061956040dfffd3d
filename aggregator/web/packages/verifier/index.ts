import { smallCurves, withSmallCurves } from './curves.ts';
import { type Assumption, decideOffline, type Delivery, type Obstacle, type Terms } from './delivery.ts';
import type { Content } from './files.ts';
import { judge, networkOf, type Verdict } from './verdict.ts';

export { noteHash } from '../../verifier/note.ts';
export type { Certified } from './certified.ts';
export type { Assumption, Content, Delivery, Obstacle, Terms, Verdict };

/**
 * Verifies a QC file or a bare QC with the network file alone: it asks no peer, no chain and no clock. A bad QC gets a
 * verdict. A bad network file throws, because it says nothing about the payment.
 */
export async function verify(qc: Content, networkFile: Content): Promise<Verdict> {
  const network = await networkOf(smallCurves, networkFile);
  return withSmallCurves(() => judge(network, qc));
}

/**
 * Reports whether a QC pays the terms and is safe to act on now. Without an aggregator, that holds only for a vault
 * payment that depends on no other. It does not know whether you have delivered already: record the payment's txId.
 */
export async function safeToDeliver(qc: Content, networkFile: Content, terms: Terms): Promise<Delivery> {
  return decideOffline(await verify(qc, networkFile), terms, await networkOf(smallCurves, networkFile));
}
