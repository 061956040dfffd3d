// A tab of a demo's page that is a peer itself, beside the aggregator and without it.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import type { DemoAccount, Payment } from '../src/api/documents.ts';
import { Demo } from './allegro.ts';
import { disableTimeouts, go, inspect, launch, visit, type Visit } from './browser.ts';
import { orderPayment, sentIsCertified } from './pay.ts';

describe('a tab as a peer', () => {
  let demo: Demo;
  let browser: Browser;
  let v: Visit;
  let page: Page;
  let accounts: DemoAccount[];

  before(async () => {
    demo = await Demo.start('--block-time', '2s');
    browser = await launch();
    v = await visit(browser, demo.url);
    page = v.page;
    accounts = await demo.accounts();
  });

  after(async () => {
    await browser?.close();
    await demo?.[Symbol.asyncDispose]();
  });

  const addressOf = (name: string) => accounts.find((a) => a.name === name)?.address ?? assert.fail(`no account ${name}`);

  test('the tab joins as a peer, checks votes itself and pays by itself', async () => {
    await go(page, '#/network');
    await page.getByRole('button', { name: 'Make this tab a peer' }).click();
    await page.locator('.voice.ready').waitFor();
    await page.waitForFunction(() => /dave.*edgar|edgar.*dave/.test(document.querySelector('.voice')?.textContent ?? ''));
    await inspect(page, 'network-peer');
    await go(page, '#/pay');
    await page.getByLabel('this tab, as a peer').check();
    await orderPayment(page, 'Bob (demo account, its key is public)', addressOf('alice'), '0.5');
    await sentIsCertified(page);
    await page.waitForFunction(() => document.querySelector('.voice')?.textContent?.includes('verified 2/2 in this tab'));
    await inspect(page, 'pay-tab');
    await go(page, '#/');
    await inspect(page, 'live-peer');
  });

  test('a window that pays by the aggregator and a tab that pays by itself take turns with an account', async () => {
    const own = page;
    const other = await page.context().newPage();
    const [asked, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    await other.route('**/submit-raw-tx?*', async (route) => {
      asked.resolve();
      await released.promise;
      await route.continue();
    });
    const payFrom = async (window: Page, amount: string) => {
      await orderPayment(window, 'Bob (demo account, its key is public)', addressOf('alice'), amount);
    };
    const certifiedIn = (window: Page, amount: string) => window.locator('section[aria-label=Paid]', { hasText: `Bob → Alice $${amount}` }).waitFor();
    try {
      await go(own, '#/pay');
      await own.getByLabel('this tab, as a peer').check();
      await other.goto(`${demo.url}/#/pay`);
      await disableTimeouts(other);
      await payFrom(other, '0.11');
      await asked.promise;
      await payFrom(own, '0.12');
      await own.getByText('Waiting for any other window to finish paying from this account').waitFor();
      released.resolve();
      await Promise.all([certifiedIn(other, '0.11'), certifiedIn(own, '0.12')]);
      await own.getByText('This tab planned it').waitFor();

      await payFrom(own, '0.13');
      await payFrom(other, '0.14');
      await Promise.all([certifiedIn(own, '0.13'), certifiedIn(other, '0.14')]);
    } finally {
      await other.close();
    }
  });

  test('what was final before a tab came to be a peer does not stand as certified now', async () => {
    const { payments } = (await (await fetch(`${demo.url}/api/v1/payments`)).json()) as { payments: Payment[] };
    const first = payments.at(-1);
    await go(page, '#/');
    await page.locator(`tr[data-id="${first?.tx_id}"][data-stage=FINALIZED]`).waitFor();
    const other = await visit(browser, 'about:blank');
    try {
      // Of a long history the aggregator tells the end, and the tab hears the rest from validators.
      await other.page.route('**/api/v1/payments?limit=*', (route) => route.fulfill({ json: { schema: 'allegro.payments/v1', payments: [], next_cursor: null } }));
      await other.page.goto(`${demo.url}/#/peer`);
      await other.page.locator('.voice.ready').waitFor();
      await go(other.page, '#/');
      await other.page.locator(`tr[data-id="${first?.tx_id}"][data-stage=FINALIZED]`).getByText('earlier').waitFor();
    } finally {
      await other.context.close();
    }
  });

  test('the visitor may trust this tab alone, and cut the page off', async () => {
    await go(page, '#/network');
    await page.getByLabel('Show only what this tab checked itself').check();
    await page.getByLabel('Disconnect this page from its aggregator').check();
    await page.getByText('Disconnected from the aggregator.').waitFor();
    await go(page, '#/pay');
    await orderPayment(page, 'Bob (demo account, its key is public)', addressOf('carol'), '0.25');
    await sentIsCertified(page);
    await go(page, '#/');
    const height = Number((await page.getByTestId('height').textContent())?.replace(/\D/g, ''));
    await page.waitForFunction((h) => Number(document.querySelector('[data-testid=height]')?.textContent?.replace(/\D/g, '')) > h, height);
    await page.locator('tr[data-id]').first().getByText('2/2').first().waitFor();
    await inspect(page, 'live-cut');
    await page.getByRole('button', { name: 'Reconnect' }).click();
    await page.waitForFunction(() => ['INCLUDED', 'FINALIZED'].includes(document.querySelector<HTMLElement>('tr[data-id]')?.dataset['stage'] ?? ''));
    await go(page, '#/network');
    await page.getByLabel('Show only what this tab checked itself').uncheck();
    await page.getByRole('button', { name: 'Leave the network' }).click();
    await page.getByRole('button', { name: 'Make this tab a peer' }).waitFor();
  });

  test('nothing failed inside the page', () => {
    assert.deepEqual(v.faults, []);
  });
});
