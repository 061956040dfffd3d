// The verifier with the larger and faster libraries. Node loads it in place of index.ts, and the wallet exports it.
import { type Curves, fastCurves } from '../../verifier/curves.ts';
import { type Delivery, decideOffline, type Terms } from './delivery.ts';
import type { Content } from './files.ts';
import { recoverSecp256k1 } from './recovery.ts';
import { judge, networkOf, type Verdict } from './verdict.ts';
import { deferEd25519 } from './webcrypto.ts';

export { noteHash } from '../../verifier/note.ts';

/** @internal */
export const curves: Curves = { ...fastCurves, deferEd25519, recoverSecp256k1 };

/**
 * Verifies a QC file or a bare QC with the network file alone: it asks no peer, no chain and no clock. A bad QC gets a
 * verdict. A bad network file throws, because it says nothing about the payment.
 */
export async function verify(qc: Content, networkFile: Content): Promise<Verdict> {
  return judge(await networkOf(curves, networkFile), qc);
}

/**
 * Reports whether a QC pays the terms and is safe to act on now. Without an aggregator, that holds only for a vault
 * payment that depends on no other. It does not know whether you have delivered already: record the payment's txId.
 */
export async function safeToDeliver(qc: Content, networkFile: Content, terms: Terms): Promise<Delivery> {
  return decideOffline(await verify(qc, networkFile), terms, await networkOf(curves, networkFile));
}
