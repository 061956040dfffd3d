// One payment: what it is, who signed it, what it rests on, and its certificate.
import { useSignal } from '@preact/signals';
import * as api from '../api/client.ts';
import { capital, dateAndTime, duration, timeOfDay, tokens } from '../format.ts';
import { shownWith } from '../live/featured.ts';
import { StageCell } from '../live/table.tsx';
import { Card, Fact, Facts, Hash, Loading, Money, Name, Notice, Scroll, Title } from '../shell/parts.tsx';
import { saveAs } from '../shell/save.ts';
import { refusalText } from '../pay/words.ts';
import { stale } from '../shell/ticker.ts';
import { When } from '../shell/when.tsx';
import { assetOf, inVault, latest, link, nameOf, payments, tabPeer } from '../state/store.ts';
import { Lens, lengthOf, waitingText } from '../timeline/lens.tsx';
import { SlowMotion, useSlowMotion } from '../timeline/motion.tsx';
import { Certificate } from '../verify/certificate.tsx';
import { verifyQC, type Verification } from '../verify/verify.ts';
import { contested } from './contested.ts';
import { usePayment } from './known.ts';
import { lookOf } from './stage.ts';
import { judge, verdictTexts } from './verdict.ts';
import { blockOf, certified, chainOf, failed, onChain, overdue, sinceBegun, type PaymentView } from './view.ts';
import { ContestedWarning } from './warning.tsx';
import { LOST_ONLY_IF, OVERDUE, whose } from './worth.ts';

/** A payer may sign an expiry beyond what a Date holds. */
const LAST_DATE = 8.64e15;

export function Detail({ id }: { id: string }) {
  const { payment: p, problem } = usePayment(id);
  if (!p) {
    return (
      <>
        <Title>Payment</Title>
        {problem ? <Notice tone="bad" title="This payment cannot be shown."><p>{problem}</p><p><a href="#/payments">All payments</a></p></Notice>
          : <Loading />}
      </>
    );
  }
  return <Known p={p} key={id} />;
}

function Known({ p }: { p: PaymentView }) {
  const chain = chainOf(p.id, new Map([...shownWith(p.id), p].map((shown) => [shown.id, shown]))); // the page may not hold one that is old
  const motion = useSlowMotion(lengthOf(chain, p.id));
  const verdict = stale.value ? undefined : verdictTexts(judge(p, latest.value))[0];
  const pending = certified(p) && !onChain(p);
  const asset = assetOf(p.asset);
  const cites = [...payments.value.values()].filter((other) => other.parents.includes(p.id));
  return (
    <>
      <Title><Name address={p.from} /> → <Name address={p.to} /> <Money units={p.amount} asset={p.asset} /></Title>
      <p class="lead"><StageCell p={p} /> <span>{overdue(p) ? OVERDUE : <>{lookOf(p.stage).meaning}{inVault.value && certified(p) && ` ${whose(p)}`}</>}</span></p>
      {inVault.value && pending && !overdue(p) && <p class="hint">{LOST_ONLY_IF}</p>}
      {verdict && <p class="verdict">{capital(verdict)}.</p>}
      {p.evidence && p.document && !onChain(p) && <Notice tone={failed(p) ? 'bad' : 'plain'} title={capital(p.document.why)}>{p.evidence.chain_tx_hash && <p>Chain transaction <Hash value={p.evidence.chain_tx_hash} label="hash of the chain transaction" /></p>}</Notice>}
      {contested(p, payments.value.values()) && <ContestedWarning account={p.from} asset={p.asset} />}
      <Card title="Votes" aside={<span class="count">{p.weight} of {p.total}, {p.threshold} needed</span>}><Votes p={p} /></Card>
      {certified(p) && <Certified p={p} />}
      <Card title="From payment to certificate" aside={<SlowMotion motion={motion} />}><Lens chain={chain} focus={p.id} until={motion.until} /></Card>
      <Card title="Payment" aside={link.value === 'live' && certified(p) && <a class="count" href={`?run=${p.id}#/`}>Watch it on the timeline</a>}>
        <Facts>
          <Fact name="Tx id"><Hash value={p.id} label="tx id" /></Fact>
          <Fact name="From"><a href={`#/account/${p.from}`}><Name address={p.from} /></a> <Hash value={p.from} label="payer's address" /></Fact>
          <Fact name="To"><a href={`#/account/${p.to}`}><Name address={p.to} /></a> <Hash value={p.to} label="payee's address" /></Fact>
          <Fact name="Amount">{tokens(p.amount, asset.decimals)} {asset.symbol}</Fact>
          {p.fee > 0n && <Fact name="Fee">{tokens(p.fee, asset.decimals)} {asset.symbol}, paid by the payer in addition</Fact>}
          {p.firstSeen !== null && <Fact name="Seen"><When at={p.firstSeen} /></Fact>}
          <Fact name="Relies on">{p.parents.length === 0 ? 'only the payer’s own balance' : p.parents.map((id) => <PaymentLink key={id} id={id} />)}</Fact>
          {cites.length > 0 && <Fact name="Spent by">{cites.map((c) => <PaymentLink key={c.id} id={c.id} />)}</Fact>}
          {p.document && <Fact name="Valid before">{dateAndTime(Math.min(p.validBefore, LAST_DATE))}</Fact>}
          {pending && p.document?.deadline && <Fact name="Deadline">{dateAndTime(Math.min(Number(p.document.deadline) * 1000, LAST_DATE))}{!p.document.deadline_complete && ', or earlier: a payment that it depends on is not known to be certified'}</Fact>}
          {p.document?.note && <Fact name="Note"><Hash value={p.document.note} label="SHA-256 of the note" /></Fact>}
          {p.document?.chain_tx_hash && blockOf(p) !== null && <Fact name="On the chain"><Hash value={p.document.chain_tx_hash} label="hash of the chain transaction" /> in <a href={`#/block/${p.includedHeight}`}>block {p.includedHeight}</a></Fact>}
        </Facts>
        {p.document && <details><summary>Signed bytes (FastPayTx)</summary><Hash value={p.document.raw} label="signed bytes" full /></details>}
      </Card>
      {HAS_AGGREGATOR && p.document && p.document.timeline.length > 0 && <Card title="What happened"><History p={p} /></Card>}
    </>
  );
}

function PaymentLink({ id }: { id: string }) {
  const p = payments.value.get(id);
  return <a class="payment-link" href={`#/payment/${id}`}>{p ? `${nameOf(p.from)} → ${nameOf(p.to)}` : id.slice(0, 10) + '…'}</a>;
}

function Votes({ p }: { p: PaymentView }) {
  if (p.votes.length === 0 && p.waiting.length === 0) return <p class="empty">No validator has answered yet.</p>;
  const since = (at: number | null) => {
    const span = sinceBegun(p, at);
    return span ? `+${duration(span.ms)}` : '–';
  };
  return (
    <>
      <Scroll label="Table of votes"><table class="plain">
        <thead><tr><th scope="col">Validator</th><th scope="col">Vote</th><th scope="col">Time since {p.signedAt === null ? 'first seen' : 'signing'}</th><th scope="col">Checked in this tab</th></tr></thead>
        <tbody>
          {p.votes.map((v) => (
            <tr key={v.name}><th scope="row">{v.name}</th><td><span class="certified-text">✓ signed</span></td><td>{since(v.at ?? v.tabAt)}</td><td>{v.tabAt === null ? '–' : `✓ ${since(v.tabAt)}`}</td></tr>
          ))}
          {p.waiting.map((w) => <tr key={w.name}><th scope="row">{w.name}</th><td colSpan={3}><span class="open-text">◔ {refusalText(w.code, '')} {w.problem}</span></td></tr>)}
        </tbody>
      </table></Scroll>
      {!certified(p) && !failed(p) && <p class="hint">{waitingText(p)}</p>}
    </>
  );
}

/** The text of a QC file, of the aggregator or, where that is silent, of this tab. */
async function qcFileOf(id: string): Promise<string> {
  const own = link.value === 'live' ? null : tabPeer.value?.qcFile(id);
  return own ?? api.qcFile(id);
}

/** The certificate as a file, and its check in this tab. */
function Certified({ p }: { p: PaymentView }) {
  const result = useSignal<Verification | null>(null);
  const problem = useSignal<string | null>(null);
  const busy = useSignal(false);
  const withFile = async (use: (text: string) => Promise<void> | void) => {
    [busy.value, problem.value] = [true, null];
    try {
      await use(await qcFileOf(p.id));
    } catch (cause) {
      problem.value = cause instanceof Error ? cause.message : String(cause); // says nothing against the certificate
    } finally {
      busy.value = false;
    }
  };
  const check = () => withFile(async (text) => { result.value = await verifyQC(text); });
  const download = () => withFile((text) => saveAs(`qc-${p.id.slice(2, 10)}.json`, text));
  return (
    <Card title="Certificate" aside={<button type="button" class="quiet" onClick={() => void download()} disabled={busy.value}>Download</button>}>
      <p>The certificate proves that validators with more than two thirds of the voting weight signed this payment. Anyone with the network file can check it, even offline.</p>
      <p><button type="button" onClick={() => void check()} disabled={busy.value}>{busy.value ? 'Checking …' : 'Verify in this tab'}</button></p>
      {problem.value && <Notice tone="bad" title="The certificate could not be loaded."><p>{problem.value}</p></Notice>}
      {result.value && <Certificate result={result.value} />}
    </Card>
  );
}

function History({ p }: { p: PaymentView }) {
  return (
    <Scroll label="Table of events"><table class="plain">
      <thead><tr><th scope="col">Event</th><th scope="col">Time</th><th scope="col">Height</th></tr></thead>
      <tbody>
        {p.document?.timeline.map((e, i) => (
          <tr key={i}><th scope="row">{e.event.replace('_', ' ')}{e.validator ? ` by ${e.validator}` : ''}</th><td>{e.unix_micros === null ? 'not known' : timeOfDay(Number(e.unix_micros) / 1000)}</td><td>{e.height ?? '–'}</td></tr>
        ))}
      </tbody>
    </table></Scroll>
  );
}
