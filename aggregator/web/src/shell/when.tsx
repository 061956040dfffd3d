// A moment in the past: how long ago it was, with its date behind that.
import { computed } from '@preact/signals';
import { ago, dateAndTime } from '../format.ts';
import { now } from './ticker.ts';

const second = computed(() => Math.floor(now.value / 1000));

export function When({ at }: { at: number }) {
  const since = ago(second.value * 1000 - at);
  return <time class="when" dateTime={new Date(at).toISOString()}><span>{since}</span> <span class="date">{dateAndTime(at)}</span></time>;
}
