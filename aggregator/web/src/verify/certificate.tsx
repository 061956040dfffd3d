// What a check of a QC found.
import { Fact, Facts, Hash, Money, Name, Notice } from '../shell/parts.tsx';
import { list } from '../format.ts';
import { CONDITIONAL, LOST_ONLY_IF, whose } from '../payments/worth.ts';
import { inVault } from '../state/store.ts';
import type { Verification } from './verify.ts';

export function Certificate({ result }: { result: Verification }) {
  if (!result.valid) {
    return (
      <Notice tone="bad" title="✕ NOT VALID: do not rely on it.">
        <p data-testid="verdict-problem">{result.problem}</p>
      </Notice>
    );
  }
  const { signers, weight, threshold, total } = result;
  return (
    <Notice tone="good" title={`◆ VALID: the payer's signature and ${signers.length} of ${signers.length} votes check out.`}>
      <Facts>
        <Fact name="Payment"><Name address={result.from} /> → <Name address={result.to} /> <Money units={result.amount} asset={result.asset} /></Fact>
        {result.fee > 0n && <Fact name="Fee"><Money units={result.fee} asset={result.asset} />, paid by the payer in addition</Fact>}
        <Fact name="Signed by">{list(signers.map((s) => s.name))}: weight {weight} of {total}, {threshold} needed</Fact>
        <Fact name="Tx id"><Hash value={result.txId} label="tx id" /></Fact>
        <Fact name="Relies on">{result.parents.length === 0 ? 'no incoming payment' : result.parents.map((id) => <Hash key={id} value={id} label="tx id of the parent" />)}</Fact>
        <Fact name="Deadline">{new Date(result.deadline * 1000).toLocaleString()}{!result.deadlineComplete && ', or earlier'}</Fact>
        <Fact name="Committee">epoch {result.epoch} <Hash value={result.committee} label="committee id" /></Fact>
      </Facts>
      <p>{inVault.value ? `${whose(result)} ${LOST_ONLY_IF}` : CONDITIONAL}</p>
      {result.caveats.map((text) => <p key={text} class="hint">{text}</p>)}
    </Notice>
  );
}
