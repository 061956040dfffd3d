// What visitors look for, in the browsers and on the lines that they have.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { Browser, Page } from 'playwright-core';
import type { Payment } from '../src/api/documents.ts';
import { checksummed } from '../src/checksum.ts';
import { parseRequest, requestURI } from '../src/request/request.ts';
import { Network, noteHash } from '../verifier/index.ts';
import { go, inspect, launch, loaded, resize, visit, type Visit } from './browser.ts';
import { ALICE, BOB, Fake } from './fake.ts';

const HOUR = 3_600_000;
const hash = (start: string, n: number) => `0x${start}${n.toString(16).padStart(64 - start.length, '0')}`;
const SCREENS = ['#/', '#/payments', `#/payment/${hash('', 1)}`, `#/account/${BOB}`, '#/block/1', '#/search?q=INV-1', '#/pay', '#/network', '#/verify', '#/how'];

describe('browsing', () => {
  let browser: Browser;
  let fake: Fake;
  let v: Visit;
  let page: Page;
  /** Payments 45 to 1, one an hour, each with the invoice and in the block of its number. */
  let history: Payment[];

  before(async () => { browser = await launch(); });
  after(async () => { await browser?.close(); });
  beforeEach(async () => {
    fake = await Fake.start();
    delete (fake.network as { digest?: string }).digest;
    fake.network.digest = new Network(fake.network).digest;
    fake.head(50, Date.now());
    history = Array.from({ length: 45 }, (_, i) => {
      const n = 45 - i;
      const evidence = {
        cause: 'settled' as const, block: String(n), block_hash: hash('b', n), block_time: String(Math.floor((Date.now() - i * HOUR) / 1000)),
        chain_tx_hash: hash('c', n), outflow_tx_hash: null, parent: null, claimant: null, receipt: null,
      };
      return fake.payment(n, 'FINALIZED', i * HOUR, { note: noteHash(`INV-${n}`), included_height: String(n), chain_tx_hash: hash('c', n), stage_evidence: evidence, why: 'a final block has it' });
    });
    fake.payments(...history);
    for (const p of history) for (const id of [p.tx_id, p.chain_tx_hash]) fake.answers.set(`GET /payments/${id}`, { body: p });
    fake.answers.set('GET /demo/accounts', { body: { accounts: [{ name: 'alice', address: ALICE, private_key: hash('', 1) }] } });
    const balance = { asset: history[0]?.asset, symbol: 'pathUSD', decimals: 6, confirmed: '450000000', certified_in: '5000000', certified_out: '0', spendable: '455000000', height: '50', nonce: '0' };
    for (const account of [ALICE, BOB]) fake.answers.set(`GET /accounts/${account.toLowerCase()}`, { body: { account, balances: [balance] } });
    v = await visit(browser, 'about:blank');
    page = v.page;
  });
  afterEach(async () => {
    await v.context.close();
    await fake[Symbol.asyncDispose]();
    assert.deepEqual(v.faults, []);
  });

  const open = async (address: string) => {
    await page.goto(`${fake.url}/${address}`);
    await loaded(page);
  };
  const row = (n: number, tab = page) => tab.locator(`tr[data-id="${hash('', n)}"]`);
  const rows = () => page.locator('tr[data-id]').count();
  const search = async (text: string) => {
    await page.getByRole('searchbox').fill(text);
    await page.keyboard.press('Enter');
    await page.locator('h1:focus').waitFor(); // or it would take the focus from the next search
    await loaded(page);
  };
  const requestFor = (note: string, expires = 0n) =>
    requestURI({ network: fake.network.digest, payee: BOB, asset: checksummed(history[0]?.asset ?? ''), amount: 1_000_000n, note, expires, peers: [] });

  test('the search finds what is older than the first load, by everything that the page offers to copy', async () => {
    await open('#/');
    for (const [text, n] of [['INV-1', 1], [noteHash('INV-2'), 2], [hash('c', 3), 3], [requestFor('INV-4'), 4]] as const) {
      await search(text);
      await row(n).waitFor();
      assert.equal(await rows(), 1);
    }
    await inspect(page, 'search');
    for (const [text, address] of [[hash('', 5), `payment/${hash('', 5)}`], [hash('b', 6), 'block/6'], [BOB, `account/${BOB.toLowerCase()}`]] as const) {
      await search(text);
      await page.waitForURL(`${fake.url}/#/${address}`);
    }
    await search('7');
    await page.getByRole('list').getByRole('link', { name: 'Block 7' }).click();
    await row(7).waitFor();
    await inspect(page, 'block');
    await search('<b>INV-99');
    await page.getByText('Nothing was found.').waitFor();
    assert.equal(await page.locator('q').textContent(), '<b>INV-99');
  });

  test('the list goes back to the oldest payment, a row opens, and Back returns to it', async () => {
    await open('#/');
    assert.equal(await rows(), 20);
    await page.getByRole('link', { name: 'All payments' }).click();
    await page.getByRole('link', { name: 'Older payments' }).click();
    assert.match((await row(8).locator('time').textContent()) ?? '', /^1 day ago \d+ \w+ \d{4}/);
    await row(8).evaluate((tr) => tr.scrollIntoView());
    const y = await page.evaluate(() => scrollY);
    assert.ok(y > 0);
    await row(8).locator('.c-amount').click();
    await page.locator('h1:focus', { hasText: '$10.00' }).waitFor();
    await page.goBack();
    await row(8).locator('a:focus').waitFor();
    assert.equal(await page.evaluate(() => scrollY), y);
    await page.getByRole('link', { name: 'Older payments' }).click();
    await row(1).waitFor();
    await page.getByText('The aggregator keeps nothing older.').waitFor();
    await inspect(page, 'payments');
    await page.getByLabel('Jump to a day').fill('2001-01-01');
    await page.getByRole('button', { name: 'Show' }).click();
    await page.getByText('There are no earlier payments.').waitFor();
  });

  test('an account in a vault shows the amounts that the balance command prints', async () => {
    const account = `0x${'77'.repeat(20)}`;
    const balance = {
      asset: history[0]?.asset, symbol: 'pathUSD', decimals: 6, height: '50', nonce: '0',
      confirmed: '1000000', certified_in: '9000000', certified_out: '0', spendable: '8000000', spendable_in_all: '10000000', outside: '3000000',
    };
    fake.answers.set(`GET /accounts/${account}`, { body: { account, balances: [balance] } });
    await open(`#/account/${account}`);
    await page.getByText('Outside the vault').waitFor();
    const text = (await page.locator('main').innerText()).replace(/\s+/g, ' ');
    assert.match(text, /Can spend \$8\.00 In several payments \$10\.00 In the vault \$1\.00 .* Outside the vault \$3\.00/i);
  });

  test('an account shows its money and its payments as they come, and keeps its name', async () => {
    fake.payments(...history.slice(0, 2));
    await open(`#/account/${BOB}`);
    await page.getByText('$455.00').waitFor();
    await page.getByLabel('Your name for this account').fill('the <i>bakery');
    await page.getByRole('button', { name: 'Save' }).click();
    fake.tell('payment', fake.payment(46, 'CERTIFIED', 0));
    await row(46).getByText('the <i>bakery').waitFor();
    await inspect(page, 'account');
    await page.reload();
    await page.getByRole('heading', { name: 'Account the <i>bakery' }).waitFor();
  });

  test('a request that was paid long ago is still known to be paid', async () => {
    const released = Promise.withResolvers<void>();
    await page.route('**/assets/signing-*', (route) => released.promise.then(() => route.continue()));
    await page.goto(`${fake.url}/#/pay?request=${requestFor('INV-1')}`, { waitUntil: 'commit' });
    assert.ok(await page.getByRole('button', { name: 'Pay $1.00' }).isDisabled(), 'before the page can compare notes');
    released.resolve();
    await page.locator(`.notice a[href="#/payment/${hash('', 1)}"]`).waitFor();
  });

  test('each screen has its own title, gives its heading the focus, and fits with text at 200 %', async () => {
    await open('#/nowhere');
    await (await v.context.newCDPSession(page)).send('Page.setFontSizes', { fontSizes: { standard: 32, fixed: 26 } });
    const titles = new Set<string>();
    const wide: string[] = [];
    for (const screen of SCREENS) {
      await go(page, screen);
      await page.locator('h1:focus').waitFor();
      titles.add(await page.title());
      for (const width of [390, 768, 1440]) {
        await resize(page, width);
        if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) wide.push(`${screen} at ${width}`);
      }
    }
    assert.equal(await page.evaluate(() => getComputedStyle(document.body).fontSize), '32px');
    assert.deepEqual(wide, []);
    assert.equal(titles.size, SCREENS.length);
  });

  test('nothing is called missing while it loads, and nothing jumps when it comes', async () => {
    const jumped: string[] = [];
    for (const [width, screen] of [[390, '#/'], ...SCREENS.map((s) => [1440, s] as const)] as const) {
      await page.goto('about:blank');
      await page.setViewportSize({ width, height: 900 });
      const held = fake.hold('GET /payments');
      await page.goto(`${fake.url}/${screen}`);
      await held.asked;
      assert.equal(await page.locator('main').textContent(), 'Loading …');
      held.answer();
      await loaded(page);
      const shift = await page.evaluate(async () => {
        for (let i = 0; i < 2; i++) await new Promise(requestAnimationFrame);
        const observer = new PerformanceObserver(() => undefined);
        observer.observe({ type: 'layout-shift', buffered: true });
        return observer.takeRecords().reduce((sum, entry) => sum + (entry as PerformanceEntry & { value: number }).value, 0);
      });
      if (shift > 0.01) jumped.push(`${screen} at ${width}: ${shift}`);
    }
    assert.deepEqual(jumped, []);
  });

  test('the first screen and all that is loaded ahead stay within 98 kB', async () => {
    const files = new Set(['/index.html']);
    page.on('request', (request) => { if (request.url().includes('/assets/')) files.add(new URL(request.url()).pathname); });
    await open('#/');
    for (const screen of SCREENS.filter((s) => s !== '#/pay' && s !== '#/verify')) await go(page, screen);
    const bytes = [...files].reduce((sum, file) => sum + gzipSync(readFileSync(new URL(`../dist${file}`, import.meta.url))).length, 0);
    assert.ok(files.size > 1 && bytes <= 98_000, `${bytes} bytes`);
  });

  test('a hang is noticed, and what a dead stream has lost is made up for', async () => {
    await open('#/');
    const held = fake.hold('GET /chain/head');
    await page.getByText('What you see may be out of date.').waitFor();
    held.answer();
    await page.getByText('The aggregator is not responding.').waitFor({ state: 'detached' });
    const opened = fake.opened;
    fake.mute = true;
    fake.payments(fake.payment(46, 'CERTIFIED', 0), ...history);
    let height = 50;
    using _ = setInterval(() => fake.head(++height, Date.now()), 500); // a page that happens to load anew falls behind again
    await fake.reader(opened);
    await row(46).waitFor();
  });

  for (const minutes of [-20, 20]) {
    test(`a clock that is ${minutes} minutes off changes nothing`, async () => {
      await page.addInitScript((off) => {
        const real = Date.now;
        Date.now = () => real() + off;
      }, minutes * 60_000);
      const begun = Math.floor(Date.now() / 1000);
      await open('#/pay');
      await page.getByRole('button', { name: 'Show the request' }).click();
      const { expires } = parseRequest((await page.getByTestId('request-uri').locator('code').textContent()) ?? '');
      assert.ok(expires >= begun + 599 && expires <= Date.now() / 1000 + 601, `it expires ${Number(expires) - begun} s after the test began`);
      await go(page, `#/pay?request=${requestFor('INV-99', expires)}`);
      await page.getByTestId('asked-note').waitFor();
    });
  }

  test('a browser that keeps no site data and shares no worker shows the page in seven tabs', async () => {
    await v.context.addInitScript(() => {
      for (const name of ['localStorage', 'sessionStorage', 'SharedWorker']) Object.defineProperty(globalThis, name, { get() { throw new DOMException('Access is denied.', 'SecurityError'); } });
    });
    // Without windows, every tab counts as visible.
    const hide = (tab: Page, value: boolean) => tab.evaluate((hidden) => {
      Object.defineProperty(document, 'hidden', { value: hidden, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, value);
    for (let i = 0; i < 7; i++) {
      const tab = i === 0 ? page : await v.context.newPage();
      await tab.goto(`${fake.url}/#/account/${BOB}`);
      await row(45, tab).waitFor();
      await hide(tab, true);
    }
    fake.payments(fake.payment(46, 'CERTIFIED', 0), ...history);
    await hide(page, false);
    await row(46).waitFor();
    await page.getByLabel('Your name for this account').fill('Bakery');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('this browser blocks site data').waitFor();
    await open(`#/pay?request=${requestFor('INV-99')}`);
    await page.getByTestId('asked-note').waitFor();
  });
});
