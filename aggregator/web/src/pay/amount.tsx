import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { readingsOf } from '../format.ts';

/** WhichAmount asks which number is meant by a typed amount such as 2.500, and writes the answer into the field. */
export function WhichAmount({ amount }: { amount: Signal<string> }): JSX.Element | null {
  const readings = readingsOf(amount.value);
  return readings && (
    <div class="chips">
      Which do you mean?
      {readings.map((text) => <button key={text} type="button" class="chip" onClick={() => { amount.value = text; }}>{text}</button>)}
    </div>
  );
}
