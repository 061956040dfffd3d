// What a screen asks the aggregator for.
import { useEffect, useState } from 'preact/hooks';
import { link } from '../state/store.ts';

/** Both are null while the answer is on its way. */
export interface Answer<T> {
  value: T | null;
  problem: string | null;
}

/** Asks the question that key stands for, and again when the aggregator comes or goes. wanted tells whether anybody still waits. */
export function useAnswer<T>(key: string, ask: (wanted: () => boolean) => Promise<T>): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T> & { key: string } | null>(null);
  useEffect(() => {
    let wanted = true;
    ask(() => wanted).then(
      (value) => { if (wanted) setAnswer({ key, value, problem: null }); },
      (cause: Error) => { if (wanted) setAnswer((old) => (old?.key === key && old.value !== null ? old : { key, value: null, problem: cause.message })); },
    );
    return () => { wanted = false; };
  }, [key, link.value === 'live']);
  return answer?.key === key ? answer : { value: null, problem: link.value === 'lost' ? 'The aggregator is not responding.' : null };
}
