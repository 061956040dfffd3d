// Networks with fees: the page, a tab that is a peer, a browser wallet and the npm wallet pay the fee and show it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { Aggregator, FeeTooHigh, type Journal, newPrivateKey, verify, Wallet } from '../packages/wallet/index.ts';
import { signerOf } from '../packages/wallet/signer.ts';
import type { NetworkJSON } from '../src/api/documents.ts';
import { checksummed } from '../src/checksum.ts';
import { amountText, money } from '../src/format.ts';
import { requestLink } from '../src/request/link.ts';
import type { Hex } from '../verifier/index.ts';
import { Demo } from './allegro.ts';
import { go, inspect, launch, visit } from './browser.ts';
import { orderPayment } from './pay.ts';
import { addWallet } from './wallet.ts';

const dollars = (units: bigint): string => money(units, 6, 'USD');
const demoPayer = (name: string): string => `${name} (demo account, its key is public)`;
const newAddress = (): string => checksummed(signerOf(newPrivateKey()).address);

function memoryJournal(): Journal {
  const entries = new Map<string, string>();
  return {
    get: (name) => Promise.resolve(entries.get(name)),
    add: (name, text) => Promise.resolve(entries.get(name) ?? entries.set(name, text).get(name) ?? text),
  };
}

/** Waits until the page shows its last payment as final, with an amount and a fee. */
async function paid(page: Page, amount: string, fee: bigint): Promise<void> {
  await page.waitForFunction((want) => {
    const line = document.querySelector('[data-testid=sent-stage]')?.textContent ?? '';
    return line.includes(want) && line.includes('FINALIZED');
  }, `$${amount} + `);
  assert.ok((await page.getByTestId('sent-stage').textContent())?.includes(`+ ${dollars(fee)} fee`), `a fee of ${dollars(fee)}`);
}

for (const kind of ['ordinary', 'vault'] as const) {
  test(`fees: ${kind}`, async (t) => {
    await using demo = await Demo.start('--fee', '--block-time', '1s', ...(kind === 'vault' ? ['--vault'] : []));
    await using browser = await launch();
    const file = (await (await fetch(`${demo.url}/api/v1/network`)).json()) as NetworkJSON;
    const aggregator = await Aggregator.connect(demo.url, file);
    const { base, surcharge } = aggregator.fees();
    assert.ok(base > 0n && surcharge > 0n);
    const accounts = await demo.accounts();
    const [bob, carol] = ['bob', 'carol'].map((name) => accounts.find((a) => a.name === name) ?? assert.fail(`no account ${name}`));
    assert.ok(bob && carol);
    const { page, context, faults } = await visit(browser, 'about:blank');
    await addWallet(context, 'Good', bob.private_key as Hex, 'signs');
    await page.goto(demo.url);

    await t.test('the page shows the fee before and after it pays', async () => {
      await inspect(page, `fee-${kind}-live`);
      await go(page, '#/pay');
      await page.getByTestId('fee').waitFor();
      assert.ok((await page.getByTestId('fee').textContent())?.startsWith(`Plus a fee of ${dollars(base)}, or ${dollars(base + surcharge)} if`));
      const payee = newAddress();
      await orderPayment(page, demoPayer('Bob'), payee, '0.50');
      await paid(page, '0.50', base + surcharge);
      await orderPayment(page, demoPayer('Bob'), carol.address, '0.25');
      await paid(page, '0.25', base);
      await inspect(page, `fee-${kind}-pay`);
      assert.equal(await aggregator.spendable(payee), 500_000n, 'the payee gets the full amount');
      await page.getByTestId('sent-stage').getByRole('link', { name: 'Details' }).click();
      await page.getByRole('button', { name: 'Verify in this tab' }).click();
      await page.getByText('◆ VALID').waitFor();
      assert.equal(await page.getByText('paid by the payer in addition').count(), 2);
      await page.getByText('may depend on earlier payments').waitFor();
      await inspect(page, `fee-${kind}-payment`);
      await go(page, `#/account/${bob.address}`);
      await page.getByText(`${dollars(base)} to ${dollars(base + surcharge)}`).waitFor();
      await page.locator('.c-amount', { hasText: `$0.50+ ${dollars(base + surcharge)} fee` }).waitFor();
      await inspect(page, `fee-${kind}-account`);
    });

    await t.test('the page leaves room for the fee', async () => {
      const has = await aggregator.spendable(bob.address);
      await go(page, '#/pay');
      await page.getByLabel('From').selectOption({ label: demoPayer('Bob') });
      await page.getByTestId('spendable').filter({ hasText: dollars(has) }).waitFor();
      await page.getByLabel('To', { exact: true }).fill(newAddress());
      await page.getByLabel('Amount').fill(amountText(has, 6));
      await page.getByText(`With the fee, that is ${dollars(base)} more than Bob can spend.`).waitFor();
      await orderPayment(page, demoPayer('Bob'), newAddress(), amountText(has - base, 6)); // only the planner knows of the surcharge
      await page.getByText(`${dollars(has)} can be spent now, and this payment needs ${dollars(has + surcharge)}`).waitFor();
      await page.getByText('The account must cover the amount plus the fee.').waitFor();
      await inspect(page, `fee-${kind}-short`);
      await page.getByRole('button', { name: 'Max' }).click();
      assert.equal(await page.getByLabel('Amount').inputValue(), amountText(has - base - surcharge, 6));
    });

    await t.test('the page of a request shows the fee, and the payee gets the full amount', async () => {
      const request = { network: file.digest, payee: carol.address, asset: checksummed(aggregator.asset().address), amount: 300_000n, note: 'INV-1', expires: 0n, peers: [] };
      await page.goto(requestLink(demo.url, request, Math.floor(Date.now() / 1000) - 60));
      await page.getByLabel('From').selectOption({ label: demoPayer('Bob') });
      await page.getByTestId('fee').waitFor();
      await inspect(page, `fee-${kind}-request`);
      await page.getByRole('button', { name: 'Pay $0.30' }).click();
      await page.getByText('$0.30 has arrived. You can close this page.').waitFor();
      await page.getByRole('region', { name: 'Receipt' }).getByText(dollars(base), { exact: true }).waitFor();
    });

    if (kind === 'ordinary') {
      await t.test('a browser wallet signs both calls', async () => {
        await go(page, '#/pay');
        await page.getByRole('button', { name: 'Use Good' }).click();
        await orderPayment(page, 'Good (wallet)', carol.address, '0.20');
        await paid(page, '0.20', base);
      });
    }

    await t.test('a tab that is a peer plans the fee itself', async () => {
      await go(page, '#/network');
      await page.getByRole('button', { name: 'Make this tab a peer' }).click();
      await page.locator('.voice.ready').waitFor();
      await go(page, '#/pay');
      await page.getByLabel('From').selectOption({ label: demoPayer('Carol') });
      await page.getByLabel('this tab, as a peer').check();
      await orderPayment(page, demoPayer('Carol'), newAddress(), '0.15');
      await paid(page, '0.15', base + surcharge);
      await orderPayment(page, demoPayer('Carol'), bob.address, '0.10');
      await paid(page, '0.10', base);
    });

    await t.test('the npm wallet pays up to its maximum', async () => {
      const order = { key: 'a', to: newAddress(), amount: 100_000n };
      const journal = memoryJournal();
      const before = await aggregator.spendable(bob.address);
      await assert.rejects(new Wallet(aggregator, bob.private_key, journal, { maxFee: base }).pay(order), new FeeTooHigh(base + surcharge, base));
      const wallet = new Wallet(aggregator, bob.private_key, journal);
      await assert.rejects(wallet.pay({ ...order, amount: before }), { name: 'Refused', code: 'INSUFFICIENT_FUNDS' });
      const incoming = await aggregator.receive(order.to);
      const [payment, received] = await Promise.all([wallet.pay(order), incoming.next()]);
      await incoming.return(undefined);
      assert.deepEqual([payment.fee, received.value?.txId, received.value?.fee], [base + surcharge, payment.txId, payment.fee]);
      const verdict = await verify(payment.qcFile, file);
      assert.deepEqual(verdict.valid && [verdict.amount, verdict.fee], [order.amount, payment.fee]);
      while (await aggregator.stage(payment.txId) !== 'FINALIZED') await setTimeout(100);
      assert.deepEqual([await aggregator.spendable(bob.address), await aggregator.spendable(order.to)], [before - order.amount - payment.fee, order.amount]);
    });

    await t.test('the page asks before it signs a fee above its maximum', async () => {
      const costly = { ...file, committee: file.committee.map((c) => ({ ...c, fee: '60000', surcharge: '0' })) };
      await page.route('**/api/v1/network', (route) => route.fulfill({ json: costly }));
      await page.reload();
      await go(page, '#/pay');
      await page.getByLabel('To', { exact: true }).fill(carol.address);
      await page.getByLabel('Amount').fill('0.01');
      await page.getByText('The fee is above your maximum of $0.05.').waitFor();
      const pay = page.getByRole('button', { name: 'Pay $0.01' });
      assert.equal(await pay.isDisabled(), true);
      await inspect(page, `fee-${kind}-high`);
      await page.getByLabel('Allow a fee above $0.05').check();
      await pay.click({ trial: true });
    });
    assert.deepEqual(faults, []);
  });
}
