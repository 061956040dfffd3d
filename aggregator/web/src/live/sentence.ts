// The sentences beside the height. Pure: they say only what was seen.
import { capital, list, short, spoken } from '../format.ts';
import { judge, type BlockSeen, type Verdict } from '../payments/verdict.ts';
import { begunAt, certified, failed, onChain, overdue, type PaymentView } from '../payments/view.ts';
import { lookOf } from '../payments/stage.ts';

export interface Words {
  name: (address: string) => string;
  money: (units: bigint, asset: string) => string;
  /** Whether anybody tells what the chain has executed: validators tell a tab heights alone. */
  chainKnown: boolean;
  inVault: boolean;
}

export interface Sentence {
  tone: 'plain' | 'open' | 'good' | 'bad';
  /** What the payee felt. */
  text: string;
  /** What the block did meanwhile, or why there is no money. */
  aside: string;
  /** How far the payee can rely on it. */
  worth?: string;
}

/** Money that rested longer than this was not passed on at once, and the wait was not the network's. */
const AT_ONCE_MS = 1000;

/** Speaks of a chain of payments, the earliest first, at the newest block; null if none was seen. */
export function sentence(chain: readonly PaymentView[], latest: BlockSeen | null, words: Words): Sentence {
  const last = chain.at(-1);
  if (!last) return { tone: 'plain', text: 'No payment yet.', aside: 'Make one under Pay.' };
  const { name } = words;
  const lost = chain.find(failed);
  if (lost) return { tone: 'bad', text: `${name(lost.from)}’s payment to ${name(lost.to)} did not go through.`, aside: whyLost(lost) };
  const late = chain.find(overdue);
  if (late) return { tone: 'bad', text: `${name(late.from)}’s payment to ${name(late.to)} is overdue.`, aside: 'No block included it before its deadline.' };
  const waiting = chain.find((p) => !certified(p));
  if (waiting) {
    const whom = list(waiting.waiting.map((w) => capital(w.name)));
    return { tone: 'open', text: `${name(waiting.from)} is paying ${name(waiting.to)}.`, aside: `${waiting.weight} of ${waiting.threshold} votes${whom && `, waiting for ${whom}`}.` };
  }
  const way = wayTo(last, chain);
  const first = way[0] ?? last;
  const begun = begunAt(first);
  const took = begun === null || last.certifiedAt === null ? null : last.certifiedAt - begun;
  const verdict = way.map((p) => judge(p, latest)).find((v) => v.kind === 'after') ?? judge(last, latest);
  return {
    tone: verdict.kind === 'after' ? 'open' : 'good',
    text: took === null ? `${name(last.from)} paid ${name(last.to)} ${words.money(last.amount, last.asset)}.` : `${name(last.to)} had the money ${spoken(took)} after ${name(first.from)} paid.`,
    aside: ofBlock(verdict),
    worth: worthOf(last, way, words) + (took !== null && first.signedAt === null ? ' Timed from when the payment was first seen.' : ''),
  };
}

/** The aggregator's reason as a sentence. Whole hashes are on the payment's own page. */
function whyLost(p: PaymentView): string {
  if (!p.document?.why || p.stage === 'REJECTED') return lookOf(p.stage).meaning;
  return `${capital(p.document.why).replace(/0x[0-9a-f]{40,}/gi, short)}.`;
}

/** The payments that passed the money on at once, up to the last one. */
function wayTo(last: PaymentView, chain: readonly PaymentView[]): PaymentView[] {
  const rest = chain.filter((p) => p !== last);
  const parent = rest.findLast((p) => last.parents.includes(p.id) && (begunAt(last) ?? Infinity) - (p.certifiedAt ?? -Infinity) < AT_ONCE_MS);
  return parent ? [...wayTo(parent, rest), last] : [last];
}

function ofBlock(verdict: Verdict): string {
  switch (verdict.kind) {
    case 'before':
      return `The block came ${spoken(verdict.margin)} later. Nobody waited for it.`;
    case 'after':
      return `Block ${verdict.block} came before the certificate this time.`;
    case 'open':
      return 'The next block has not come yet.';
    default:
      return 'This page does not know when the next block came.';
  }
}

function worthOf(last: PaymentView, way: readonly PaymentView[], { name, chainKnown, inVault }: Words): string {
  if (inVault) {
    const payers = [...new Set(way.map((p) => p.from))].filter((from) => from !== last.to).map(name);
    return `The money is ${name(last.to)}’s, whatever ${list(payers)} ${payers.length > 1 ? 'do' : 'does'}.`;
  }
  if (onChain(last)) return 'The money is on the chain now.';
  return `The certificate is conditional until the payment is in a block${chainKnown ? '' : ', which this tab cannot see'}.`;
}
