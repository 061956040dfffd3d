// How it works: five steps over the same drawing as the lens, at the visitor's pace.
import { useSignal } from '@preact/signals';
import type { PaymentView } from '../payments/view.ts';
import { CONDITIONAL, LOST_ONLY_IF } from '../payments/worth.ts';
import { Card, Title } from '../shell/parts.tsx';
import { inVault, link } from '../state/store.ts';
import { Lens } from '../timeline/lens.tsx';

/** The steps: the millisecond each begins at, and the one that shows it best. */
const STEPS = [
  { from: 0, shows: 0, title: 'Alice signs', text: 'Alice signs one Tempo transaction that pays Bob, and sends it to every validator. That is all she has to do.', inVault: 'Alice signs a payment to Bob, and sends it to every validator. That is all she has to do.' },
  { from: 1, shows: 4, title: 'Validators vote', text: 'Dave and Edgar check that Alice has the money. Each saves his vote to disk before he sends it. An honest validator never votes for two payments that conflict, so she cannot spend twice.' },
  { from: 6, shows: 6, title: 'Votes make a certificate', text: 'More than two thirds of the votes, by weight, make a quorum certificate (QC in the tables). Anyone can assemble it, and anyone who knows the validators can check it offline.' },
  { from: 9, shows: 14, title: 'Bob spends it at once', text: 'Bob pays Carol with that money. His payment cites Alice’s, and gets its own certificate the same way. There has still been no block.' },
  { from: 16, shows: 16, title: 'The chain follows', text: 'Validators put both payments into the next blocks, Alice’s first. The chain now confirms the payments that were certified seconds earlier.' },
];

/** The drawing of this page: typical moments, no measurement. */
function illustration(): PaymentView[] {
  const base: PaymentView = {
    id: 'first', from: 'Alice', to: 'Bob', asset: '', amount: 10n, fee: 0n, parents: [], seq: 0n, validBefore: 0, stage: 'CERTIFIED', weight: 2, threshold: 2, total: 2, signedAt: 0, firstSeen: 1,
    certifiedAt: 6, heightSeen: 41, heightAtQC: 41, lead: null, includedAt: null, includedHeight: null, finalizedAt: null, waiting: [], evidence: null, document: null, tab: null,
    votes: [{ name: 'dave', at: 4, tabAt: null }, { name: 'edgar', at: 6, tabAt: null }],
  };
  const second: PaymentView = {
    ...base, id: 'second', from: 'Bob', to: 'Carol', parents: ['first'], signedAt: 9, firstSeen: 10, certifiedAt: 16,
    votes: [{ name: 'dave', at: 14, tabAt: null }, { name: 'edgar', at: 16, tabAt: null }],
  };
  return [base, second];
}

const chain = illustration();
const LAST = 16;

export function How() {
  const at = useSignal(0);
  const step = STEPS.findLastIndex((s) => at.value >= s.from);
  return (
    <>
      <Title>How it works</Title>
      <p class="lead">Five steps, sixteen milliseconds. Move the slider, or go from step to step.</p>
      <Card title="Slow motion" aside={<span class="count">an illustration, not a measurement</span>}>
        <label class="slider"><span>Milliseconds since Alice paid: <b>{at.value}</b></span>
          <input type="range" min={0} max={LAST} step={1} value={at.value} onInput={(e) => { at.value = Number(e.currentTarget.value); }} />
        </label>
        <Lens chain={chain} until={at.value} illustrated />
      </Card>
      <ol class="steps">
        {STEPS.map((s, i) => (
          <li key={s.title} class={i === step ? 'here' : undefined} aria-current={i === step ? 'step' : undefined}>
            <button type="button" onClick={() => { at.value = s.shows; }}><span class="step-number" aria-hidden="true">{i + 1}</span>{s.title}</button>
            <p>{inVault.value && s.inVault || s.text}</p>
          </li>
        ))}
      </ol>
      <Card title="What a certificate is worth">
        <p>{inVault.value ? `The money is in a vault, so a certificate makes it Bob’s, whatever Alice does. ${LOST_ONLY_IF}` : `A certificate is the validators’ promise of the money. ${CONDITIONAL}`} A payment is final once it is in a final block, and this page never shows it as final earlier.</p>
        <p>The deadline is the earliest expiry among those payments. Validators vote only for payments that they can settle by then. If they all fail, a payee that runs the Allegro wallet settles the payment itself. This page does not.</p>
        <p>No server is needed. {link.value === 'none' ? 'This page is a peer, and talks to the validators directly.' : <>The aggregator that serves this page is just another peer. <a href="#/network">Make this tab a peer</a>, and it talks to the validators directly.</>}</p>
      </Card>
    </>
  );
}
