// The home screen: the height, what is certain at it, and every payment.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { ago } from '../format.ts';
import type { BlockSeen } from '../payments/verdict.ts';
import { chainOf } from '../payments/view.ts';
import { later } from '../shell/later.tsx';
import { Notice } from '../shell/parts.tsx';
import { now, stale as chainStale } from '../shell/ticker.ts';
import { blocks, blockTime, committee, inVault, latest, link, moneyOf, nameOf, payments, staleAfter, takeBack } from '../state/store.ts';
import { useReplay, type Replay } from '../timeline/motion.tsx';
import { sceneryAt, spanOf } from '../timeline/replay.ts';
import { Log } from './log.tsx';
import { Pictures } from './pictures.tsx';
import { featured, shownWith } from './featured.ts';
import { asked, loadRun, runProblem } from './run.ts';
import { Scene } from './scene.tsx';
import { sentence, type Sentence } from './sentence.ts';
import { PaymentTable } from './table.tsx';

const TakeBack = HAS_AGGREGATOR && later(async () => (await import('./takeback.tsx')).TakeBack);

export function Live() {
  const chosen = useSignal<string | null>(asked.value);
  const selected = chosen.value !== null && payments.value.has(chosen.value) ? chosen.value : featured.value[0]?.id ?? null;
  const chain = selected ? runWith(selected) : [];
  const replay = useReplay();
  useAskedRun(replay);
  const replayed = replay.at === null ? null : sceneryAt(chain, blocks.value, replay.at, weightOf);
  const past = replayed !== null;
  const block = past ? replayed.blocks.at(-1) ?? null : latest.value;
  const stale = !past && chainStale.value;
  const said: Sentence = replayed?.payments.length === 0 ? { tone: 'plain', text: 'The replay is starting.', aside: 'The first payment is about to be made.' }
    : sentence(replayed?.payments ?? chain, block, { name: nameOf, money: moneyOf, chainKnown: past || link.value === 'live', inVault: inVault.value });
  return (
    <>
      <section class="hero" aria-label="Latest block and payment">
        <Height block={block} stale={stale} past={past} />
        <div class={`sentence ${stale ? 'plain' : said.tone}`}>
          <p class="said" data-testid="sentence">{stale ? 'Timings will resume with the next block.' : said.text}</p>
          {!stale && <><p class="aside">{said.aside}</p><p class="worth">{said.worth}</p></>}
          {HAS_AGGREGATOR && <Scene onPlay={() => { chosen.value = null; replay.stop(); }} />}
        </div>
      </section>
      {runProblem.value && <Notice tone="bad" title="This run cannot be shown."><p>{runProblem.value}</p></Notice>}
      {/* A screen reader reads a notice out whenever it changes, so this one does not count. */}
      {stale && link.value !== 'cut' && link.value !== 'lost' && (
        <Notice tone="open" title={`No new block for more than ${staleAfter.value / 1000} seconds.`}>
          <p>Either the chain has stopped, or {link.value === 'none' ? 'the validators have' : 'the aggregator’s node has'} stopped reporting blocks. Payments may still get their certificates, but it is unknown when they will settle.</p>
        </Notice>
      )}
      <div class="pictures">
        <Pictures payments={shownWith(selected)} run={chain} selected={selected} onSelect={(id) => { chosen.value = id; }} replay={replay} replayed={replayed} stale={stale}>
          {TakeBack && takeBack.value?.tx_id && <TakeBack />}
        </Pictures>
      </div>
      <PaymentTable selected={selected} />
      <Log />
    </>
  );
}

const runWith = (id: string) => chainOf(id, new Map(shownWith(id).map((p) => [p.id, p])));
const weightOf = (validator: string): number => committee.value?.members.find((m) => m.name === validator)?.weight ?? 0;

/** Plays the run that the address asks for, once it is there. */
function useAskedRun(replay: Replay): void {
  const id = asked.value;
  const ready = link.value !== 'connecting';
  useEffect(() => {
    if (id === null || !ready) return;
    void loadRun(id).then(() => {
      const span = spanOf(runWith(id));
      if (span) replay.start(span);
      asked.value = null; // it is played once
    });
  }, [id, ready]);
}

function Height({ block, stale, past }: { block: BlockSeen | null; stale: boolean; past: boolean }) {
  return (
    <div class="height">
      <h1 tabIndex={-1}>
        <span class="label">Block height</span>
        <span class={stale ? 'number stale' : 'number'} data-testid="height">{block ? block.height.toLocaleString('en') : '–'}</span>
      </h1>
      {past && <p class="countdown">Replaying at ¼ speed</p>}
      {block && !stale && !past && <Countdown height={block.height} at={block.at} />}
      {block && stale && <p class="countdown">Seen {ago(now.value - block.at)}</p>}
      {!block && !past && <p class="countdown">No block seen yet.</p>}
    </div>
  );
}

/** When the next block is due. It is no promise: a block may be late, and then it is said to be. */
function Countdown({ height, at }: { height: number; at: number }) {
  const left = blockTime.value - Math.max(0, now.value - at); // the block may be newer than the last tick
  const share = Math.max(0, left / blockTime.value);
  return (
    <div class="countdown">
      <div class="bar" aria-hidden="true"><span style={{ transform: `scaleX(${share.toFixed(3)})` }} /></div>
      <p>{`Block ${height + 1} ${left >= 0 ? 'in' : 'is late by'} `}<span translate={false}>{(Math.abs(left) / 1000).toFixed(1)} s</span></p>
    </div>
  );
}
