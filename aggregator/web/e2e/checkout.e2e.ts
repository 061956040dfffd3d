// The page of a request, on a phone that reaches the aggregator by plain http.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { encodeFunctionData, padHex, parseAbi, stringToHex, type Hex } from 'viem';
import type { InvoiceEntry, InvoiceStatus } from '../src/api/documents.ts';
import { checksummed } from '../src/checksum.ts';
import { requestLink } from '../src/request/link.ts';
import type { PaymentRequest } from '../src/request/request.ts';
import { noteHash } from '../verifier/note.ts';
import { Testnet } from './allegro.ts';
import { go, inspect, launch, resize, visit, type Visit } from './browser.ts';
import { BOB, Fake } from './fake.ts';
import { addPlainWallet, transact } from './transfer.ts';

const HOST = 'pay.test';
const SHOP = 'Zoë’s <Coffee> & Co';

let browser: Browser;
before(async () => { browser = await launch(`--host-resolver-rules=MAP ${HOST} 127.0.0.1`, '--no-proxy-server'); });
after(() => browser?.close());

const turns = (page: Page, state: string) => page.waitForFunction((s) => document.querySelector(`[data-state=${s}]`), state);
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const waysToPay = (page: Page) => page.getByRole('radio').count();
const choose = (page: Page, name: string) => page.getByRole('radio', { name }).check();
const headline = async (page: Page) => (await page.locator('h1').innerText()).replace(/\s+/g, ' ');

async function inspectOnPhone(page: Page, name: string): Promise<void> {
  assert.ok(await page.locator('main .primary').count() <= 1, `${name} has one primary action`);
  if (await page.locator('details.details[open]').count() === 0) assert.doesNotMatch(await page.locator('main').innerText(), /Memo in hex|0x20c0|ACCEPTED|CERTIFIED|QUEUED|INCLUDED|FINALIZED/i, name);
  await inspect(page, name, [1440, 390]);
  await resize(page, 390, 844);
}

describe('the invoices of a shop on a testnet', () => {
  let net: Testnet;
  let node: string;
  let v: Visit;

  before(async () => {
    net = await Testnet.up('--clients', 'alice,bob', '--block-time', '1s');
    const { name } = await net.aggregator();
    await net.run('exec', name, '--', 'config', 'set', 'aggregator.hosts', HOST);
    await net.run('exec', 'bob', '--', 'config', 'set', 'client.shop_name', SHOP);
    await net.run('exec', 'bob', '--', 'config', 'set', 'client.return_url', 'https://shop.example/orders?a=1&b=2');
    for (const peer of [name, 'bob']) await net.run('stop', peer);
    await net.run('up', '--timeout', '3m');
    node = await net.chain();
    v = await visit(browser, 'about:blank');
    await addPlainWallet(v.context, node);
    await resize(v.page, 390, 844);
  });

  after(() => net?.[Symbol.asyncDispose]());

  const shop = async (...args: string[]) => JSON.parse(await net.run('exec', 'bob', '--', ...args, '-o', 'json')) as { link: string; state?: string };

  async function openInvoice(amount: string, note: string): Promise<string> {
    const { link } = await shop('request', '--amount', amount, '--note', note, '--expires', '1h');
    await v.page.goto(link.replace('127.0.0.1', HOST));
    await v.page.locator('bdi', { hasText: note }).waitFor();
    await turns(v.page, 'open');
    return link;
  }

  /** Presses a copy button, and returns what is pasted then. */
  async function copied(label: string): Promise<string> {
    await click(v.page, `Copy ${label}`);
    const field = await v.page.evaluateHandle(() => document.body.appendChild(document.createElement('input')));
    await field.press('Control+V');
    return field.evaluate((input) => { input.remove(); return input.value; });
  }

  test('one is paid in the browser', async () => {
    const { page } = v;
    const link = await openInvoice('4.5', 'INV-7 <b>ä&');
    assert.equal((await shop('invoices', 'show', 'INV-7 <b>ä&')).link, link);
    assert.equal(await page.evaluate(() => isSecureContext), false);
    await page.getByText(SHOP, { exact: true }).waitFor();
    assert.equal(await page.getByRole('link', { name: 'Back to shop.example' }).getAttribute('href'), 'https://shop.example/orders?a=1&b=2');
    await inspectOnPhone(page, 'request-connect');
    await choose(page, 'QR code');
    assert.equal(await copied('link'), page.url());
    await inspectOnPhone(page, 'request-qr');
    await choose(page, 'Pay here');
    await page.getByText('Other accounts').click();
    await click(page, 'Create an account in this tab');
    await page.getByText('Other accounts').click();
    await click(page, 'Get $10.00 of test money');
    await page.getByText('can spend $10.00').waitFor();
    await inspectOnPhone(page, 'request-open');
    await click(page, 'Pay $4.50');
    await turns(page, 'paid');
    await page.reload();
    await turns(page, 'paid');
    assert.equal(await waysToPay(page), 0);
    await page.getByRole('link', { name: 'Return to shop.example' }).waitFor();
    await inspectOnPhone(page, 'request-paid');
    await page.emulateMedia({ media: 'print' });
    assert.match(await page.locator('body').innerText(), /^Paid\s+\$4\.50\s+Receipt\s+To\s+Zoë’s <Coffee> & Co\s+0x\w{40}\s+For\s+INV-7 <b>ä&.*Payment\s+\$4\.50.*0x\w{64}/s);
    await inspect(page, 'request-printed', [1440]);
    await page.emulateMedia({ media: null });
  });

  test('the page follows the shop’s refunds', async () => {
    const { page } = v;
    await shop('invoices', 'refund', 'INV-7 <b>ä&', '--amount', '1.5');
    await turns(page, 'part_refunded');
    await inspectOnPhone(page, 'request-part-refunded');
    await shop('invoices', 'refund', 'INV-7 <b>ä&');
    await turns(page, 'refunded');
    assert.equal((await shop('invoices', 'show', 'INV-7 <b>ä&')).state, 'refunded');
    assert.deepEqual([await headline(page), await waysToPay(page)], ['Refunded $4.50', 0]);
    await inspectOnPhone(page, 'request-refunded');
  });

  test('a link that is cut or altered is not payable, and shows no name', async () => {
    const { page } = v;
    const link = (await openInvoice('5', 'n°\u00a09')).replace('127.0.0.1', HOST);
    for (const changed of [link.slice(0, link.indexOf('&note=') - 1), link.slice(0, link.indexOf('&sig=')), link.replace('shop=Zo', 'shop=Jo'), link.replace('amount=5', 'amount=9')]) {
      await page.goto('about:blank');
      await page.goto(changed);
      await page.getByText('This link is incomplete or damaged.').waitFor();
      assert.doesNotMatch(await page.locator('main').innerText(), /Coffee|shop\.example/);
    }
    await inspectOnPhone(page, 'request-damaged');
  });

  test('one is paid by transfers: a part with what the page has to copy, the rest with a click', { timeout: 600_000 }, async ({ signal }) => {
    const { page } = v;
    const link = await openInvoice('3', 'INV-8');
    await choose(page, 'Transfer');
    await inspectOnPhone(page, 'request-transfer');
    await page.getByText('Details').click();
    const abi = parseAbi(['function transferWithMemo(address, uint256, bytes32)']);
    await transact(node, await copied('token') as Hex, encodeFunctionData({ abi, args: [await copied('address') as Hex, 1_000_000n, padHex(stringToHex(await copied('memo')), { dir: 'left' })] }));
    await turns(page, 'part_paid');
    await inspectOnPhone(page, 'request-details');
    await page.getByText('Details').click();
    assert.deepEqual([await headline(page), await copied('amount')], ['Left to pay $2.00', '2.00']);
    await inspectOnPhone(page, 'request-part-paid');
    await click(page, 'Send $2.00 with Browser wallet');
    await turns(page, 'paid');
    await go(page, `#/pay?request=${encodeURIComponent(link)}`);
    await page.getByRole('link', { name: 'See what is left to pay' }).click();
    await turns(page, 'paid');
    await page.reload();
    await turns(page, 'paid');
    assert.match(await page.getByRole('region', { name: 'Receipt' }).innerText(), /Transfer\s+\$1\.00.*Transfer\s+\$2\.00/s);
    while ((await shop('invoices', 'show', 'INV-8')).state !== 'paid') await setTimeout(200, null, { signal }); // the shop's books agree
  });

  test('a payment that waits for a validator is not asked for again', async () => {
    const { page } = v;
    const link = await openInvoice('2', 'INV-10');
    await net.run('stop', 'edgar');
    await net.run('exec', 'alice', '--', 'pay', link, '--wait', 'accepted');
    await turns(page, 'confirming');
    assert.equal(await waysToPay(page), 0);
    await inspectOnPhone(page, 'request-on-its-way');
    await net.run('up', '--timeout', '3m');
    await turns(page, 'paid');
  });

  test('a request that is made on the page has a link too', async () => {
    const { page } = v;
    await go(page, '#/pay');
    await page.getByLabel('Note, such as').fill('lunch');
    for (const [field, answer, button] of [['Amount', '2500', /^Pay/], ['How much', '2.50', 'Show the request']] as const) {
      await page.getByLabel(field).fill('2.500');
      assert.ok(await page.getByRole('button', { name: button }).first().isDisabled());
      await click(page, answer);
      assert.equal(await page.getByLabel(field).inputValue(), answer);
    }
    await click(page, 'Show the request');
    await page.getByRole('link', { name: 'Open its page' }).click();
    await turns(page, 'open');
    assert.equal(await headline(page), 'Amount due $2.50');
    assert.deepEqual(v.faults, []);
  });
});

test('a request follows what becomes of the money, and says when it cannot be paid', async () => {
  await using fake = await Fake.start();
  fake.network.chain.id = 4217; // a public one, and no wallet in this browser
  fake.network.digest = `0x${'ab'.repeat(32)}`;
  const request: PaymentRequest = { network: fake.network.digest, payee: BOB, asset: checksummed(fake.network.asset[0]?.address ?? ''), amount: 10_000_000n, note: 'INV-7', expires: 0n, peers: [] };
  const since = Math.floor(Date.now() / 1000) - 60;
  const linkOf = (changed: Partial<PaymentRequest>) => requestLink(fake.url, { ...request, ...changed }, since);
  const route = `GET /accounts/${BOB}/invoice`;
  const report = (changed: Partial<InvoiceStatus>) => fake.answers.set(route, {
    body: { state: 'open', paid: '0', pending: '0', refunded: '0', open: '10000000', due: '10000000', excess: '0', entries: [], complete: true, problem: null, ...changed },
  });
  const entry = (outcome: InvoiceEntry['outcome'], stage: InvoiceEntry['stage']): InvoiceEntry[] => [
    { kind: 'payment', outcome, stage, id: `0x${'02'.repeat(32)}`, amount: '10000000', fee: '0', unix_micros: String(Date.now() * 1000) },
  ];
  const { page, faults } = await visit(browser, linkOf({}));
  await turns(page, 'unknown');
  assert.equal(await waysToPay(page), 0);
  await inspectOnPhone(page, 'request-unknown');
  report({ complete: false });
  await turns(page, 'checking');
  await inspectOnPhone(page, 'request-checking');

  report({ pending: '10000000', due: '0', entries: entry('pending', 'ACCEPTED') });
  await turns(page, 'confirming');
  assert.equal(await waysToPay(page), 0);
  await click(page, 'I have not paid yet'); // it was a stranger's payment
  assert.equal(await waysToPay(page), 2);
  report({});
  await turns(page, 'open');
  await inspectOnPhone(page, 'request-no-wallet');

  report({ entries: entry('failed', 'FAILED') });
  await page.getByText('it did not go through').waitFor();
  assert.equal(await waysToPay(page), 2);
  await inspectOnPhone(page, 'request-failed');
  report({ state: 'paid', paid: '12000000', open: '0', due: '0', excess: '2000000', entries: entry('counted', 'CERTIFIED').map((e) => ({ ...e, amount: '12000000' })) });
  await page.getByText('That is $2.00 too much.').waitFor();
  await inspectOnPhone(page, 'request-overpaid');

  report({});
  for (const [link, said] of [[linkOf({ network: `0x${'00'.repeat(32)}` }), 'cannot be paid on this page'], [linkOf({}).slice(0, -40), 'damaged'], [linkOf({ expires: 1n }), 'has expired']] as const) {
    await page.goto(link);
    await page.getByText(said).waitFor();
    assert.equal(await waysToPay(page), 0, said);
  }
  await inspectOnPhone(page, 'request-expired');

  // While a poll hangs, only the payment's event can make the page ask again.
  await page.goto(linkOf({}));
  await turns(page, 'open');
  await new Promise<void>((hanging) => { void page.route(/\/invoice\?/, () => hanging(), { times: 1 }); });
  report({ state: 'paid', paid: '10000000', open: '0', due: '0', entries: entry('counted', 'CERTIFIED') });
  fake.tell('payment', fake.payment(2, 'CERTIFIED', 0, { note: noteHash(request.note) }));
  await page.waitForFunction(() => document.querySelector('[data-state=paid], [data-state=unknown]'));
  assert.equal(await headline(page), 'Paid $10.00');
  assert.deepEqual(faults, []);
});

test('a rest below the minimum is offered exactly as a transfer, and rounded up as a payment', async () => {
  await using fake = await Fake.start();
  fake.network.digest = `0x${'ab'.repeat(32)}`;
  const asset = fake.network.asset[0] ?? assert.fail();
  asset.min_amount = '10000';
  fake.answers.set(`GET /accounts/${BOB}/invoice`, {
    body: { state: 'part_paid', paid: '9995000', pending: '0', refunded: '0', open: '5000', due: '5000', excess: '0', entries: [], complete: true, problem: null },
  });
  const { page } = await visit(browser, requestLink(fake.url, { network: fake.network.digest, payee: BOB, asset: checksummed(asset.address), amount: 10_000_000n, note: 'INV-7', expires: 0n, peers: [] }, 1));
  await click(page, 'Create a test account');
  await page.getByRole('button', { name: 'Pay $0.01', exact: true }).waitFor();
  await inspectOnPhone(page, 'request-small-rest');
  await choose(page, 'Transfer');
  await page.getByRole('region', { name: 'Pay by Tempo transfer' }).getByText('0.005', { exact: true }).waitFor();
});
