// The page of a demo whose money is in a vault: a tab that is a peer, the scene, and a passkey.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { Demo } from './allegro.ts';
import { go, inspect, launch, visit } from './browser.ts';
import { addPasskeyWallet, PASSKEY_HOST } from './passkey.ts';
import { orderPayment, sentIsCertified } from './pay.ts';

test('money in a vault: a tab pays by itself, and the page says whose the money is then', async () => {
  await using demo = await Demo.start('--vault', '--block-time', '2s');
  const browser = await launch();
  try {
    const { page, faults } = await visit(browser, demo.url);
    const alice = (await demo.accounts()).find((a) => a.name === 'alice')!;
    await go(page, '#/network');
    await page.getByRole('button', { name: 'Make this tab a peer' }).click();
    await page.locator('.voice.ready').waitFor();
    await go(page, '#/pay');
    await page.getByLabel('this tab, as a peer').check();
    await orderPayment(page, 'Bob (demo account, its key is public)', alice.address, '0.5');
    await sentIsCertified(page);
    await page.getByTestId('sent-stage').getByRole('link').first().click();
    await page.getByText('It is Alice’s, whatever Bob does.').waitFor();
    await page.getByRole('button', { name: 'Verify in this tab' }).click();
    await page.getByText('◆ VALID').waitFor();
    await page.locator('.lead', { hasText: 'FINALIZED' }).waitFor();
    assert.deepEqual(faults, []);
  } finally {
    await browser.close();
  }
});

/** Pays on the Pay screen, and waits until that payment is final. */
async function payToTheEnd(page: Page, from: string, to: string, amount: string): Promise<void> {
  await orderPayment(page, from, to, amount);
  await page.waitForFunction((money) => {
    const line = document.querySelector('[data-testid=sent-stage]')?.textContent ?? '';
    return line.includes(money) && line.includes('FINALIZED');
  }, `$${amount}`);
}

/** Waits until the Pay screen shows that an account has an amount on the chain, and can spend just that. */
async function holds(page: Page, payer: string, money: string): Promise<void> {
  await go(page, '#/pay');
  await page.getByLabel('From').selectOption({ label: payer });
  await page.waitForFunction((want) => ['confirmed', 'spendable'].every((id) => document.querySelector(`[data-testid=${id}]`)?.textContent === want), money);
}

const demoPayer = (name: string) => `${name} (demo account, its key is public)`;

test('Alice tries to take the money back in every scene, and can pay after it', async () => {
  await using demo = await Demo.start('--vault', '--block-time', '1s');
  await using browser = await launch();
  const { page, faults } = await visit(browser, demo.url);
  const card = page.getByRole('region', { name: 'Alice tried to take it back' });
  const shown = async (left: string) => {
    await card.getByText(`The ${left} left in the old account is waiting for the exit, and the demo has put the same amount`).waitFor();
    assert.match(await card.innerText(), /Bob’s, whatever Alice does.*An ordinary transfer\s+It reverted.*An exit\s+It pays out.*last payment without its parent\s+The vault skipped it.*A second payment for the same slot\s+All validators refused it/s);
    assert.equal(await card.getByText(/in block \d+, ahead of the payment/).count(), 4);
    assert.doesNotMatch(await page.locator('main').innerText(), /conditional/);
    return card.getByRole('link').first().getAttribute('href');
  };
  const playAgain = async (before: string | null) => {
    await page.getByRole('button', { name: 'Play the scene again' }).click();
    await page.waitForFunction((old) => (document.querySelector('[aria-label$="take it back"] a')?.getAttribute('href') ?? old) !== old, before);
  };
  const first = await shown('$5.00');
  await page.getByText(/^The money is Carol’s, whatever/).waitFor();
  await inspect(page, 'vault-take-back');
  await playAgain(first);
  await page.reload(); // the scene goes on without its reader
  const second = await shown('$5.00');

  const carol = (await demo.accounts()).find((a) => a.name === 'carol')!;
  await holds(page, demoPayer('Alice'), '$15.00');
  await payToTheEnd(page, demoPayer('Alice'), carol.address, '1.00');
  await payToTheEnd(page, demoPayer('Bob'), carol.address, '2.00'); // his client has to pay again in the next scene
  await go(page, '#/');
  await playAgain(second);
  await shown('$4.00');
  for (const [name, money] of [['Alice', '$15.00'], ['Carol', '$7.00'], ['Bob', '$3.00']] as const) await holds(page, demoPayer(name), money);
  assert.deepEqual(faults, []);
});

test('a passkey is paid in a vault, and pays', async () => {
  await using demo = await Demo.start('--vault', '--block-time', '1s');
  await using browser = await launch();
  const { page, faults } = await visit(browser, demo.url.replace('127.0.0.1', PASSKEY_HOST));
  const bob = (await demo.accounts()).find((a) => a.name === 'bob')!;
  await go(page, '#/pay');
  const passkey = await addPasskeyWallet(page);
  await page.getByRole('button', { name: 'Use Passkey' }).click();
  await page.getByRole('button', { name: 'Get $10.00 of test money' }).click();
  await holds(page, 'Passkey (wallet)', '$10.00');
  await payToTheEnd(page, demoPayer('Carol'), passkey, '4.00');
  for (const amount of ['1.00', '0.25']) await payToTheEnd(page, 'Passkey (wallet)', bob.address, amount);
  await holds(page, 'Passkey (wallet)', '$12.75');
  await holds(page, demoPayer('Bob'), '$6.25');
  await page.getByTestId('sent-stage').getByRole('link').first().click();
  await page.getByRole('button', { name: 'Verify in this tab' }).click();
  await page.getByText('◆ VALID').waitFor();
  assert.deepEqual(faults, []);
});
