// Which payments of a chain the lens draws. Pure.
import { begunAt, type PaymentView } from '../payments/view.ts';

const MAX_ROWS = 6;

/** The payment in focus, those that led up to it, and later ones if there is room. Without a focus it is the newest. */
export function excerpt(chain: readonly PaymentView[], focus: string | null): PaymentView[] {
  const timed = chain.filter((p) => begunAt(p) !== null);
  const at = timed.findIndex((p) => p.id === focus);
  return timed.slice(0, at < 0 ? timed.length : Math.max(at + 1, MAX_ROWS)).slice(-MAX_ROWS);
}
