// Where everything of the timeline stands. Pure: payments, blocks and a width in, places
// out. X counts pixels from an epoch and never depends on the present moment, so the
// drawing slides as a whole and is laid out anew only when something has happened.
import { judge, type BlockSeen, type Verdict } from '../payments/verdict.ts';
import { certified, failed, onChain, type PaymentView } from '../payments/view.ts';

export const LANE = 30;
const LANE_GAP = 6;
const ROW_GAP = 14;
export const TOP = 34;
export const VALIDATOR_ROW = 24;
/** With more payments at once than this, or more accounts, bars would be a wall: each payment is a tick then. */
const MAX_AT_ONCE = 6;
const MAX_ACCOUNTS = 2 * MAX_AT_ONCE;
/** Between the middle of a diamond, or the end of a bar, and a text. */
export const PAD = 14;
const MAX_VALIDATORS = 7;
/** What has not ended reaches this far beyond the last thing that happened. */
const OPEN_MS = 600_000;

export interface AccountRow {
  address: string;
  y: number;
  height: number;
}

export interface Bar {
  payment: PaymentView;
  y: number;
  start: number;
  /** Where the QC formed; null if it has not. */
  qc: number | null;
  end: number;
  /** False while it goes on. */
  ended: boolean;
  /** It is too short for its amount, which stands behind it. */
  beside: boolean;
  verdict: Verdict;
}

/** From the QC of a payment to the payee: to the payment that cites it, if one does. */
export interface Link {
  from: string;
  to: string | null;
  x: number;
  toX: number;
  y: number;
  toY: number;
}

/** Many payments: a tick for each, and how many were made after each block. */
export interface Crowd {
  ticks: { payment: PaymentView; x: number }[];
  /** partial: the oldest payment that the page holds is among them, so there may be more. */
  counts: { from: number; to: number; count: number; partial: boolean }[];
}

export interface Layout {
  epoch: number;
  pixelsPerMs: number;
  height: number;
  accounts: AccountRow[];
  validators: { name: string; y: number; votes: { id: string; x: number }[] }[];
  bars: Bar[];
  links: Link[];
  /** Edges of blocks: the moments at which heights were seen. */
  edges: { height: number; x: number }[];
  /** In place of the rows and their bars; null while those have room. */
  crowd: Crowd | null;
}

export interface Input {
  payments: readonly PaymentView[];
  blocks: readonly BlockSeen[];
  validators: readonly string[];
  /** The moment that all places count from. */
  epoch: number;
  /** Nothing that ended before is drawn. */
  from: number;
  /** Nor anything that began after. */
  until: number;
  pixelsPerMs: number;
  /** The pixels that a payment's amount takes. */
  amountWidth: (p: PaymentView) => number;
}

export function layout(input: Input): Layout {
  const { blocks, epoch, from, until, pixelsPerMs } = input;
  const x = (at: number) => (at - epoch) * pixelsPerMs;
  const inWindow = input.payments
    .filter((p) => p.firstSeen !== null && p.firstSeen <= until && endOf(p, blocks) >= from)
    .sort((a, b) => (a.firstSeen ?? 0) - (b.firstSeen ?? 0));

  const edges = blocks.filter((b) => b.at >= from - 60_000 && b.at <= until).map((b) => ({ height: b.height, x: x(b.at) }));
  const order = [...new Set(inWindow.toReversed().flatMap((p) => [p.to, p.from]))].reverse();
  if (order.length > MAX_ACCOUNTS || tooManyAtOnce(inWindow, blocks)) {
    return { epoch, pixelsPerMs, height: TOP + 3 * LANE, accounts: [], validators: [], bars: [], links: [], edges, crowd: crowdOf(input, x) };
  }

  const lanes = new Map<string, number[]>(); // where each lane of an account is free again
  const placed = inWindow.map((p) => {
    const ends = lanes.get(p.from) ?? [];
    lanes.set(p.from, ends);
    const free = ends.findIndex((end) => end <= x(p.firstSeen ?? 0));
    const lane = free < 0 ? ends.length : free;
    const [end, needs] = [x(endOf(p, blocks)), input.amountWidth(p) + 2 * PAD];
    const beside = end - x(p.certifiedAt ?? p.firstSeen ?? 0) < needs;
    ends[lane] = beside ? end + needs : end;
    return { p, lane, beside };
  });

  let y = TOP;
  const accounts = order.map((address) => {
    const count = Math.max(1, lanes.get(address)?.length ?? 0);
    const row = { address, y, height: count * LANE + (count - 1) * LANE_GAP };
    y += row.height + ROW_GAP;
    return row;
  });
  const rowOf = new Map(accounts.map((row) => [row.address, row]));

  const bars = placed.map(({ p, lane, beside }): Bar => {
    const end = endOf(p, blocks);
    return {
      payment: p, y: (rowOf.get(p.from)?.y ?? 0) + lane * (LANE + LANE_GAP), start: x(p.firstSeen ?? 0),
      qc: certified(p) && p.certifiedAt !== null ? x(p.certifiedAt) : null,
      end: x(end), ended: onChain(p) || failed(p), beside, verdict: judge(p, blocks.at(-1) ?? null),
    };
  });
  const links = bars.flatMap((bar) => linksOf(bar, bars, rowOf));

  const validators = input.validators.slice(0, MAX_VALIDATORS).map((name) => {
    const row = { name, y, votes: placed.flatMap(({ p }) => votesOf(p, name, x)) };
    y += VALIDATOR_ROW;
    return row;
  });
  return { epoch, pixelsPerMs, height: y + 6, accounts, validators, bars, links, edges, crowd: null };
}

/** payments are in the order in which they began. */
function tooManyAtOnce(payments: readonly PaymentView[], blocks: readonly BlockSeen[]): boolean {
  let ends: number[] = [];
  return payments.some((p) => {
    ends = [...ends.filter((end) => end > (p.firstSeen ?? 0)), endOf(p, blocks)];
    return ends.length > MAX_AT_ONCE;
  });
}

function crowdOf({ payments, blocks, from, until, epoch }: Input, x: (at: number) => number): Crowd {
  const all = payments.flatMap((payment) => (payment.firstSeen === null ? [] : [{ payment, x: x(payment.firstSeen) }]));
  const oldest = Math.min(...all.map((tick) => tick.x));
  const edges = blocks.map((b) => x(b.at)).filter(Number.isFinite);
  const starts = oldest < (edges[0] ?? Infinity) ? [oldest, ...edges] : edges;
  const counts = starts.flatMap((start, i) => {
    const to = starts[i + 1] ?? x(epoch + OPEN_MS);
    const count = to < x(from) || start > x(until) ? 0 : all.filter((tick) => tick.x >= start && tick.x < to).length;
    return count === 0 ? [] : [{ from: start, to, count, partial: start <= oldest }];
  });
  return { ticks: all.filter((tick) => tick.x >= x(from) && tick.x <= x(until)), counts };
}

/** When a payment stopped going on: far in the future while it does. */
function endOf(p: PaymentView, blocks: readonly BlockSeen[]): number {
  const start = p.certifiedAt ?? p.firstSeen ?? 0;
  if (onChain(p)) return p.includedAt ?? blocks.find((b) => b.height === p.includedHeight)?.at ?? p.finalizedAt ?? start;
  if (failed(p)) return blocks.find((b) => b.at > start)?.at ?? start;
  return start + OPEN_MS;
}

function linksOf(bar: Bar, bars: readonly Bar[], rows: ReadonlyMap<string, AccountRow>): Link[] {
  if (bar.qc === null) return [];
  const y = bar.y + LANE / 2;
  const spent = bars.filter((other) => other.payment.parents.includes(bar.payment.id));
  if (spent.length > 0) {
    return spent.map((other) => ({
      from: bar.payment.id, to: other.payment.id, x: bar.qc ?? 0, toX: other.start, y, toY: other.y + LANE / 2,
    }));
  }
  const row = rows.get(bar.payment.to);
  return row ? [{ from: bar.payment.id, to: null, x: bar.qc, toX: bar.qc, y, toY: row.y + LANE / 2 }] : [];
}

function votesOf(p: PaymentView, name: string, x: (at: number) => number): { id: string; x: number }[] {
  const at = p.votes.filter((v) => v.name === name).map((v) => v.at ?? v.tabAt);
  return at.flatMap((t) => (t === null ? [] : [{ id: p.id, x: x(t) }]));
}
