// Which stretch of time the timeline shows. Pure.
import type { PaymentView } from '../payments/view.ts';
import { spanOf } from './replay.ts';

/** Block times to which the window widens for a long run. */
export const MAX_WINDOW_BLOCKS = 10;

export interface Window {
  /** Its length in milliseconds. */
  span: number;
  /** Its right edge moves with the clock up to this moment, and stays there. */
  until: number;
}

/**
 * A window of at least so many block times that stops with a run in its middle, and never stops without
 * a run. Of a run that is too long it keeps the selected payment.
 */
export function windowOf(run: readonly PaymentView[], selected: string | null, blocks: number, blockTime: number): Window {
  const longest = (MAX_WINDOW_BLOCKS - 1) * blockTime;
  const whole = spanOf(run);
  const kept = whole && whole.to - whole.from > longest ? spanOf(run.filter((p) => p.id === selected)) : whole;
  if (!kept) return { span: blocks * blockTime, until: Infinity };
  const length = Math.min(longest, Math.max(blockTime, kept.to - kept.from)); // its block may be yet to come
  const span = Math.max(blocks * blockTime, length + blockTime / 2);
  return { span, until: kept.from + (length + span) / 2 };
}
