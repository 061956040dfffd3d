import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { key, World } from '../../peer/world.ts';
import { accountOf, type Envelope, type Hex, noteHash } from '../../verifier/index.ts';
import * as small from '../verifier/index.ts';
import { FakeAggregator, START, VAULT } from './fake.ts';
import { type Delivery, safeToDeliver, type Terms } from './index.ts';

const terms: Terms = { payee: accountOf(key('payee')), amount: 5n };
const NOW = BigInt(START / 1000);

/** Returns the assumptions of a safe answer, or the code of another and whether it is pending. */
function summary(delivery: Delivery): string {
  return delivery.safe ? `safe: ${delivery.assumes.join()}` : `${delivery.code}${delivery.pending ? ', pending' : ''}`;
}

test('the deadline rules are those of a Go payee', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: START });
  const world = new World(1, VAULT);
  const text = readFileSync(new URL('../../../../client/acceptance/testdata/margins.json', import.meta.url), 'utf8');
  for (const v of JSON.parse(text) as Record<'min_settle' | 'amount' | 'outstanding' | 'least_margin', number>[]) {
    const file = { ...world.file, limits: { ...world.file.limits, min_settle_seconds: v.min_settle } };
    for (const [margin, want] of [[v.least_margin, 'safe: validators,committee'], [v.least_margin - 1, 'DEADLINE_TOO_CLOSE, pending']] as const) {
      const { raw } = world.qc(world.tx('alice', { amount: BigInt(v.amount), validBefore: NOW + BigInt(margin) }));
      assert.equal(summary(await safeToDeliver(raw, file, { ...terms, amount: 1n, outstanding: BigInt(v.outstanding) })), want, JSON.stringify(v));
    }
  }
});

for (const [entry, check] of Object.entries({ fast: safeToDeliver, small: small.safeToDeliver })) {
  test(`a QC alone is enough only for an independent vault payment, with the ${entry} curves`, async (t) => {
    t.mock.timers.enable({ apis: ['Date'], now: START });
    const [vault, ordinary] = [new World(2, VAULT), new World(2)];
    const ask = async (change: Partial<Envelope>, want: Partial<Terms> = {}, world: World = vault): Promise<string> =>
      summary(await check(world.qc(world.tx('alice', change)).raw, { ...world.file, successions: world.network.successions }, { ...terms, ...want }));
    const other = vault.tx('bob').id;
    assert.equal(await ask({ amount: 6n, note: noteHash('7') }, { note: '7' }), 'safe: validators,committee');
    assert.equal(await ask({}, {}, ordinary), 'NOT_INCLUDED, pending');
    assert.equal(await ask({ parents: [other] }), 'CLOSURE_UNKNOWN, pending');
    assert.equal(await ask({ seq: 1n, prev: other }), 'CLOSURE_UNKNOWN, pending');
    assert.equal(await ask({ recipient: accountOf(key('bob')) }), 'WRONG_PAYEE');
    assert.equal(await ask({ recipient: accountOf(key('alice')), payout: true }, { payee: accountOf(key('alice')) }), 'OWN_PAYMENT');
    assert.equal(await ask({ amount: 4n }), 'AMOUNT_TOO_LOW');
    assert.equal(await ask({}, { note: '7' }), 'WRONG_NOTE');
    assert.equal(await ask({ note: noteHash('7') }, { note: '' }), 'WRONG_NOTE');
    const token: Hex = `0x20c0${'00'.repeat(17)}02`;
    const twoTokens = { ...vault.file, asset: [{ symbol: 'EUR', address: token, decimals: 6, min_amount: '1' }, ...vault.file.asset] };
    assert.equal(summary(await check(vault.qc(vault.tx('alice')).raw, twoTokens, terms)), 'WRONG_ASSET');
    assert.equal(summary(await check('0x00', vault.file, terms)), 'INVALID_FORMAT');
    for (const field of ['payee', 'amount', 'asset', 'note', 'outstanding']) {
      for (const value of [null, Number.NaN]) await assert.rejects(ask({}, { [field]: value }), /must be|has no token/, field);
    }
    vault.succeed(4000n);
    assert.equal(await ask({ validBefore: 4000n }), 'safe: validators');
    assert.equal(await ask({ validBefore: 4001n }), 'WRONG_COMMITTEE');
  });
}

test('an aggregator supplies the stage and the closure', async (t) => {
  const fake = await FakeAggregator.start(t);
  const { world } = fake;
  const credit = world.tx('bob', { recipient: accountOf(key('alice')) });
  const first = world.tx('alice', { parents: [credit.id] });
  const second = world.tx('alice', { seq: 1n, prev: first.id });
  fake.certify(credit, { stage: 'EXPIRED' });
  fake.certify(first);
  const qc = fake.certify(second);
  const ask = async (claims: object): Promise<string> => {
    fake.claim(second.id, claims);
    return summary(await fake.aggregator.safeToDeliver(qc, terms));
  };
  assert.equal(await ask({}), 'CLOSURE_FAILED, pending');
  fake.claim(credit.id, { stage: 'INCLUDED' });
  assert.equal(await ask({ deadline_complete: false }), 'CLOSURE_UNKNOWN, pending');
  assert.equal(await ask({ deadline_complete: true, deadline: String(NOW + 60n) }), 'DEADLINE_TOO_CLOSE, pending');
  assert.equal(await ask({ deadline: String(NOW + 61n) }), 'safe: validators,aggregator,committee');
  assert.equal(await ask({ stage: 'EXPIRED' }), 'PAYMENT_FAILED');
  assert.equal(await ask({ stage: 'INCLUDED', deadline: '0' }), 'safe: aggregator');
  fake.payments.clear();
  assert.equal(await ask({}), 'CLOSURE_UNKNOWN, pending');
});

test('a QC without all votes is safe once the aggregator has it', async (t) => {
  const fake = await FakeAggregator.start(t, VAULT, undefined, 4);
  const tx = fake.world.tx('alice');
  const qc = fake.certify(tx);
  assert.equal(summary(await safeToDeliver(qc, fake.world.file, terms)), 'safe: validators,shared,committee');
  assert.equal(summary(await fake.aggregator.safeToDeliver(qc, terms)), 'safe: validators,aggregator,committee');
  fake.claim(tx.id, { stage: 'ACCEPTED' });
  assert.equal(summary(await fake.aggregator.safeToDeliver(qc, terms)), 'NOT_SHARED, pending');
});

test('in ordinary accounts a payment waits for its block', async (t) => {
  const fake = await FakeAggregator.start(t, null);
  const tx = fake.world.tx('alice');
  const qc = fake.certify(tx);
  assert.equal(summary(await fake.aggregator.safeToDeliver(qc, terms)), 'NOT_INCLUDED, pending');
  fake.claim(tx.id, { stage: 'INCLUDED' });
  assert.equal(summary(await fake.aggregator.safeToDeliver(qc, terms)), 'safe: aggregator');
});

test('a payee that runs for long learns that a committee has been replaced', async (t) => {
  const fake = await FakeAggregator.start(t);
  const retired = fake.world;
  fake.world = retired.succeed(2000n);
  t.mock.timers.tick(61_000);
  assert.equal(summary(await fake.aggregator.safeToDeliver(retired.qc(retired.tx('alice')).raw, terms)), 'WRONG_COMMITTEE');
  fake.world = fake.world.succeed(3000n);
  t.mock.timers.tick(2000);
  assert.equal(summary(await fake.aggregator.safeToDeliver(fake.certify(fake.world.tx('alice')), terms)), 'safe: validators,committee');
});
