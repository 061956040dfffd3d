// The timeline: blocks are rules, quorum certificates are diamonds, time runs to the right.
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { ago, timeOfDay } from '../format.ts';
import { lookOf } from '../payments/stage.ts';
import { verdictTexts } from '../payments/verdict.ts';
import type { PaymentView } from '../payments/view.ts';
import { now, useFrames } from '../shell/ticker.ts';
import { useWidth } from '../shell/width.ts';
import { blockTime, committee, moneyOf, nameOf } from '../state/store.ts';
import { moments, type Moment } from './events.ts';
import { LANE, PAD, TOP, VALIDATOR_ROW, layout, type Bar, type Crowd, type Layout } from './layout.ts';
import type { Scenery } from './replay.ts';
import { windowOf } from './window.ts';

/** Block times that fit into the window: 15 s of a chain with blocks of 5 s. */
const WINDOW_BLOCKS = 3;
const NARROW_WINDOW_BLOCKS = 2;
const NARROW = 640;
const LABELS = 96;
const NARROW_LABELS = 64;
/** Width of a letter in a bar, at most. */
const LETTER = 7.4;

export function Timeline({ scenery, replayed, kept, selected, onSelect, stale }: {
  scenery: Scenery; /** Its present has passed. */ replayed: boolean; /** The run that stays in the window. */ kept: readonly PaymentView[];
  selected: string | null; onSelect: (id: string) => void; stale: boolean;
}) {
  const box = useRef<HTMLDivElement>(null);
  const moving = useRef<SVGGElement>(null);
  const width = useWidth(box);
  const narrow = width < NARROW;
  const labels = narrow ? NARROW_LABELS : LABELS;
  const inner = Math.max(1, width - labels);
  const { span, until } = windowOf(kept, selected, narrow ? NARROW_WINDOW_BLOCKS : WINDOW_BLOCKS, blockTime.value);
  const rightEdge = () => Math.min(scenery.now(), until);
  const [stopped, setStopped] = useState(false);
  const pixelsPerMs = inner / span;
  const { payments, blocks } = scenery;
  const validators = committee.value?.members.map((m) => m.name) ?? [];
  const plan = useMemo(() => {
    const at = rightEdge();
    return layout({ payments, blocks, validators, epoch: at, from: at - span, until, pixelsPerMs, amountWidth });
  }, [payments, blocks, validators.join(), span, until, pixelsPerMs]);

  const slide = () => {
    const shift = inner - (rightEdge() - plan.epoch) * plan.pixelsPerMs;
    moving.current?.setAttribute('transform', `translate(${shift.toFixed(2)} 0)`);
    for (const text of moving.current?.querySelectorAll<SVGTextElement>('[data-from]') ?? []) keepInSight(text, 8 - shift, rightEdge() === until ? inner - shift : Infinity);
    setStopped(rightEdge() === until);
  };
  useLayoutEffect(slide);
  useFrames(() => { if (!stopped) slide(); });

  const walk = useWalk(() => moments(payments, blocks, rightEdge() - span, { name: nameOf, money: moneyOf }).filter((m) => m.at <= until), onSelect);
  return (
    <div class={stale ? 'timeline stale' : 'timeline'} ref={box}>
      <div
        class="timeline-keys" tabIndex={0} role="group" aria-roledescription="timeline" onKeyDown={walk.onKey}
        aria-label="Timeline of payments and blocks. Use the left and right arrows to step through events, and Enter to open a payment. The table below has the same information."
      >
        {width > 0 && (
          <svg width={width} height={plan.height} role="img" aria-label={summary(plan)}>
            <defs>
              <clipPath id="window"><rect x={labels} y={0} width={inner} height={plan.height} /></clipPath>
            </defs>
            {plan.accounts.map((row) => (
              <g key={row.address} class="row">
                <line x1={labels} x2={width} y1={row.y + LANE / 2} y2={row.y + LANE / 2} class="guide" />
                <text x={0} y={row.y + LANE / 2} class="row-label" dominant-baseline="middle"><title>{row.address}</title>{labelFor(row.address, narrow)}</text>
              </g>
            ))}
            {plan.crowd && <text x={0} y={TOP + 1.5 * LANE} class="row-label" dominant-baseline="middle">{narrow ? 'All' : 'Everyone'}</text>}
            {plan.validators.map((row) => (
              <g key={row.name} class="row">
                <line x1={labels} x2={width} y1={row.y + VALIDATOR_ROW / 2} y2={row.y + VALIDATOR_ROW / 2} class="guide" />
                <text x={0} y={row.y + VALIDATOR_ROW / 2} class="row-label validator" dominant-baseline="middle">{row.name}</text>
              </g>
            ))}
            <g clip-path="url(#window)">
              <g transform={`translate(${labels} 0)`}>
                <g ref={moving}>
                  <Moving plan={plan} left={stopped ? (rightEdge() - span - plan.epoch) * pixelsPerMs : -Infinity} right={stopped ? (rightEdge() - plan.epoch) * pixelsPerMs : Infinity} open={blocks.at(-1)?.height} selected={selected} onSelect={onSelect} stale={stale} narrow={narrow} cursor={walk.moment} />
                </g>
                {!stopped && <line x1={inner - 1} x2={inner - 1} y1={0} y2={plan.height} class="now" />}
              </g>
            </g>
          </svg>
        )}
      </div>
      <p class="readout">
        <span aria-live="polite">{walk.moment && `${walk.moment.text}, at ${timeOfDay(walk.moment.at)}`}</span>
        {!walk.moment && plan.crowd && <span>Each tick is one payment. </span>}
        {!walk.moment && (stopped ? <Age of={kept.find((p) => p.id === selected)?.firstSeen ?? until} /> : <span>{replayed ? 'This is a replay.' : 'The right edge is now.'}</span>)}
      </p>
    </div>
  );
}

function Age({ of }: { of: number }) {
  return <span>{`This run was ${ago(now.value - of)}. Switch on Live to follow the chain.`}</span>;
}

/** Digits are wider than the average letter. */
const amountWidth = (p: PaymentView): number => moneyOf(p.amount, p.asset).length * 1.2 * LETTER;

/** Moves a text along the window's left edge, or hides it where it no longer fits. A count is hidden rather than cut off by the right edge. */
function keepInSight(text: SVGTextElement, left: number, right: number): void {
  const from = Number(text.dataset['from']);
  const x = Math.max(from, left);
  const to = Number(text.dataset['to']);
  const verdict = text.querySelector('tspan'); // it goes first, so that the amount stays
  const whole = x + text.textContent.length * LETTER;
  verdict?.setAttribute('visibility', whole < to || x === from ? 'inherit' : 'hidden');
  const end = whole - (verdict?.textContent.length ?? 0) * LETTER;
  const fits = end < to;
  text.setAttribute('x', x.toFixed(1));
  text.setAttribute('visibility', (text.matches('.tally') ? fits && end < right : fits || x === from) ? 'visible' : 'hidden');
}

/** Lines come before the bars, so that none is drawn across an amount. */
function Moving({ plan, left, right, open, selected, onSelect, stale, narrow, cursor }: {
  plan: Layout; /** Where the window begins and ends, once it has stopped. */ left: number; right: number; /** The newest height. */ open: number | undefined;
  selected: string | null; onSelect: (id: string) => void; stale: boolean; narrow: boolean; cursor: Moment | null;
}) {
  const last = plan.edges.find((edge) => edge.height === open);
  const whole = ({ x, height }: Layout['edges'][number]) => x + 6 >= left && x + 6 + `#${height}`.length * LETTER < right;
  return (
    <>
      {last && <rect class="open-block" x={last.x} y={0} width={1e6} height={plan.height} />}
      {plan.edges.map((edge) => (
        <g key={edge.height} class="edge">
          <line x1={edge.x} x2={edge.x} y1={0} y2={plan.height} />
          <text x={edge.x + 6} y={14} visibility={whole(edge) ? undefined : 'hidden'}>#{edge.height}</text>
        </g>
      ))}
      {plan.validators.map((row) => row.votes.map((v) => (
        <line key={`${row.name} ${v.id}`} class={v.id === selected ? 'tick chosen' : 'tick'} x1={v.x} x2={v.x} y1={row.y + 4} y2={row.y + VALIDATOR_ROW - 4} />
      )))}
      {plan.links.map((l) => (
        <g key={`${l.from} ${l.to}`} class={l.to ? 'link cited' : 'link'}>
          <path d={`M ${l.x} ${l.y} V ${l.toY} H ${l.toX}`} />
          {!l.to && <circle cx={l.toX} cy={l.toY} r={4} />}
        </g>
      ))}
      {cursor && <line class="cursor" x1={(cursor.at - plan.epoch) * plan.pixelsPerMs} x2={(cursor.at - plan.epoch) * plan.pixelsPerMs} y1={TOP - 12} y2={plan.height} />}
      {plan.bars.map((bar) => <BarShape key={bar.payment.id} bar={bar} left={left} chosen={bar.payment.id === selected} onSelect={onSelect} stale={stale} narrow={narrow} />)}
      {plan.bars.map((bar) => bar.qc !== null && <Diamond key={bar.payment.id} x={bar.qc} y={bar.y + LANE / 2} />)}
      {plan.crowd && <Ticks crowd={plan.crowd} selected={selected} onSelect={onSelect} />}
    </>
  );
}

const titleOf = (p: PaymentView): string => `${nameOf(p.from)} → ${nameOf(p.to)} ${moneyOf(p.amount, p.asset)} · ${lookOf(p.stage).word}`;

function Ticks({ crowd, selected, onSelect }: { crowd: Crowd; selected: string | null; onSelect: (id: string) => void }) {
  return (
    <g class="crowd">
      {crowd.ticks.map(({ payment: p, x }) => {
        const reach = p.id === selected ? 6 : 0;
        return <line key={p.id} class={lookOf(p.stage).tone} x1={x} x2={x} y1={TOP + LANE - reach} y2={TOP + 2 * LANE + reach} onClick={() => onSelect(p.id)}><title>{titleOf(p)}</title></line>;
      })}
      {crowd.counts.map(({ from, to, count, partial }) => {
        const number = `${count}${partial ? '+' : ''}`;
        const text = `${number} ${number === '1' ? 'payment' : 'payments'}`;
        return <text key={from} class="tally" data-from={from + 6} data-to={to} y={TOP + 10}>{from + 6 + text.length * LETTER < to ? text : number}</text>;
      })}
    </g>
  );
}

function BarShape({ bar, left, chosen, onSelect, stale, narrow }: { bar: Bar; left: number; chosen: boolean; onSelect: (id: string) => void; stale: boolean; narrow: boolean }) {
  const { payment, y } = bar;
  const tone = lookOf(payment.stage).tone;
  const certifiedFrom = bar.qc ?? bar.end;
  const text = labelOf(bar, left, stale, narrow);
  const amount = moneyOf(payment.amount, payment.asset);
  const end = Math.max(bar.end, bar.start + 3);
  return (
    <g class={`bar ${tone}${chosen ? ' chosen' : ''}`} onClick={() => onSelect(payment.id)}>
      <title>{titleOf(payment)}</title>
      <rect class="sent" x={bar.start} y={y} width={Math.max(2, certifiedFrom - bar.start)} height={LANE} />
      {bar.qc !== null && <rect class="held" x={bar.qc} y={y} width={Math.max(2, end - bar.qc)} height={LANE} />}
      {bar.ended && bar.qc !== null && <rect class="cap" x={end - 3} y={y - 2} width={6} height={LANE + 4} />}
      {bar.ended && bar.qc === null && <text class="end" x={end + 1} y={y + LANE / 2} dominant-baseline="middle">✕</text>}
      {bar.beside ? <text class="text beside" x={end + PAD} y={y + LANE / 2 + 1} dominant-baseline="middle">{text}</text>
        : <text key="inside" class="text" data-from={(bar.qc ?? bar.start) + PAD} data-to={end - PAD} y={y + LANE / 2 + 1} dominant-baseline="middle">{amount}<tspan dominant-baseline="middle">{text.slice(amount.length)}</tspan></text>}
    </g>
  );
}

function Diamond({ x, y }: { x: number; y: number }) {
  return <path class="diamond" d={`M ${x} ${y - 9} L ${x + 9} ${y} L ${x} ${y + 9} L ${x - 9} ${y} Z`} />;
}

/** What stands in a bar: its verdict where there is room for one. */
function labelOf(bar: Bar, left: number, stale: boolean, narrow: boolean): string {
  const amount = moneyOf(bar.payment.amount, bar.payment.asset);
  if (bar.qc === null) return bar.ended ? amount : `${amount} · ${bar.payment.votes.length} of ${bar.payment.threshold} votes`;
  if (stale || bar.beside) return amount;
  const room = bar.ended ? bar.end - Math.max(bar.qc, left) - 2 * PAD : Infinity;
  const texts = verdictTexts(bar.verdict);
  const fitting = (narrow ? texts.slice(-1) : texts).map((t) => `${amount} · ${t}`).find((t) => t.length * LETTER < room);
  return fitting ?? amount;
}

/** The name of an account, as long as there is room for. */
function labelFor(address: string, narrow: boolean): string {
  const name = nameOf(address);
  return narrow && name.length > 8 ? `${name.slice(0, 6)}…` : name;
}

function summary(plan: Layout): string {
  const count = (plan.crowd?.ticks ?? plan.bars).length;
  const last = plan.edges[plan.edges.length - 1];
  return `${count} ${count === 1 ? 'payment' : 'payments'} in view, ${last ? `height ${last.height}` : 'no block seen'}`;
}

/** Lets the arrow keys walk through what happened. */
function useWalk(inView: () => Moment[], onSelect: (id: string) => void) {
  const [moment, setMoment] = useState<Moment | null>(null);
  const onKey = (event: KeyboardEvent) => {
    const list = inView();
    const step = event.key === 'ArrowLeft' ? -1 : event.key === 'ArrowRight' ? 1 : 0;
    if (step !== 0 && list.length > 0) {
      event.preventDefault();
      const here = moment ? list.findIndex((m) => m.at === moment.at && m.text === moment.text) : list.length;
      const next = list[Math.min(list.length - 1, Math.max(0, here + step))] ?? null;
      setMoment(next);
      if (next?.id) onSelect(next.id);
    }
    if (event.key === 'Enter' && moment?.id) location.hash = `#/payment/${moment.id}`;
    if (event.key === 'Escape') setMoment(null);
  };
  return { moment, onKey };
}
