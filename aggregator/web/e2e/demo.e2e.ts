// The page on a real demo: what a newcomer sees, clicks and drops.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import type { DemoAccount, Payment } from '../src/api/documents.ts';
import { noteHash } from '../verifier/index.ts';
import type { Hex } from '../verifier/bytes.ts';
import { Demo } from './allegro.ts';
import { go, inspect, launch, pictureForReadme, README_SHOTS, record, resize, visit, type Moment, type Visit } from './browser.ts';
import { orderPayment, sentIsCertified } from './pay.ts';
import { addWallet } from './wallet.ts';

const CERTIFIED = ['CERTIFIED', 'QUEUED_ONCHAIN'];
const ON_CHAIN = ['INCLUDED', 'FINALIZED'];
/** A bar of the timeline has room for its verdict if its QC came this long before the block. */
const LEAST_LEAD_MICROS = 3_500_000;
const MAX_SCENES = 6;

describe('the page of a demo', () => {
  let demo: Demo;
  let browser: Browser;
  let v: Visit;
  let page: Page;
  let accounts: DemoAccount[];

  before(async () => {
    demo = await Demo.start();
    browser = await launch();
    v = await visit(browser, demo.url);
    page = v.page;
    if (README_SHOTS) await page.emulateMedia({ reducedMotion: 'no-preference' });
    await page.waitForFunction(() => /\d/.test(document.querySelector('[data-testid=height]')?.textContent ?? ''));
    accounts = await demo.accounts();
  });

  after(async () => {
    await browser?.close();
    await demo?.[Symbol.asyncDispose]();
  });

  const addressOf = (name: string) => accounts.find((a) => a.name === name)?.address ?? assert.fail(`no account ${name}`);
  const keyOf = (name: string) => (accounts.find((a) => a.name === name)?.private_key ?? assert.fail(`no account ${name}`)) as Hex;

  const order = (from: string, to: string, amount: string) => orderPayment(page, from, to, amount);
  const isCertified = () => sentIsCertified(page);

  const listed = async () => ((await (await fetch(`${demo.url}/api/v1/payments`)).json()) as { payments: Payment[] }).payments;

  /** Plays the scene, and returns its two payments once they are on the chain and the money is back. */
  async function playScene(): Promise<[Payment, Payment]> {
    const before = (await listed()).map((p) => p.tx_id);
    await page.getByRole('button', { name: 'Play the scene again' }).click();
    await page.waitForFunction(([old, onChain]) => {
      const rows = [...document.querySelectorAll<HTMLElement>('tr[data-id]')].filter((row) => !old.includes(row.dataset['id'] ?? ''));
      const stage = (text: string) => rows.find((row) => row.textContent?.includes(text))?.dataset['stage'] ?? '';
      return onChain.includes(stage('Alice → Bob')) && onChain.includes(stage('Bob → Carol')) && stage('Carol → Alice') !== '';
    }, [before, ON_CHAIN] as const);
    const added = (await listed()).filter((p) => !before.includes(p.tx_id));
    assert.equal(added.length, 3, 'the scene, and then its refund');
    const noted = (note: string) => added.find((p) => p.note === noteHash(note)) ?? assert.fail(`no payment ${note}`);
    return [noted('T1'), noted('T2')];
  }

  /** Plays until the aggregator and the page have seen a scene early in one block, and returns its tx ids: on a busy machine a block may come in between. */
  async function playWithinABlock(read: () => Promise<Moment[]>): Promise<[string, string]> {
    for (let scenes = 1; ; scenes++) {
      const [first, second] = await playScene();
      const moments = await read();
      const shownAt = (p: Payment) => String(moments.find((m) => [...CERTIFIED, ...ON_CHAIN].includes(m.stages[p.tx_id] ?? ''))?.height);
      const heights = [first, second].flatMap((p) => [p.timeline.find((e) => e.event === 'first_seen')?.height, p.height_at_qc, shownAt(p)]);
      if (new Set(heights).size === 1 && Number(second.lead_micros) >= LEAST_LEAD_MICROS) return [first.tx_id, second.tx_id];
      assert.ok(scenes < MAX_SCENES, `no scene was early in one block; the last had heights ${heights.join()} and a lead of ${second.lead_micros} µs`);
    }
  }

  let t1 = '';
  let t2 = '';

  test('both payments are CERTIFIED while the height stands still, and INCLUDED after', async () => {
    await page.locator('tr[data-id]', { hasText: 'Carol → Alice' }).waitFor(); // the money is back before anybody asks
    if (README_SHOTS) {
      await resize(page, 1280, 956); // both drawings fit
      await page.getByText(/^This run was/).waitFor(); // the demo's own run will be out of the picture
    }
    const read = await record(page);
    [t1, t2] = await playWithinABlock(read);
    await page.waitForFunction(() => [...document.querySelectorAll('.timeline .bar')].some((bar) =>
      bar.querySelector('title')?.textContent?.startsWith('Bob → Carol') && /[\d,.]+\sm?s before( block \d+)?$/.test(bar.querySelector('.text')?.textContent ?? '')));
    if (README_SHOTS) {
      await page.waitForFunction(() => /in 3\.\d s/.test(document.querySelector('.countdown')?.textContent ?? '')); // an open block is to be seen too
      await pictureForReadme(page, 'page-light', 'light');
      await pictureForReadme(page, 'page-dark', 'dark');
    }
    const moments = await read();
    const both = (stages: string[]) => (m: Moment) => stages.includes(m.stages[t1] ?? '') && stages.includes(m.stages[t2] ?? '');
    const certified = moments.find(both(CERTIFIED));
    assert.ok(certified, 'both were CERTIFIED at one moment');
    const firstSeen = moments.find((m) => t1 in m.stages);
    assert.equal(certified.height, firstSeen?.height, 'the height stood still from the first payment to the second QC');
    const included = moments.find(both(ON_CHAIN));
    assert.ok(included && included.height > certified.height, `INCLUDED at ${included?.height}, CERTIFIED at ${certified.height}`);

    await page.getByTestId('sentence').getByText(/^Carol had the money [\d.]+\sm?s after (Alice|Bob) paid\.$/).waitFor(); // Bob, if a busy machine held him up
    await page.locator('.hero .aside').getByText(/^The block came [\d.]+\sm?s later\. Nobody waited for it\.$/).waitFor();
    assert.doesNotMatch((await page.locator('.pictures').textContent()) ?? '', /Carol → Alice/);
    await page.getByText(/^This run was/).waitFor();
    await page.reload();
    await page.locator('.edge').getByText(`#${certified.height}`, { exact: true }).waitFor();
    await inspect(page, 'live');
  });

  test('the keyboard walks the timeline and opens a payment', async () => {
    await page.locator('.timeline-keys').focus();
    await page.keyboard.press('ArrowLeft');
    await page.waitForFunction(() => /(Block \d+ seen|INCLUDED|FINALIZED|CERTIFIED|vote|first seen)/.test(document.querySelector('.readout')?.textContent ?? ''));
    for (let i = 0; i < 30 && !/Alice|Bob|Carol/.test((await page.locator('.readout').textContent()) ?? ''); i++) await page.keyboard.press('ArrowLeft');
    await page.keyboard.press('Enter');
    await page.waitForFunction(() => location.hash.startsWith('#/payment/0x'));
  });

  test('a payment shows each certificate, and its QC checks out in the tab', async () => {
    await go(page, `#/payment/${t2}`);
    for (const name of ['dave', 'edgar']) await page.getByRole('row', { name: new RegExp(`${name} ✓ signed`) }).waitFor();
    await page.getByRole('button', { name: 'Verify in this tab' }).click();
    await page.getByText("VALID: the payer's signature and 2 of 2 votes check out").waitFor();
    const reliesOn = page.getByRole('region', { name: 'Payment', exact: true }).locator('dt:text-is("Relies on") + dd');
    assert.equal(await reliesOn.locator(`a[href="#/payment/${t1}"]`).textContent(), 'Alice → Bob');
    await inspect(page, 'payment');
  });

  test('a QC file is judged, and one with a flipped bit is not valid', async () => {
    const text = await (await fetch(`${demo.url}/api/v1/payments/${t2}/qc`)).text();
    await go(page, '#/verify');
    const drop = (name: string, content: string) => page.getByLabel(/Drop a certificate file/).setInputFiles({ name, mimeType: 'application/json', buffer: Buffer.from(content) });
    await drop('qc.json', text);
    await page.getByText(/VALID: the payer's signature/).waitFor();
    await inspect(page, 'verify');

    const file = JSON.parse(text) as { qc: string };
    const at = file.qc.length - 20; // within the last vote's signature
    const flipped = file.qc.slice(0, at) + (parseInt(file.qc[at] ?? '0', 16) ^ 1).toString(16) + file.qc.slice(at + 1);
    await drop('flipped.json', text.replace(file.qc, flipped));
    await page.getByText('NOT VALID: do not rely on it').waitFor();
    assert.match((await page.getByTestId('verdict-problem').textContent()) ?? '', /^INVALID_FORMAT/);
    await inspect(page, 'verify-flipped');

    await page.getByLabel(/Drop a certificate file/).setInputFiles({ name: 'utf16.json', mimeType: 'application/json', buffer: Buffer.from(`\uFEFF${text}`, 'utf16le') });
    await page.getByRole('heading', { name: 'utf16.json' }).waitFor();
    await page.getByText(/VALID: the payer's signature/).waitFor();
    await drop('shopping.txt', 'milk, bread');
    await page.getByText(/not JSON of schema/).waitFor();
    const canonical = new Uint8Array(await (await fetch(`${demo.url}/api/v1/payments/${t2}/qc`, { headers: { Accept: 'application/octet-stream' } })).arrayBuffer());
    await page.getByLabel(/Drop a certificate file/).setInputFiles({ name: 'qc.bin', mimeType: 'application/octet-stream', buffer: Buffer.from(canonical) });
    await page.getByText(/VALID: the payer's signature/).waitFor();
  });

  test('a demo account pays, and what it may spend changes before the chain does', async () => {
    await order('Carol (demo account, its key is public)', addressOf('bob'), '1.25');
    await isCertified();
    await page.waitForFunction(() => {
      const text = (id: string) => document.querySelector(`[data-testid=${id}]`)?.textContent;
      return text('spendable') === '$3.75' && text('confirmed') !== null;
    });
    await inspect(page, 'pay');
    await go(page, '#/');
    const after = (text: string) => page.locator('tr[data-id]', { hasText: text }).first().locator('[data-head="Time to QC"]').textContent();
    assert.match((await after('$1.25')) ?? '', /^[\d.,]+\sm?s$/, 'from the signature, which was made here');
    assert.match((await after('Alice → Bob')) ?? '', /^[\d.,]+\sm?s after it was seen$/);
  });

  test('a payment request is shown, read, refused where it should be, and paid once', async () => {
    await go(page, '#/pay');
    await page.getByLabel('From').selectOption({ label: 'Bob (demo account, its key is public)' });
    await page.getByLabel('How much').fill('0.75');
    await page.getByLabel(/^Note/).fill('INV-7');
    await page.getByRole('button', { name: 'Show the request' }).click();
    await page.getByRole('img', { name: 'QR code of the payment request' }).waitFor();
    const uri = (await page.getByTestId('request-uri').locator('code').textContent()) ?? '';
    assert.match(uri, /^allegro:0x[0-9a-fA-F]{40}\?network=[0-9a-f]{64}&asset=0x[0-9a-fA-F]{40}&amount=750000&note=INV-7&expires=\d+/);
    await inspect(page, 'pay-ask');

    const asked = page.getByLabel('Payment request', { exact: true });
    await asked.fill(uri);
    await page.getByText('An account cannot pay its own request').waitFor();
    await page.getByLabel('From').selectOption({ label: 'Alice (demo account, its key is public)' });
    await page.getByText('You have been asked to pay.').waitFor();
    for (const [text, says] of [
      [uri.replace(/network=[0-9a-f]{64}/, `network=${'0'.repeat(64)}`), 'It is for another network'],
      [uri.replace(/expires=\d+/, 'expires=1000000000'), 'It has expired'],
      [`${uri}&tip=1`, 'it has the parameter "tip", which this version does not support'],
    ] as const) {
      await asked.fill(text);
      await page.getByText(says).waitFor();
      assert.ok(await page.getByRole('button', { name: /^Pay( \$|$)/ }).isDisabled());
    }
    await inspect(page, 'pay-asked-wrong');
    await page.getByRole('button', { name: 'Pay without a request' }).click();

    await go(page, `#/pay?request=${encodeURIComponent(uri)}`);
    await page.getByTestId('asked-note').getByText('INV-7').waitFor();
    assert.equal(await page.getByLabel('To', { exact: true }).inputValue(), addressOf('bob'));
    assert.ok(await page.getByLabel('Amount').isDisabled());
    await inspect(page, 'pay-asked');
    await page.getByRole('button', { name: 'Pay $0.75' }).click();
    await isCertified();
    await page.waitForFunction(() => location.hash === '#/pay'); // the request is gone: it is not paid twice
    assert.equal(await asked.inputValue(), '');
    const paid = async () => (await listed()).filter((p) => p.note === noteHash('INV-7') && p.amount === '750000').length;
    assert.equal(await paid(), 1);

    const before = page.locator('.notice', { hasText: 'You have paid this request already.' });
    await go(page, `#/pay?request=${encodeURIComponent(uri)}`);
    await before.waitFor();
    await page.reload();
    await before.getByText(/^Alice → Bob \$0.75.*(CERTIFIED|QUEUED|INCLUDED|FINALIZED)/).waitFor();
    assert.ok(await page.getByRole('button', { name: 'Pay $0.75' }).isDisabled());
    await inspect(page, 'pay-again');
    await before.getByRole('button', { name: 'Pay once more' }).click();
    await isCertified();
    assert.equal(await paid(), 2);

    // Another browser with the account knows of it by the account's payments.
    await page.evaluate(() => { for (const key of Object.keys(localStorage)) if (key.startsWith('allegro/paid/')) localStorage.removeItem(key); });
    await go(page, `#/pay?request=${encodeURIComponent(uri)}`);
    await page.getByText('This account has already paid this payee with this note.').waitFor();
    assert.ok(await page.getByRole('button', { name: 'Pay $0.75' }).isDisabled());
    await page.getByRole('button', { name: 'Pay without a request' }).click();
  });

  test('what is too much or no address is said before anything is signed', async () => {
    await page.getByLabel('From').selectOption({ label: 'Alice (demo account, its key is public)' });
    await page.getByText('Enter the address you want to pay.').waitFor();
    await page.getByLabel('To', { exact: true }).fill(addressOf('bob'));
    await page.getByLabel('Amount').fill('5000');
    await page.getByText('That is $4,986.50 more than Alice can spend.').waitFor();
    assert.ok(await page.getByRole('button', { name: /^Pay \$/ }).isDisabled());
    await page.getByText('Alice can spend $13.50').waitFor();
    await page.getByRole('button', { name: 'Max' }).click();
    await page.getByRole('button', { name: 'Pay $13.50', disabled: false }).waitFor();
    await page.getByLabel('To', { exact: true }).fill('0x12');
    await page.getByText('An address is 0x followed by 40 hex digits.').waitFor();
    assert.ok(await page.getByRole('button', { name: /^Pay \$/ }).isDisabled());
  });

  test('wallets: one signs, one cannot, one declines, one signs something else', async () => {
    const other = await visit(browser, 'about:blank');
    await addWallet(other.context, 'Tempora', keyOf('carol'), 'signs');
    await addWallet(other.context, 'Foxy', keyOf('alice'), 'cannot');
    await addWallet(other.context, 'Shy', keyOf('alice'), 'declines');
    await addWallet(other.context, 'Crook', keyOf('alice'), 'forges');
    const mine = page;
    page = other.page;
    try {
      await page.goto(`${demo.url}/#/pay`);
      for (const name of ['Tempora', 'Foxy', 'Shy', 'Crook']) await page.getByRole('button', { name: `Use ${name}` }).click();
      await page.getByRole('button', { name: /^Use / }).first().waitFor({ state: 'detached' });
      await order('Foxy (wallet)', addressOf('bob'), '1');
      await page.getByText(/Foxy cannot sign Tempo transactions \(type 0x76\)/).waitFor();
      await order('Shy (wallet)', addressOf('bob'), '1');
      await page.getByText(/You declined in Shy. Nothing was signed./).waitFor();
      await order('Crook (wallet)', addressOf('bob'), '1');
      await page.getByText(/signature is from 0x[0-9a-f]+, but the sender is|signed a transaction that is not this payment/).waitFor();
      await inspect(page, 'pay-failed');
      await order('Tempora (wallet)', addressOf('bob'), '1');
      await isCertified();
      assert.deepEqual(other.faults, []);
    } finally {
      page = mine;
      await other.context.close();
    }
  });

  test('every other screen passes in both themes and widths', async () => {
    await go(page, '#/how');
    await page.getByRole('button', { name: /Bob spends it at once/ }).click();
    await inspect(page, 'how');
    await go(page, '#/nowhere');
    await page.getByText('There is nothing at').waitFor();
    await go(page, `#/payment/0x${'ab'.repeat(32)}`);
    await page.getByText('This payment cannot be shown.').waitFor();
    await inspect(page, 'payment-unknown');
  });

  test('the theme is a choice that stays', async () => {
    await page.getByRole('button', { name: /^Theme: system/ }).click();
    await page.getByRole('button', { name: /^Theme: light/ }).click();
    assert.equal(await page.evaluate(() => document.documentElement.dataset['theme']), 'dark');
    await page.reload();
    await page.waitForFunction(() => document.documentElement.dataset['theme'] === 'dark');
  });

  test('nothing failed inside the page', () => {
    assert.deepEqual(v.faults, []);
  });
});
