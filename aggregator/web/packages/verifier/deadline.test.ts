import assert from 'node:assert/strict';
import { test } from 'node:test';
import { World } from '../../peer/world.ts';
import { encode, type Envelope, fileOf, Raw } from '../../verifier/index.ts';
import { type Verdict, verify } from './index.ts';

const verdictOf = (w: World, change: Partial<Envelope>): Promise<Verdict> => verify(fileOf(w.qc(w.tx('alice', change))), { ...w.file, successions: w.network.successions });

for (const vault of [null, `0x${'ab'.repeat(20)}`] as const) {
  test(`a QC that outlives its committee's epoch is not valid, with vault ${vault}`, async () => {
    const w = new World(2, vault);
    assert.equal((await verdictOf(w, { validBefore: w.committee.end + 1n })).valid, false);
    const before = await verdictOf(w, { validBefore: 501n });
    assert.deepEqual(before.valid && before.unknown, ['committee_change'], 'the file does not know the succession');
    w.succeed(500n);
    assert.deepEqual(await verdictOf(w, { validBefore: 501n }), {
      valid: false, code: 'WRONG_COMMITTEE', reason: 'WRONG_COMMITTEE: valid_before 501 outlives the committee, which ends at 500',
    });
    const last = await verdictOf(w, { validBefore: 500n });
    assert.deepEqual(last.valid && [last.deadline, last.deadlineComplete, last.unknown, last.caveats], [500n, true, [], []]);
  });
}

test('such a QC does not make a peer drop the payment that brings it along', () => {
  const w = new World(2);
  const carrier = w.succeed(500n).tx('bob');
  assert.equal(w.network.parsePayment(encode([new Raw(carrier.raw), [new Raw(w.qc(w.tx('alice')).raw)]])).tx.id, carrier.id);
});

test('a verdict says when the closure is unknown', async () => {
  const w = new World(2);
  const other = w.tx('bob').id;
  for (const [change, complete] of [
    [{}, true], [{ seq: 3n, restart: 70n, prev: w.lane('alice').restart(3n, 70n) }, true],
    [{ parents: [other] }, false], [{ seq: 1n, prev: other }, false], [{ seq: 4n, restart: 70n, prev: other }, false],
  ] as const) {
    const verdict = await verdictOf(w, change);
    assert.ok(verdict.valid);
    assert.deepEqual([verdict.deadline, verdict.deadlineComplete, verdict.unknown], [5_000n, complete, complete ? ['committee_change'] : ['closure', 'committee_change']]);
    assert.equal(verdict.caveats.length, verdict.unknown.length);
  }
});
