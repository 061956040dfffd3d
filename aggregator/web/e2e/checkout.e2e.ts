// The page of a request, on a phone that reaches the aggregator by plain http.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { encodeFunctionData, padHex, parseAbi, stringToHex, type Hex } from 'viem';
import { checksummed } from '../src/checksum.ts';
import { requestLink } from '../src/request/link.ts';
import type { PaymentRequest } from '../src/request/request.ts';
import { noteHash } from '../verifier/note.ts';
import { Testnet } from './allegro.ts';
import { go, inspect, launch, resize, visit, type Visit } from './browser.ts';
import { BOB, Fake } from './fake.ts';
import { addPlainWallet, transact } from './transfer.ts';

const HOST = 'pay.test';

let browser: Browser;
before(async () => { browser = await launch(`--host-resolver-rules=MAP ${HOST} 127.0.0.1`, '--no-proxy-server'); });
after(() => browser?.close());

const turns = (page: Page, state: string) => page.waitForFunction((s) => document.querySelector(`[data-state=${s}]`), state);
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const waysToPay = (page: Page) => page.getByRole('region', { name: /^Pay / }).count();

async function inspectOnPhone(page: Page, name: string): Promise<void> {
  await inspect(page, name);
  await resize(page, 390, 844);
}

describe('the invoices of a shop on a testnet', () => {
  let net: Testnet;
  let node: string;
  let v: Visit;

  before(async () => {
    net = await Testnet.up('--clients', 'bob', '--block-time', '1s');
    const { name } = await net.aggregator();
    await net.run('exec', name, '--', 'config', 'set', 'aggregator.hosts', HOST);
    await net.run('stop', name);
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
    assert.equal(await copied('link'), page.url());
    await click(page, 'Create an account in this tab');
    await click(page, 'Get $10.00 of test money');
    await page.getByText('can spend $10.00').waitFor();
    await inspectOnPhone(page, 'request-open');
    await click(page, 'Pay $4.50');
    await turns(page, 'paid');
    await page.reload();
    await turns(page, 'paid');
    assert.equal(await waysToPay(page), 0);
    await inspectOnPhone(page, 'request-paid');
  });

  test('one is paid by transfers: a part with what the page has to copy, the rest with a click', { timeout: 600_000 }, async ({ signal }) => {
    const { page } = v;
    await openInvoice('3', 'INV-8');
    const abi = parseAbi(['function transferWithMemo(address, uint256, bytes32)']);
    await transact(node, await copied('token') as Hex, encodeFunctionData({ abi, args: [await copied('address') as Hex, 1_000_000n, padHex(stringToHex(await copied('memo')), { dir: 'left' })] }));
    await turns(page, 'part_paid');
    assert.equal(await copied('amount'), '2.00');
    await click(page, 'Send $2.00 with Browser wallet');
    await turns(page, 'paid');
    await page.reload();
    await turns(page, 'paid');
    await page.getByText('$3.00 by Tempo transfer').waitFor();
    while ((await shop('invoices', 'show', 'INV-8')).state !== 'paid') await setTimeout(200, null, { signal }); // the shop's books agree
  });

  test('a request that is made on the page has a link too', async () => {
    const { page } = v;
    await go(page, '#/pay');
    await page.getByLabel('Note, such as').fill('lunch');
    await click(page, 'Show the request');
    await page.getByRole('link', { name: 'Open its page' }).click();
    await turns(page, 'open');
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
  const noted = { note: noteHash(request.note) };
  const included = (units: string) => fake.answers.set(`GET /accounts/${BOB}/received`, { body: { finalized: '0', included: units, complete: true } });
  fake.payments(fake.payment(1, 'FINALIZED', 3_600_000, noted)); // for an earlier request
  const { page, faults } = await visit(browser, linkOf({}));
  await turns(page, 'unknown');
  included('10000000');
  await turns(page, 'confirming');
  assert.equal(await waysToPay(page), 0);
  included('0');
  await turns(page, 'open');

  fake.tell('payment', fake.payment(2, 'CERTIFIED', 0, noted));
  await turns(page, 'paid');
  fake.tell('payment', fake.payment(2, 'FAILED', 0, noted));
  await page.getByText('it did not go through').waitFor();
  assert.equal(await waysToPay(page), 2);

  for (const [link, said] of [[linkOf({ expires: 1n }), 'It was valid until'], [linkOf({ network: `0x${'00'.repeat(32)}` }), 'another network'], [linkOf({}).slice(0, -40), 'damaged']] as const) {
    await page.goto(link);
    await page.getByText(said).waitFor();
    assert.equal(await waysToPay(page), 0, said);
  }

  fake.payments(...Array.from({ length: 50 }, (_, i) => fake.payment(10 + i, 'FINALIZED', 0, { ...noted, amount: '200000' }))); // more than a page of the list
  await page.goto(linkOf({}));
  await turns(page, 'paid');
  assert.deepEqual(faults, []);
});
