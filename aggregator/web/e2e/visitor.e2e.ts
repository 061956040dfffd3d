// What a visitor gets from Live and Pay: long after a run, in a crowd, through a translator or a screen reader.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { noteHash } from '../verifier/index.ts';
import { go, inspect, launch, visit, type Visit } from './browser.ts';
import { ALICE, BOB, Fake } from './fake.ts';

const HOUR = 3_600_000;
const micros = (ms: number) => String(ms * 1000);

/** Does to the page what Chrome's translator does: each text node gives way to font elements. */
function translate(page: Page): Promise<void> {
  return page.evaluate(() => {
    for (const element of document.querySelectorAll('main :not(option, font)')) {
      if (!(element instanceof HTMLElement) || !element.translate) continue;
      for (const node of element.childNodes) {
        if (node instanceof Text) node.replaceWith(Object.assign(document.createElement('font'), { textContent: node.data }));
      }
    }
  });
}

describe('a visitor', () => {
  let browser: Browser;
  let fake: Fake;
  let v: Visit;
  let page: Page;

  before(async () => { browser = await launch(); });
  after(async () => { await browser?.close(); });
  beforeEach(async () => {
    fake = await Fake.start();
    const accounts = Object.entries({ alice: ALICE, bob: BOB }).map(([name, address]) => ({ name, address, private_key: '0x' }));
    fake.network.demo = true;
    fake.answers.set('GET /demo/accounts', { body: { accounts } });
    v = await visit(browser, 'about:blank');
    page = v.page;
  });
  afterEach(async () => {
    await v.context.close();
    await fake[Symbol.asyncDispose]();
    assert.deepEqual(v.faults, []);
  });

  /** Opens the page an hour after block 41, with payments that were made so many milliseconds after that block. */
  async function comeLate(...made: number[]): Promise<void> {
    const then = Date.now() - HOUR;
    const seen = (height: number) => micros(then + (height - 41) * 5000);
    fake.network.chain.block_time_seconds = 5;
    fake.head(761, Date.now());
    fake.answers.set('GET /chain/heads', { body: { heads: [40, 41, 42, 43, 44].map((h) => ({ height: String(h), seen_unix_micros: seen(h) })) } });
    fake.payments(...made.map((at, n) => {
      const height = 41 + Math.floor(at / 5000);
      return fake.payment(n + 1, 'FINALIZED', Date.now() - then - at, {
        height_at_qc: String(height), lead_micros: micros(4992 - at % 5000), included_height: String(height + 1), included_unix_micros: seen(height + 1),
      });
    }).reverse());
    await page.goto(fake.url);
    await page.locator('.edge').getByText('#41').waitFor({ state: 'attached' });
  }

  test('finds the last run with its blocks an hour later, every amount in sight, until Live is switched on', async () => {
    await comeLate(100, 350, 4900);
    await page.getByText(/^This run was/).waitFor();
    await page.addStyleTag({ content: '.timeline svg * { pointer-events: visiblePainted !important; }' });
    await page.locator('.timeline').evaluate((timeline) => timeline.scrollIntoView({ block: 'center' })); // a notice may have come above it
    const uncovered = await page.locator('.bar .text').evaluateAll((texts) => texts.map((text) => {
      const { x, y, height } = text.getBoundingClientRect();
      return text.textContent.startsWith('$10.00') && Array.from({ length: 38 }, (_, dx) => document.elementFromPoint(x + 4 + dx, y + height / 2)).every((top) => top === text);
    }));
    assert.deepEqual(uncovered, [true, true, true]);
    await inspect(page, 'live-kept');
    await page.getByRole('switch', { name: 'Live' }).press('Space'); // a click misses if the notice of a stalled chain moves the switch
    await page.getByText('The right edge is now.').waitFor();
    assert.equal(await page.locator('.timeline .bar').count(), 0);
  });

  test('finds the run in the picture at once on coming back from another screen', async () => {
    await comeLate(100);
    await go(page, '#/how');
    const held = fake.hold('GET /chain/heads'); // its answer would have the picture drawn again
    await go(page, '#/');
    const inSight = await page.locator('.timeline').evaluate(async (timeline) => {
      for (let i = 0; i < 5; i++) await new Promise(requestAnimationFrame); // what an earlier drawing has asked for comes late
      const [frame, diamond] = [timeline, timeline.querySelector('.diamond')!].map((part) => part.getBoundingClientRect());
      return diamond!.left > frame!.left && diamond!.right < frame!.right;
    });
    held.answer();
    assert.ok(inSight);
  });

  test('sees a crowd as ticks, with a count per block', async () => {
    await comeLate(...Array.from({ length: 20 }, (_, n) => 3100 + 200 * n));
    assert.deepEqual(await page.locator('.tally').allTextContents(), ['10+ payments', '10 payments']);
    assert.deepEqual([await page.locator('.crowd line').count(), await page.locator('.timeline .bar').count()], [20, 0]);
    await inspect(page, 'live-crowd');
  });

  test('sees a payment with its own scene alone, though a refund ties that to the scene before', async () => {
    const id = (n: number) => fake.payment(n, null, 0).tx_id;
    fake.payments(...['T1', 'T2', 'allegro demo: money back', 'T1', 'T2'].map((note, n) =>
      fake.payment(n + 1, 'CERTIFIED', 500 - 100 * n, { note: noteHash(note), parents: n === 0 ? [] : [id(n)] })).reverse());
    await page.goto(`${fake.url}/#/payment/${id(5)}`);
    await page.locator('.lens').waitFor();
    assert.deepEqual(await page.locator('.lens a').evaluateAll((links) => links.map((a) => a.getAttribute('href'))), [4, 5].map((n) => `#/payment/${id(n)}`));
    await page.getByText('Certified, and block 42 has not come yet.', { exact: true }).waitFor();
  });

  test('is told at once when the scene starts', async () => {
    const held = fake.hold('POST /demo/chained-flow');
    await page.goto(fake.url);
    await page.getByRole('button', { name: 'Play the scene again' }).click();
    await page.getByText(/^Starts with block 42, in \d+\ss$/).waitFor();
    assert.equal(await page.locator('.scene').getByRole('status').textContent(), 'Starts with block 42');
    held.answer();
  });

  test('hears of a late block once', async () => {
    fake.network.chain.block_time_seconds = 5;
    fake.head(41, Date.now() - 16_000);
    await page.goto(fake.url);
    const notice = page.getByRole('status').filter({ hasText: 'No new block' });
    const heard = await notice.textContent();
    await page.waitForFunction((old) => document.querySelector('.countdown')?.textContent !== old, await page.locator('.countdown').textContent());
    assert.equal(await notice.textContent(), heard);
  });

  test('hears once that the aggregator has a problem, though its text counts the seconds', async () => {
    fake.answers.set('GET /health', { body: { conditions: [{ name: 'chain', severity: 'down', text: 'no new block for 14s', remedy: 'look at the chain node' }] } });
    await page.goto(`${fake.url}/#/network`);
    await page.getByText('no new block for 14s').waitFor();
    const heard = await page.locator('[role=status], [role=alert], [aria-live]').allTextContents();
    assert.deepEqual(heard.filter((text) => /problem|14s/.test(text)), ['The aggregator reports a problem.']);
  });

  test('hears the log of a quiet network, and is spared that of a busy one', async () => {
    await page.goto(fake.url);
    const log = page.getByRole('log');
    assert.equal(await log.getAttribute('aria-live'), 'polite');
    await page.evaluate(() => { const now = performance.now(); performance.now = () => now; }); // the network is busy however slow the machine is
    for (let n = 1; n <= 30; n++) {
      fake.tell('payment', fake.payment(n, 'CERTIFIED', 0));
      await log.locator('time').nth(n - 1).waitFor();
    }
    assert.equal(await log.getAttribute('aria-live'), 'off');
  });

  test('reads the truth on a translated page', async () => {
    await page.goto(`${fake.url}/#/pay`);
    await page.getByRole('button', { name: 'Bob', exact: true }).click();
    for (const amount of ['25', '3']) {
      await translate(page);
      await page.getByLabel('Amount').selectText();
      await page.keyboard.type(amount);
      await page.getByRole('button', { name: `Pay $${amount}.00`, exact: true }).waitFor();
    }
    await go(page, '#/');
    fake.tell('payment', fake.payment(1, 'ACCEPTED', 0));
    await page.getByText('Alice is paying Bob.').waitFor();
    await translate(page);
    fake.tell('payment', fake.payment(1, 'CERTIFIED', 0));
    fake.head(42, Date.now());
    await page.getByText('Bob had the money 8 ms after Alice paid.', { exact: true }).waitFor();
    await page.getByRole('cell', { name: 'CERTIFIED' }).waitFor();
    await page.getByTestId('height').getByText('42', { exact: true }).waitFor();
  });

  test('is asked before an account is lost: with the tab, or to a backup', async () => {
    await page.addInitScript(() => { Storage.prototype.setItem = () => { throw new Error('no room'); }; });
    await page.goto(`${fake.url}/#/pay`);
    await page.getByRole('button', { name: 'Create an account in this tab' }).click();
    await page.getByText('This browser cannot save the account.').waitFor();
    const account = await page.getByLabel('From').inputValue();
    const declined = async (act: () => Promise<unknown>) => {
      const asked = page.waitForEvent('dialog').then(async (dialog) => { await dialog.dismiss(); return dialog.type(); });
      await act();
      return asked;
    };
    assert.equal(await declined(() => page.close({ runBeforeUnload: true })), 'beforeunload');
    assert.equal(await declined(() => page.locator('input[type=file]').setInputFiles({ name: 'key.hex', mimeType: 'text/plain', buffer: Buffer.from('12'.repeat(32)) })), 'confirm');
    await page.getByRole('button', { name: 'Back up this account' }).click();
    await page.getByText('This browser cannot save the account.').waitFor({ state: 'detached' });
    assert.equal(await page.getByLabel('From').inputValue(), account);
  });
});
