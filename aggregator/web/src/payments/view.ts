// A payment as the page shows it, whether the aggregator told of it, this tab saw it on
// the wire, or both. Times are milliseconds on the aggregator's clock.
import type { Payment, Stage, StageEvidence } from '../api/documents.ts';
import type { TabPayment } from '../../peer/index.ts';
import { factsOf } from '../../peer/stage.ts';

export interface VoteView {
  name: string;
  /** When the aggregator saw it; null if that was in an earlier run, or only the tab saw it. */
  at: number | null;
  /** When this tab had checked it; null if it has not. */
  tabAt: number | null;
}

export interface PaymentView {
  id: string;
  from: string;
  to: string;
  asset: string;
  amount: bigint;
  /** Paid by the payer in addition to the amount. */
  fee: bigint;
  parents: string[];
  /** Its place in the payer's account. */
  seq: bigint;
  /** When it expires, in milliseconds of the chain's time. */
  validBefore: number;
  /** Null before a vote was seen. */
  stage: Stage | null;
  votes: VoteView[];
  weight: number;
  threshold: number;
  total: number;
  /** When its payer signed it; null if that was not in this browser. */
  signedAt: number | null;
  firstSeen: number | null;
  certifiedAt: number | null;
  /** The heights that whoever tells of the payment had seen when it came, and when its QC formed. */
  heightSeen: number | null;
  heightAtQC: number | null;
  /** From the QC to the next height; null before that was seen. */
  lead: number | null;
  includedAt: number | null;
  includedHeight: number | null;
  finalizedAt: number | null;
  /** Members without a vote, and why; code is that of a refusal. */
  waiting: { name: string; code: string | null; problem: string }[];
  evidence: StageEvidence | null;
  /** The aggregator's document; null if only this tab knows the payment. */
  document: Payment | null;
  /** What this tab checked itself; null if it has seen nothing of it. */
  tab: { weight: number; certified: boolean; certifiedAt: number | null; votes: number } | null;
}

const millis = (micros: string | null): number | null => (micros === null ? null : Number(micros) / 1000);
const number = (decimal: string | null): number | null => (decimal === null ? null : Number(decimal));
/** A height of 0 is that of who had seen no block yet. */
const height = (decimal: string | null | undefined): number | null => Number(decimal ?? 0) || null;

/** The view of what the aggregator tells. */
export function ofDocument(p: Payment): PaymentView {
  return {
    id: p.tx_id, from: p.from.toLowerCase(), to: p.to.toLowerCase(), asset: p.asset.toLowerCase(), amount: BigInt(p.amount), fee: BigInt(p.fee ?? 0),
    parents: p.parents, seq: BigInt(p.seq), validBefore: Number(p.valid_before) * 1000, stage: p.stage,
    votes: p.votes.map((v) => ({ name: v.validator, at: millis(v.seen_unix_micros), tabAt: null })),
    weight: p.weight, threshold: p.threshold, total: p.total, signedAt: null,
    firstSeen: millis(p.first_seen_unix_micros), certifiedAt: millis(p.certified_unix_micros),
    heightSeen: height(p.timeline.find((e) => e.event === 'first_seen')?.height), heightAtQC: height(p.height_at_qc), lead: millis(p.lead_micros),
    includedAt: millis(p.included_unix_micros), includedHeight: number(p.included_height), finalizedAt: millis(p.finalized_unix_micros),
    waiting: p.waiting.map((w) => ({ name: w.validator, code: w.code, problem: w.problem ?? w.code ?? 'no vote yet' })),
    evidence: p.stage_evidence, document: p, tab: null,
  };
}

/**
 * Adds what this tab saw and checked to what the aggregator tells, which may be nothing.
 * at turns the tab's clock into the aggregator's, total is the weight of the committee.
 */
export function withTab(told: PaymentView | null, seen: TabPayment, total: number, at: (local: number) => number): PaymentView {
  const tab = {
    weight: seen.weight, certified: seen.certified, votes: seen.votes.length,
    certifiedAt: seen.certifiedAt === null ? null : at(seen.certifiedAt),
  };
  const tabAt = new Map(seen.votes.map((v) => [v.name, at(v.seenAt)]));
  if (told) {
    const votes = told.votes.map((v) => ({ ...v, tabAt: tabAt.get(v.name) ?? null }));
    return { ...told, votes, tab };
  }
  return {
    id: seen.txId, from: seen.from.toLowerCase(), to: seen.to.toLowerCase(), asset: seen.asset.toLowerCase(), amount: seen.amount, fee: seen.fee,
    parents: seen.parents, seq: seen.seq, validBefore: seen.validBefore * 1000, stage: seen.final ? 'FINALIZED' : seen.stage === '' ? null : (seen.stage as Stage),
    votes: seen.votes.map((v) => ({ name: v.name, at: null, tabAt: at(v.seenAt) })),
    weight: seen.weight, threshold: seen.threshold, total, signedAt: null,
    firstSeen: seen.firstSeenAt === null ? null : at(seen.firstSeenAt), certifiedAt: tab.certifiedAt,
    heightSeen: seen.heightSeen, heightAtQC: seen.heightAtQC, lead: seen.lead,
    includedAt: null, includedHeight: null, finalizedAt: null,
    waiting: seen.rejects.map((r) => ({ name: r.name, code: r.code, problem: r.text || r.code })),
    evidence: null, document: null, tab,
  };
}

/** Whether the quorum is known to have formed. */
export function certified(p: PaymentView): boolean {
  return factsOf(p.stage).certified;
}

/** Reports whether the aggregator says that a certified payment has missed its deadline. Its stage changes with a final block. */
export function overdue(p: PaymentView): boolean {
  return certified(p) && !onChain(p) && p.document?.guarantee === 'none';
}

/** Whether the chain has executed it. */
export function onChain(p: PaymentView): boolean {
  return factsOf(p.stage).executed;
}

/** Whether it ended without moving the money. */
export function failed(p: PaymentView): boolean {
  const { executed, over } = factsOf(p.stage);
  return over && !executed;
}

/** The block that has its transaction, with effect or without. Null also if a block has another one in its place. */
export function blockOf(p: PaymentView): number | null {
  return p.evidence?.cause === 'slot_taken' || p.evidence?.cause === 'redirected' ? null : p.includedHeight;
}

/** A span in a payment's life, in milliseconds, and what it counts from: its payer's signature or, where nobody here knows that moment, the first sight of it. */
export interface Span {
  ms: number;
  from: 'the signature' | 'it was seen';
}

/** How long after the beginning of a payment a moment was; null if either is not known. */
export function sinceBegun(p: PaymentView, moment: number | null): Span | null {
  const begun = begunAt(p);
  if (begun === null || moment === null) return null;
  return { ms: moment - begun, from: p.signedAt === null ? 'it was seen' : 'the signature' };
}

/** When a payment began, as far as it is known: two clocks may differ, but nobody sees a payment before it is signed. */
export function begunAt(p: PaymentView): number | null {
  return p.signedAt === null ? p.firstSeen : Math.min(p.signedAt, p.firstSeen ?? Infinity);
}

/** Orders the newest first; payments of an earlier run come last. */
export function newestFirst(a: PaymentView, b: PaymentView): number {
  return (b.firstSeen ?? 0) - (a.firstSeen ?? 0);
}

/**
 * The payments that rest on one another with the given one: all that it cites, all that
 * cite it, and so on; in the order in which they were first seen, but none before what it cites: gossip keeps no order.
 */
export function chainOf(id: string, all: ReadonlyMap<string, PaymentView>): PaymentView[] {
  const children = new Map<string, string[]>();
  for (const p of all.values()) {
    for (const parent of p.parents) children.set(parent, [...(children.get(parent) ?? []), p.id]);
  }
  const found = new Set<string>();
  const open = [id];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const p = all.get(next);
    if (!p || found.has(next)) continue;
    found.add(next);
    open.push(...p.parents, ...(children.get(next) ?? []));
  }
  const seen = [...found].flatMap((key) => all.get(key) ?? []).sort((a, b) => -newestFirst(a, b));
  const afterParents = (p: PaymentView | undefined): PaymentView[] => (p && found.delete(p.id) ? [...p.parents.flatMap((key) => afterParents(all.get(key))), p] : []);
  return seen.flatMap(afterParents);
}
