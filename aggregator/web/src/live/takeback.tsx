// The first payer of a vault demo tries to take the money back: each way, and what the chain made of it.
import type { DemoAttempt, DemoNewAccount } from '../api/documents.ts';
import { capital } from '../format.ts';
import { usePayment } from '../payments/known.ts';
import { PaymentLine } from '../payments/line.tsx';
import { certified, failed, type PaymentView } from '../payments/view.ts';
import { whose } from '../payments/worth.ts';
import { Card, Fact, Facts, Hash } from '../shell/parts.tsx';
import { moneyOf, nameOf, takeBack } from '../state/store.ts';

export function TakeBack() {
  const told = takeBack.value;
  const { payment } = usePayment(told?.tx_id ?? null);
  if (!told || !payment) return null;
  const open = told.attempts.some((a) => a.became === null);
  return (
    <Card title={`${nameOf(payment.from)} ${open ? 'tries' : 'tried'} to take it back`}>
      <PaymentLine p={payment} />
      {certified(payment) && !failed(payment) && <p class="verdict">{whose(payment)}</p>}
      <Facts>{told.attempts.map((a) => <Attempt key={a.tempo_tx_hash} attempt={a} />)}</Facts>
      {told.new_account && <p class="hint">{goingOn(payment, told.new_account)}</p>}
    </Card>
  );
}

function Attempt({ attempt: a }: { attempt: DemoAttempt }) {
  const how = a.how.replace(/^T\d+/, 'the scene’s last payment'); // only the terminal numbers payments
  return (
    <Fact name={capital(how)}>
      {a.became === null ? <span class="open-text">Waiting for a block …</span> : `${capital(a.became)}.`}
      <div class="count">
        <Hash value={a.tempo_tx_hash} label={`chain transaction of ${how}`} />
        {a.included_height !== null && ` in block ${a.included_height}, ${a.ahead ? 'ahead of' : 'not ahead of'} the payment`}
      </div>
    </Fact>
  );
}

/** Why the payer has another address now, and where its money comes from. */
function goingOn({ from, asset }: PaymentView, { amount, ready }: DemoNewAccount): string {
  const moved = `An account with a pending exit cannot pay, so ${nameOf(from)} continues with a new one.`;
  if (amount === '0') return moved;
  return `${moved} The ${moneyOf(BigInt(amount), asset)} left in the old account is waiting for the exit, and the demo ${ready ? 'has put' : 'is putting'} the same amount into the new one.`;
}
