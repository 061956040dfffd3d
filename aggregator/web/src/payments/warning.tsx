// What somebody should know whose account has signed two payments for one place.
import { Notice } from '../shell/parts.tsx';
import { nameOf, payments } from '../state/store.ts';
import { networkTime } from '../state/time.ts';
import { waitsUntil } from './contested.ts';

/** Says what happened to an account, until when it waits with a token, and what to do. */
export function ContestedWarning({ account, asset }: { account: string; asset: string }) {
  const until = waitsUntil(account, asset, payments.value.values(), networkTime());
  return (
    <Notice tone="bad" title={`${nameOf(account)} signed two payments that conflict.`}>
      <p>Two windows or programs are paying from this account at once, and each validator accepts only one of their payments. Keep one of them open, and close the others.</p>
      <p>{until === null ? 'The account can pay again now. If this payment is still owed, send it again.' : `The account can pay again after ${new Date(until).toLocaleString()}, when its uncertified payments have expired.`}</p>
    </Notice>
  );
}
