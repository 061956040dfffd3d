// receive() beside a real aggregator: 10,000 certified payments across bursts, an outage and restarts of both sides.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { Testnet } from '../e2e/allegro.ts';
import { Aggregator, Missed, type Payments } from './wallet/index.ts';

const payee = `0x77${'0'.repeat(37)}1`;

/** A network sponsors 3,600 payments of a payer in an hour, so each burst has its own payer. */
const PAYERS = ['alice', 'bob', 'carol', 'erin'] as const;
const BURST = 2500;

test('receive yields each of 10,000 payments once, and reports a lost archive', async (t) => {
  await using net = await Testnet.up('--validators', '1', '--clients', PAYERS.join(), '--block-time', '1s');
  const { name, url } = await net.aggregator();
  const aggregator = await Aggregator.connect(url, readFileSync(net.networkFile));
  const burst = (payer: string): Promise<string> => net.run('exec', payer, '--', 'bench', '--to', payee, '--spend', String(BURST / 1e6), '--in-flight', '16', '--for', '5m');
  const received = new Set<string>();
  async function readUntil(payments: Payments, total: number): Promise<void> {
    while (received.size < total) {
      const { value: payment } = await payments.next();
      assert.deepEqual([payment.payee, payment.amount, received.has(payment.txId)], [payee, 1n, false]);
      received.add(payment.txId);
    }
  }

  // The payee stops early in a burst, and starts again after it.
  const first = await aggregator.receive(payee, { signal: t.signal });
  const started = burst(PAYERS[0]);
  await readUntil(first, 100);
  const after = first.cursor;
  await first.return(undefined);
  await started;
  const second = await aggregator.receive(payee, { after, signal: t.signal });
  await readUntil(second, BURST);

  // A burst is faster than the payee can read it.
  await Promise.all([readUntil(second, 2 * BURST), burst(PAYERS[1])]);

  // The payee reads nothing during two bursts, and the aggregator is then down and restarts without its events.
  await Promise.all([burst(PAYERS[2]), burst(PAYERS[3])]);
  await net.run('stop', name);
  await Promise.all([readUntil(second, 4 * BURST), net.run('start', name)]);
  const { cursor } = second;
  await second.return(undefined);

  await net.run('stop', name);
  rmSync(join(dirname(net.networkFile), name, 'data'), { recursive: true });
  await net.run('start', name);
  await assert.rejects((await aggregator.receive(payee, { after: cursor, signal: t.signal })).next(), Missed);
});
