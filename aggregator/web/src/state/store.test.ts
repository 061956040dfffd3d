import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TabSnapshot } from '../../peer/index.ts';
import { World } from '../../peer/world.ts';
import type { Payment } from '../api/documents.ts';
import { verifyQC } from '../verify/verify.ts';
import { committee, link, network, payments, putPayments, putTabCommittee, tab } from './store.ts';

test('once this tab knows of another committee, the page shows it and verifies by it, and an aggregator that answers is believed', async () => {
  const w = new World(2);
  network.value = { ...w.file, digest: w.network.digest, demo: false, role: '', peer_id: '' };
  const next = w.succeed(2_000n);
  const qc = next.qc(next.tx('alice')).raw;
  assert.equal((await verifyQC(qc)).valid, false);
  const seen = (id: string) => ({ committee: { id, epoch: '2', threshold: 2, total: 2, members: [] }, successions: w.network.successions }) as unknown as TabSnapshot;
  link.value = 'none';
  putTabCommittee(seen(next.committee.id));
  assert.equal(committee.value?.id, next.committee.id);
  const known = await verifyQC(qc);
  assert.deepEqual(known.valid && [known.epoch, known.signers.map((s) => s.name)], ['2', ['next-0', 'next-1']]);
  link.value = 'live';
  putTabCommittee(seen(w.committee.id));
  assert.equal(committee.value?.id, next.committee.id);
});

test('a payment that the aggregator left half told goes on by the votes that this tab has checked', () => {
  const same = { from: '0xa', to: '0xb', asset: '0x20', votes: [] };
  putPayments([{ ...same, tx_id: '0x01', amount: '1', seq: '0', stage: 'ACCEPTED', weight: 1, timeline: [], waiting: [] } as unknown as Payment]);
  tab.value = { payments: [{ ...same, txId: '0x01', stage: 'CERTIFIED', certified: true, weight: 2, rejects: [] }] } as unknown as TabSnapshot;
  link.value = 'live';
  assert.equal(payments.value.get('0x01')?.stage, 'ACCEPTED');
  link.value = 'lost';
  assert.equal(payments.value.get('0x01')?.stage, 'CERTIFIED');
});
