// The present moment, for what moves by itself.
import { computed, signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { clock, latest, staleAfter } from '../state/store.ts';

/** Whether the visitor wants things to stand still. */
export const still = matchMedia('(prefers-reduced-motion: reduce)');

/** The aggregator's time in milliseconds, a few times a second while something reads it. */
export const now = signal(clock.now());

/** Whether the chain has shown no block for so long that nothing should be judged by it. */
export const stale = computed(() => latest.value !== null && now.value - latest.value.at > staleAfter.value);

const STEP_MS = 100;
export const STILL_STEP_MS = 1000;
/** Between two drawings of what moves: some thirty a second look smooth, and a page is left open for hours. */
const FRAME_MS = 25;

/** Lets {@link now} run for as long as the page lives. */
export function tick(): void {
  const step = () => {
    if (document.visibilityState === 'visible') now.value = clock.now();
    setTimeout(step, still.matches ? STILL_STEP_MS : STEP_MS);
  };
  step();
}

/** Calls draw while the page is visible; once a second for those who want no motion. */
export function useFrames(draw: () => void): void {
  // A later effect would let the draw of the render before run once more, and have the last word.
  useLayoutEffect(() => {
    let frame = 0;
    let pause: ReturnType<typeof setTimeout>;
    const step = () => {
      draw();
      pause = setTimeout(() => { frame = requestAnimationFrame(step); }, still.matches ? STILL_STEP_MS : FRAME_MS);
    };
    frame = requestAnimationFrame(step);
    return () => {
      clearTimeout(pause);
      cancelAnimationFrame(frame);
    };
  });
}
