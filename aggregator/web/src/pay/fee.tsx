// The fee of the next payment: the network's terms and the payer's maximum.
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { defaultMaxFee, type Fees, highestFee } from '../../verifier/fee.ts';
import { Money } from '../shell/parts.tsx';
import { committee, moneyOf, network } from '../state/store.ts';

/** FeeChoice is the state of the fee in a payment form. Amounts are token units. */
export interface FeeChoice {
  /** The fee without and with the surcharge. */
  least: bigint;
  most: bigint;
  /** The highest fee to sign. It never exceeds the fee that the form shows. */
  maxFee: bigint;
  /** Why the form cannot pay; null if it can. */
  problem: string | null;
  allowHigh: (allowed: boolean) => void;
}

/** useTerms returns the fee terms of the committee in office, or a text that says why they are not known. */
function useTerms(): Fees | string {
  const [file, current] = [network.value, committee.value];
  const listed = current ? file?.committee.find((c) => String(c.epoch) === current.epoch) : file?.committee.at(-1);
  const [loaded, setLoaded] = useState<{ id: string; terms: Fees | string } | null>(null);
  useEffect(() => {
    if (listed || !file || !current) return;
    // The terms of a later committee are in its succession, which only the verifier can read.
    (HAS_AGGREGATOR ? import('./signing.ts') : import('./terms.ts')).then((signing) => signing.feesOf(file, current.id))
      .then((terms) => setLoaded({ id: current.id, terms }), () => setLoaded({ id: current.id, terms: 'The fee could not be loaded. Reload the page.' }));
  }, [file, current?.id]);
  if (listed) return { base: BigInt(listed.fee ?? 0), surcharge: BigInt(listed.surcharge ?? 0) };
  return loaded && loaded.id === current?.id ? loaded.terms : 'Loading the fee …';
}

/** useFee returns the fee of a payment in a token. A fee above the default maximum requires the payer's consent. */
export function useFee(asset: string): FeeChoice {
  const terms = useTerms();
  const allowed = useSignal(defaultMaxFee);
  const [least, most] = typeof terms === 'string' ? [0n, 0n] : [terms.base, highestFee(terms)];
  const maxFee = most < allowed.value ? most : allowed.value;
  return {
    least, most, maxFee,
    problem: typeof terms === 'string' ? terms : least > maxFee ? `The fee is above your maximum of ${moneyOf(maxFee, asset)}.` : null,
    allowHigh: (yes) => { allowed.value = yes ? most : defaultMaxFee; },
  };
}

/** FeeLine shows the fee before the payer signs. It shows nothing on a network without fees. */
export function FeeLine({ fee: { least, most, maxFee, allowHigh }, asset }: { fee: FeeChoice; asset: string }): JSX.Element | null {
  if (most === 0n) return null;
  return (
    <>
      <p class="hint" data-testid="fee">
        Plus a fee of <Money units={least} asset={asset} />
        {most > least && <>, or <Money units={most} asset={asset} /> if the payment creates state on the chain, for example for a new payee</>}.
      </p>
      {most > defaultMaxFee && (
        <label class="switch"><input type="checkbox" checked={maxFee === most} onChange={(e) => allowHigh(e.currentTarget.checked)} /> Allow a fee above {moneyOf(defaultMaxFee, asset)}</label>
      )}
    </>
  );
}
