// All payments as a table: the same as the timeline, in words.
import { signal } from '@preact/signals';
import type { TargetedMouseEvent } from 'preact';
import { PAGE } from '../api/client.ts';
import { duration } from '../format.ts';
import { judge, verdictTexts, type Verdict } from '../payments/verdict.ts';
import { blockOf, failed, newestFirst, sinceBegun, type PaymentView } from '../payments/view.ts';
import { lookOf, STAGES } from '../payments/stage.ts';
import { ShieldIcon } from '../shell/icons.tsx';
import { Card, Money, Name, StageBadge } from '../shell/parts.tsx';
import { stale } from '../shell/ticker.ts';
import { When } from '../shell/when.tsx';
import { latest, recent, trustTab } from '../state/store.ts';

interface Column {
  key: string;
  head: string;
  sort: ((a: PaymentView, b: PaymentView) => number) | null;
}

const by = (value: (p: PaymentView) => number) => (a: PaymentView, b: PaymentView) => value(a) - value(b);
const rank = (p: PaymentView) => (p.stage ? Object.keys(STAGES).indexOf(p.stage) + 1 : 0);

const COLUMNS: Column[] = [
  { key: 'seen', head: 'Seen', sort: (a, b) => -newestFirst(a, b) },
  { key: 'who', head: 'From → to', sort: null },
  { key: 'amount', head: 'Amount', sort: (a, b) => (a.amount < b.amount ? -1 : a.amount > b.amount ? 1 : 0) },
  { key: 'stage', head: 'Stage', sort: by(rank) },
  { key: 'votes', head: 'Votes', sort: by((p) => p.weight) },
  { key: 'qc', head: 'Time to QC', sort: by((p) => sinceBegun(p, p.certifiedAt)?.ms ?? Infinity) },
  { key: 'height', head: 'Height at QC', sort: by((p) => p.heightAtQC ?? 0) },
  { key: 'included', head: 'Included in', sort: by((p) => blockOf(p) ?? Infinity) },
  { key: 'lead', head: 'Before the block', sort: by((p) => p.lead ?? -Infinity) },
];

const order = signal<{ key: string; down: boolean }>({ key: 'seen', down: true });

function sorted(): PaymentView[] {
  const { key, down } = order.value;
  const compare = COLUMNS.find((c) => c.key === key)?.sort ?? newestFirst;
  const rows = recent.value.slice(0, PAGE).sort(compare);
  return down ? rows.reverse() : rows;
}

/** The latest payments. */
export function PaymentTable({ selected }: { selected: string | null }) {
  const rows = sorted();
  return (
    <Card title="Payments" aside={rows.length > 0 && <a class="count" href="#/payments">All payments</a>}>
      {rows.length === 0 ? <p class="empty">Nobody has paid yet. <a href="#/pay">Make the first payment.</a></p> : <Table rows={rows} selected={selected} sortable />}
    </Card>
  );
}

export function Table({ rows, selected = null, sortable = false }: { rows: PaymentView[]; selected?: string | null; sortable?: boolean }) {
  return (
    <table role="table" class="payments">
      <thead role="rowgroup">
        <tr role="row">
          {COLUMNS.map((c) => <HeadCell key={c.key} column={sortable ? c : { ...c, sort: null }} />)}
        </tr>
      </thead>
      <tbody role="rowgroup">
        {rows.map((p) => <Row key={p.id} p={p} chosen={p.id === selected} />)}
      </tbody>
    </table>
  );
}

/** A click anywhere on a row follows its link, unless it ends a selection of text. */
function follow(event: TargetedMouseEvent<HTMLTableRowElement>): void {
  const link = event.currentTarget.querySelector('a');
  if (!link || (event.target as Element).closest('a') || getSelection()?.type === 'Range') return;
  link.focus({ preventScroll: true }); // Back returns to it
  if (event.ctrlKey || event.metaKey) open(link.href, '_blank', 'noopener');
  else link.click();
}

function HeadCell({ column }: { column: Column }) {
  const { key, down } = order.value;
  const active = key === column.key;
  if (!column.sort) return <th role="columnheader" scope="col">{column.head}</th>;
  return (
    <th role="columnheader" scope="col" aria-sort={active ? (down ? 'descending' : 'ascending') : 'none'}>
      <button type="button" class="sort" onClick={() => { order.value = { key: column.key, down: active ? !down : true }; }}>
        {column.head}<span aria-hidden="true">{active ? (down ? ' ↓' : ' ↑') : ''}</span>
      </button>
    </th>
  );
}

function Row({ p, chosen }: { p: PaymentView; chosen: boolean }) {
  const verdict: Verdict = stale.value ? { kind: 'none' } : judge(p, latest.value);
  const block = blockOf(p);
  return (
    <tr role="row" class={chosen ? 'chosen' : undefined} onClick={follow} data-id={p.id} data-stage={p.stage ?? ''}>
      <td role="cell" class="c-seen"><a href={`#/payment/${p.id}`} title={p.id}>{p.firstSeen === null ? 'earlier' : <When at={p.firstSeen} />}</a></td>
      <td role="cell" class="c-who"><Name address={p.from} /> → <Name address={p.to} /></td>
      <td role="cell" class="c-amount"><Money units={p.amount} asset={p.asset} />{p.fee > 0n && <div class="count">+ <Money units={p.fee} asset={p.asset} /> fee</div>}</td>
      <td role="cell" class="c-stage"><StageCell p={p} /></td>
      <td role="cell" data-head="Votes">{p.weight}/{p.threshold}</td>
      <td role="cell" data-head="Time to QC"><QCAfter p={p} /></td>
      <td role="cell" data-head="Height at QC">{p.heightAtQC ?? '–'}</td>
      <td role="cell" data-head="Included in">{block === null ? '–' : <a href={`#/block/${block}`} aria-label={`Block ${block}`}>{block}</a>}</td>
      <td role="cell" data-head="Before the block">
        {verdict.kind === 'before' && duration(verdict.margin)}
        {verdict.kind === 'after' && <span class="open-text">block {verdict.block} came first</span>}
        {verdict.kind === 'open' && <span class="open-text">no block yet</span>}
        {verdict.kind === 'unseen' && <span title={verdictTexts(verdict)[0]}>not seen</span>}
        {verdict.kind === 'none' && '–'}
      </td>
    </tr>
  );
}

/** How long after the payer's signature the quorum was there, or after what else, if that is named. */
function QCAfter({ p }: { p: PaymentView }) {
  const span = sinceBegun(p, p.certifiedAt);
  if (!span) return <>–</>;
  return <span>{duration(span.ms)}{span.from !== 'the signature' && <span class="since"> after {span.from}</span>}</span>;
}

/** The stage by whose word it is shown: the aggregator's, or only this tab's. */
export function StageCell({ p }: { p: PaymentView }) {
  if (!trustTab.value) {
    return (
      <>
        <StageBadge stage={p.stage} />
        {p.tab?.certified && <span class="shield" title="This tab checked the certificate itself"><ShieldIcon /><span class="unseen">verified in this tab</span></span>}
      </>
    );
  }
  if (!p.tab) return <span class="stage idle" title={lookOf(p.stage).meaning}>not seen by this tab</span>;
  return (
    <>
      <StageBadge stage={p.tab.certified ? (failed(p) ? p.stage : 'CERTIFIED') : p.tab.votes > 0 ? 'ACCEPTED' : null} />
      <span class="shield"><ShieldIcon /> {p.tab.weight}/{p.threshold}</span>
    </>
  );
}
