// All payments that the aggregator keeps.
import { useSignal } from '@preact/signals';
import { dateAndTime } from '../format.ts';
import { withPaging, type Paging } from '../route.ts';
import { Title } from '../shell/parts.tsx';
import { List, useListing } from './list.tsx';

export function Payments({ paging }: { paging: Paging }) {
  const day = useSignal('');
  const until = Date.parse(paging.until ?? '');
  const jump = (event: Event) => {
    event.preventDefault();
    const end = new Date(`${day.value}T24:00`); // in the visitor's time zone, like the dates in the list
    location.hash = withPaging(location.hash, { until: end.toISOString() });
  };
  return (
    <>
      <Title>All payments</Title>
      {HAS_AGGREGATOR && (
        <form class="form inline" onSubmit={jump}>
          <label>Jump to a day<input type="date" required max="9998-12-31" value={day.value} onInput={(e) => { day.value = e.currentTarget.value; }} /></label>
          <button type="submit">Show</button>
        </form>
      )}
      <List title={Number.isNaN(until) ? 'Newest first' : `Before ${dateAndTime(until)}`} none="There are no payments yet." listing={useListing({}, paging)} />
    </>
  );
}
