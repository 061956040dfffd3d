// What a verifier without a chain can say about a payment's deadline. The rules are those of allegro qc verify.
import type { Committees } from './committees.ts';
import { laneOf } from './envelope.ts';
import type { QC } from './qc.ts';

/** Unknown names something that a QC file and a network file cannot show. */
export type Unknown = 'closure' | 'committee_change';

/** Deadline is the time before which a block must execute a certified payment. */
export interface Deadline {
  /**
   * In Unix seconds. It is the earliest known expiry in the payment's closure, which consists of the payment and the
   * pending payments that it depends on, and never later than the known end of its committee's epoch.
   */
  deadline: bigint;
  /** True if the payment depends on no other. If false, deadline is an upper bound. */
  deadlineComplete: boolean;
  /** What the verifier cannot know. */
  unknown: Unknown[];
  /** An explanation of each entry of unknown, in the same order. */
  caveats: string[];
}

const caveats: Record<Unknown, string> = {
  closure: 'The payment may depend on earlier payments that this file does not contain. If one of them is still pending and expires sooner, so does this payment, and settling it requires their QCs too.',
  committee_change: 'The network file names no successor of this committee. If one has been chosen since and starts before valid_before, the QC is worthless: use a current network file.',
};

/** deadlineOf returns the deadline of a verified QC. @internal */
export function deadlineOf({ tx: { envelope: e }, committee }: QC, known: Committees): Deadline {
  const opensLane = e.seq === 0n || (e.restart > 0n && e.prev === laneOf(e).restart(e.seq, e.restart));
  const deadlineComplete = opensLane && e.parents.length === 0;
  const unknown: Unknown[] = [];
  if (!deadlineComplete) unknown.push('closure');
  if (committee === known.committees.at(-1)) unknown.push('committee_change');
  const end = known.endOf(committee);
  // biome-ignore lint/complexity/useMathMinMax: Math.min does not accept bigints
  return { deadline: e.validBefore < end ? e.validBefore : end, deadlineComplete, unknown, caveats: unknown.map((name) => caveats[name]) };
}
