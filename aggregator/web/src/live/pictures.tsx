// The two drawings of a run: against the blocks, and millisecond by millisecond.
import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import * as api from '../api/client.ts';
import type { BlockSeen } from '../payments/verdict.ts';
import type { PaymentView } from '../payments/view.ts';
import { Card } from '../shell/parts.tsx';
import { blocks, clock, link } from '../state/store.ts';
import { Lens, lengthOf } from '../timeline/lens.tsx';
import { SlowMotion, useSlowMotion, type Replay } from '../timeline/motion.tsx';
import { blocksOf, spanOf, type Scenery } from '../timeline/replay.ts';
import { Timeline } from '../timeline/timeline.tsx';
import { MAX_WINDOW_BLOCKS } from '../timeline/window.ts';

/** Whether the timeline moves on with the clock, and lets the last run slide out. */
const live = signal(false);

interface Props {
  payments: readonly PaymentView[];
  run: readonly PaymentView[];
  selected: string | null;
  onSelect: (id: string) => void;
  replay: Replay;
  /** What the replay shows; null while none is played. */
  replayed: Scenery | null;
  stale: boolean;
  /** What stands between the drawings. */
  children: ComponentChildren;
}

export function Pictures({ payments, run, selected, onSelect, replay, replayed, stale, children }: Props) {
  const motion = useSlowMotion(lengthOf(run, selected));
  const chosen = run.find((p) => p.id === selected);
  const earlier = useBlocksAround(chosen?.heightSeen ?? chosen?.heightAtQC ?? null);
  const known = useMemo(() => blocksOf(payments, [...earlier, ...blocks.value]), [payments, earlier, blocks.value]);
  const scenery = replayed ?? { payments, blocks: known, now: () => clock.now() };
  return (
    <>
      <Card title="Certificates against blocks" aside={<><Legend /><Controls run={run} replay={replay} /></>}>
        <Timeline scenery={scenery} replayed={replayed !== null} kept={live.value || replayed ? [] : run} selected={selected} onSelect={onSelect} stale={stale} />
      </Card>
      {children}
      {run.length > 0 && (
        <Card title="From payment to certificate" aside={<SlowMotion motion={motion} />}>
          <Lens chain={run} focus={selected} until={motion.until} />
        </Card>
      )}
    </>
  );
}

/** The blocks around a height, from the aggregator: they may have come before this page did, or so long ago that it has let them go. */
function useBlocksAround(height: number | null): readonly BlockSeen[] {
  const [told, setTold] = useState<readonly BlockSeen[]>([]);
  const from = height === null ? null : Math.max(1, height - MAX_WINDOW_BLOCKS);
  const missing = link.value === 'live' && from !== null && !blocks.value.some((b) => b.height === from);
  useEffect(() => {
    if (!HAS_AGGREGATOR || !missing) return undefined;
    let wanted = true;
    api.heads(from, 2 * MAX_WINDOW_BLOCKS).then((heads) => {
      if (wanted) setTold(heads.map((h) => ({ height: Number(h.height), at: Number(h.seen_unix_micros) / 1000 })));
    }, () => undefined); // the payments themselves tell of the blocks that matter most
    return () => { wanted = false; };
  }, [from, missing]);
  return told;
}

function Controls({ run, replay }: { run: readonly PaymentView[]; replay: Replay }) {
  const span = spanOf(run);
  const last = run.at(-1);
  if (replay.at !== null) return <button type="button" class="quiet" onClick={replay.stop}>Back to now</button>;
  if (!span || !last) return null;
  return (
    <span class="again">
      {link.value !== 'none' && <a href={`?run=${last.id}#/`}>Link to this run</a>}
      <button type="button" class="quiet" onClick={() => replay.start(span)}>Replay at ¼ speed</button>
      <label class="switch"><input type="checkbox" role="switch" checked={live.value} onChange={(e) => { live.value = e.currentTarget.checked; }} /> Live</label>
    </span>
  );
}

function Legend() {
  return (
    <p class="legend">
      <span><span class="key qc" aria-hidden="true">◆</span> certificate (QC)</span>
      <span><span class="key rule" aria-hidden="true">│</span> block</span>
      <span><span class="key cap" aria-hidden="true">■</span> on the chain</span>
    </p>
  );
}
