// Whether a quorum certificate came before the block. It is judged by the heights in the payment's
// own timeline, so that everybody judges alike, and only after the block was seen: nothing here
// predicts.
import { spoken } from '../format.ts';
import { certified, type PaymentView } from './view.ts';

/** A block as the aggregator saw it: its height and the moment, in milliseconds. */
export interface BlockSeen {
  height: number;
  at: number;
}

export type Verdict =
  /** The QC formed while the height stood still; margin is the time left to the next block. */
  | { kind: 'before'; block: number; margin: number }
  /** A block came between the payment and its QC. */
  | { kind: 'after'; block: number }
  /** The QC formed and the next block has not come. */
  | { kind: 'open'; height: number }
  /** A next block came, but whoever tells of the payment did not see when: by how much the QC was first is not known. */
  | { kind: 'unseen' }
  /** There is no QC, or nothing is known of when it formed. */
  | { kind: 'none' };

/** Judges a payment. latest is the newest block; null if none was seen. */
export function judge(p: PaymentView, latest: BlockSeen | null): Verdict {
  const { heightSeen, heightAtQC, includedHeight, certifiedAt } = p;
  if (!certified(p) || certifiedAt === null || heightAtQC === null) return { kind: 'none' };
  if (heightSeen !== null && heightSeen < heightAtQC) return { kind: 'after', block: heightSeen + 1 };
  if (includedHeight !== null && includedHeight <= heightAtQC) return { kind: 'none' }; // who learned of it after its block was late, not the QC
  const next = heightAtQC + 1;
  // A block is told a moment before what it means for the payments.
  const margin = p.lead ?? (latest?.height === next && latest.at > certifiedAt ? latest.at - certifiedAt : null);
  if (margin !== null) return { kind: 'before', block: next, margin };
  return includedHeight !== null || (latest !== null && latest.height > heightAtQC) ? { kind: 'unseen' } : { kind: 'open', height: heightAtQC };
}

/** A verdict in words, the longest first. */
export function verdictTexts(v: Verdict): string[] {
  switch (v.kind) {
    case 'before':
      return [`certified ${spoken(v.margin)} before block ${v.block}`, `${spoken(v.margin)} before block ${v.block}`, `${spoken(v.margin)} before`];
    case 'after':
      return [`block ${v.block} came first`, `block ${v.block} first`];
    case 'open':
      return [`certified, and block ${v.height + 1} has not come yet`, 'certified'];
    case 'unseen':
      return ['certified, but this page does not know when the next block came', 'certified'];
    case 'none':
      return [];
  }
}
