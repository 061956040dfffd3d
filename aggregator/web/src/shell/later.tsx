// Parts of the page that are loaded when they are wanted, so that the first screen is there at once.
import { signal } from '@preact/signals';
import type { FunctionComponent } from 'preact';
import { Loading, Notice, Title } from './parts.tsx';

/** A component that stands for one that is still to be loaded; load does that ahead of its first use. */
export type Later<Props> = FunctionComponent<Props> & { load: () => Promise<void> };

/** What loads each of them. */
const loads: (() => Promise<void>)[] = [];

export function later<Props extends object = object>(fetch: () => Promise<FunctionComponent<Props>>): Later<Props> {
  const loaded = signal<FunctionComponent<Props> | 'failed' | null>(null);
  const load = async () => {
    if (typeof loaded.peek() === 'function') return;
    loaded.value = await fetch().catch(() => 'failed' as const);
  };
  loads.push(load);
  return Object.assign((props: Props) => {
    const Component = loaded.value;
    if (Component === null) {
      void load();
      return <Loading />;
    }
    // Browsers remember a module that failed until the page is loaded again.
    return Component !== 'failed' ? <Component {...props} /> : (
      <>
        <Title>Not loaded</Title>
        <Notice tone="bad" title="This part of the page could not be loaded."><p><button type="button" class="quiet" onClick={() => location.reload()}>Reload the page</button></p></Notice>
      </>
    );
  }, { load });
}

/** Loads everything that is still to be loaded, with the parts that it brings: the aggregator may be gone when it is wanted. */
export async function loadAll(): Promise<void> {
  for (let done = 0; done < loads.length;) {
    const round = loads.slice(done);
    done = loads.length;
    await Promise.all(round.map((load) => load()));
  }
}
