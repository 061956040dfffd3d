// One block, and the network's payments in it.
import type { Paging } from '../route.ts';
import { Card, Fact, Facts, Hash, Loading, Title } from '../shell/parts.tsx';
import { When } from '../shell/when.tsx';
import { blocks, finalHeight, latest } from '../state/store.ts';
import { List, useListing } from './list.tsx';

export function Block({ height, paging }: { height: number; paging: Paging }) {
  const listing = useListing({ block: String(height) }, paging);
  const evidence = listing.rows?.find((p) => p.evidence)?.evidence;
  const at = evidence ? Number(evidence.block_time) * 1000 : blocks.value.find((b) => b.height === height)?.at;
  const final = height <= finalHeight.value || listing.rows?.some((p) => p.stage === 'FINALIZED');
  const ahead = !evidence && height > (latest.value?.height ?? 0);
  return (
    <>
      <Title>Block {height.toLocaleString('en')}</Title>
      <p class="pages">
        {height > 1 && <a href={`#/block/${height - 1}`}>Previous block</a>}
        <a href={`#/block/${height + 1}`}>Next block</a>
      </p>
      {listing.rows === null ? <Loading /> : (
        <>
          <Card label="Block">
            <Facts>
              <Fact name="Status">{final ? 'Final' : ahead ? 'Not seen yet' : 'On the chain, not known to be final yet'}</Fact>
              {at !== undefined && <Fact name="Time"><When at={at} /></Fact>}
              {evidence && <Fact name="Hash"><Hash value={evidence.block_hash} label="hash of the block" /></Fact>}
            </Facts>
          </Card>
          <List title="Payments" none={ahead ? 'Its payments will appear here when the block comes.' : 'The aggregator has no payments from this block.'} listing={listing} />
        </>
      )}
    </>
  );
}
