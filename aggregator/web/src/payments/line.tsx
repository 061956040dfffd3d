// A payment in one line: who pays whom what, and how far that has come.
import { Money, Name, StageBadge } from '../shell/parts.tsx';
import type { PaymentView } from './view.ts';

export function PaymentLine({ p }: { p: PaymentView }) {
  return <p class="lead"><Name address={p.from} /> → <Name address={p.to} /> <Money units={p.amount} asset={p.asset} /> {p.fee > 0n && <span class="count">+ <Money units={p.fee} asset={p.asset} /> fee </span>}<StageBadge stage={p.stage} /> <a href={`#/payment/${p.id}`}>Details</a></p>;
}
