import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pulse } from './pulse.ts';

test('an aggregator that has no news but answers is never given up', async () => {
  const pulse = new Pulse(async () => true, () => assert.fail('nothing has changed'));
  for (let i = 0; i < 60; i++) await pulse.tick();
});

for (const [loadMS, seconds] of [[50, 5], [2000, 11], [60_000, 15]] as const) {
  test(`after a load of ${loadMS} ms, one that hangs is asked once, given up in ${seconds} s and taken back when it answers`, async (t) => {
    const answer = Promise.withResolvers<boolean>();
    const ask = t.mock.fn(() => answer.promise);
    const changes: boolean[] = [];
    const pulse = new Pulse(ask, (hung) => changes.push(hung));
    pulse.allowFor(loadMS);
    const ticks = Array.from({ length: seconds - 1 }, () => pulse.tick());
    assert.equal(changes.length, 0);
    await pulse.tick();
    assert.deepEqual([changes, ask.mock.callCount()], [[true], 1]);
    answer.resolve(true);
    await Promise.all(ticks);
    assert.deepEqual(changes, [true, false]);
  });
}
