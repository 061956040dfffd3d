// Wallets built on viem and passkeys in the browser's authenticator pay on the page, in every kind of network.
import assert from 'node:assert/strict';
import { after, before, test, type TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { type Client, createWalletClient, encodeFunctionData, erc20Abi, type Hex, http, padHex, publicActions, stringToHex } from 'viem';
import { generatePrivateKey, privateKeyToAccount } from 'viem/accounts';
import { readContract, waitForTransactionReceipt } from 'viem/actions';
import { tempoLocalnet } from 'viem/chains';
import { Abis, Account, Addresses } from 'viem/tempo';
import { Testnet } from './allegro.ts';
import { go, inspect, launch, visit } from './browser.ts';
import { addPasskeyWallet, PASSKEY_HOST } from './passkey.ts';
import { orderPayment } from './pay.ts';
import { transact } from './transfer.ts';
import { addWallet, announceAccounts, plainChain, type ViemWallet } from './wallet.ts';

const TOKEN = Addresses.pathUsd;

let browser: Browser;
before(async () => { browser = await launch(); });
after(() => browser?.close());

/** A testnet whose client Bob is a shop, and a visitor of its page with the wallet Foxy. */
interface Scene {
  net: Testnet;
  node: string;
  page: Page;
  wallet: ViemWallet;
  shop: Hex;
}

async function shopCommand<T>(net: Testnet, ...args: string[]): Promise<T> {
  return JSON.parse(await net.run('exec', 'bob', '--', ...args, '-o', 'json')) as T;
}

/** Waits until the shop's books have an invoice as paid. */
async function invoicePaid({ signal }: TestContext, net: Testnet, note: string): Promise<void> {
  while ((await shopCommand<{ state: string }>(net, 'invoices', 'show', note)).state !== 'paid') await setTimeout(200, null, { signal });
}

/** Gets test money for the account that is chosen on the Pay screen. */
async function getTestMoney(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Get $10.00 of test money' }).click();
  await page.getByText('can spend $10.00').waitFor();
}

/** Pays the shop from a wallet, and waits until the chain has executed the payment. */
async function payShop({ page, shop }: Scene, wallet: string, amount: string): Promise<void> {
  await orderPayment(page, `${wallet} (wallet)`, shop, amount);
  await page.waitForFunction((money) => {
    const line = document.querySelector('[data-testid=sent-stage]')?.textContent ?? '';
    return line.includes(money) && line.includes('FINALIZED');
  }, `$${amount}`);
}

/** Orders a payment from Foxy, and waits for the page's explanation of its failure. */
async function failToPay({ page, shop }: Scene, explanation: string): Promise<void> {
  await orderPayment(page, 'Foxy (wallet)', shop, '0.40');
  await page.getByRole('alert').filter({ hasText: explanation }).waitFor();
}

/** Gives an account $10 on the chain, outside any vault. */
async function fund(client: Client, node: string, account: Hex): Promise<void> {
  await waitForTransactionReceipt(client, { hash: await transact(node, TOKEN, encodeFunctionData({ abi: erc20Abi, functionName: 'transfer', args: [account, 10_000_000n] })) });
}

async function signaturesOfEveryKind(t: TestContext, scene: Scene): Promise<void> {
  const { page, wallet } = scene;
  await t.test('a wallet that is on another chain pays', async () => {
    await payShop(scene, 'Foxy', '0.10');
    assert.equal(wallet.chain, 31337);
  });

  await t.test('an access key and a missing method are explained', async () => {
    wallet.manner = 'access key';
    await failToPay(scene, 'Foxy cannot pay this way, because it signs with an access key. You can pay by an ordinary transfer instead.');
    wallet.manner = 'cannot';
    await failToPay(scene, 'Foxy cannot pay this way, because it does not support this kind of payment.');
    await page.getByRole('button', { name: 'Send $0.40 by an ordinary transfer' }).waitFor();
    wallet.manner = 'signs';
  });

  await t.test('a passkey pays, also with the client data of Android', async () => {
    const device = { android: false };
    await addPasskeyWallet(page, device);
    await page.getByRole('button', { name: 'Use Passkey' }).click();
    await page.getByText('can spend $0.00').waitFor();
    await getTestMoney(page);
    await payShop(scene, 'Passkey', '0.20');
    device.android = true;
    await payShop(scene, 'Passkey', '0.30');
    await page.getByTestId('sent-stage').getByRole('link').first().click();
    await page.getByRole('button', { name: 'Verify in this tab' }).click();
    await page.getByText('◆ VALID').waitFor();
  });
}

async function habitsOfWallets(t: TestContext, scene: Scene): Promise<void> {
  const { net, node, page, wallet, shop } = scene;
  const chain = createWalletClient({ transport: http(node), pollingInterval: 100 });
  await t.test('a refusal and an unknown chain can be overcome', async () => {
    wallet.manner = 'declines';
    await failToPay(scene, 'You declined in Foxy. Nothing was signed.');
    wallet.manner = 'signs';
    wallet.chain = 1;
    wallet.chains.delete(31337);
    await failToPay(scene, 'Foxy is on another chain, and did not switch to chain 31337.');
    assert.equal(await page.getByRole('button', { name: /ordinary transfer/ }).count(), 0);
    wallet.chains.add(31337);
    await payShop(scene, 'Foxy', '0.11');
  });

  await t.test('the page follows a change of account, announced or not', async () => {
    const first = wallet.account;
    wallet.account = Account.fromSecp256k1(generatePrivateKey());
    await failToPay(scene, `Foxy has changed to the account ${wallet.account.address}. Nothing was signed.`);
    await page.getByText('can spend $0.00').waitFor();
    wallet.account = first;
    await announceAccounts(page.context(), 'Foxy', [first.address]);
    await page.getByText(/can spend \$9\.7/).waitFor();
    await announceAccounts(page.context(), 'Foxy', []);
    await page.getByRole('button', { name: 'Use Foxy' }).click();
    await payShop(scene, 'Foxy', '0.12');
  });

  await fund(chain, node, wallet.account.address);
  wallet.manner = 'access key';

  await t.test('a wallet that cannot sign sends the ordinary transfer', async () => {
    const shopHas = (): Promise<bigint> => readContract(chain, { address: TOKEN, abi: erc20Abi, functionName: 'balanceOf', args: [shop] });
    const had = await shopHas();
    await failToPay(scene, 'it signs with an access key');
    await inspect(page, 'pay-wallet-unable');
    await page.getByRole('button', { name: 'Send $0.40 by an ordinary transfer' }).click();
    await page.getByText('Your wallet has sent the transfer.').waitFor();
    while (await shopHas() !== had + 400_000n) await setTimeout(100, null, { signal: t.signal });
  });

  await t.test('the checkout switches to the transfer for such a wallet', async (t) => {
    const { link } = await shopCommand<{ link: string }>(net, 'request', '--amount', '0.6', '--note', 'INV-0');
    await page.goto(link.replace('127.0.0.1', PASSKEY_HOST));
    await page.getByRole('button', { name: 'Connect Foxy' }).click();
    await page.getByRole('button', { name: 'Pay $0.60' }).click();
    await page.getByText('Foxy cannot pay this way, because it signs with an access key.').waitFor();
    await page.getByRole('button', { name: 'Send $0.60 with Foxy' }).click();
    await page.locator('[data-state=paid]').waitFor();
    await invoicePaid(t, net, 'INV-0');
  });

  await t.test('the Pay screen leads such a wallet to the page of a request', async (t) => {
    const { uri } = await shopCommand<{ uri: string }>(net, 'request', '--amount', '0.5', '--note', 'INV-1');
    await go(page, `#/pay?request=${encodeURIComponent(uri)}`);
    await page.getByLabel('From').selectOption({ label: 'Foxy (wallet)' });
    await page.getByRole('button', { name: 'Pay $0.50' }).click();
    await page.getByRole('link', { name: 'Pay this request by an ordinary transfer' }).click();
    await page.getByRole('button', { name: 'Send $0.50 with Foxy' }).click();
    await page.locator('[data-state=paid]').waitFor();
    await invoicePaid(t, net, 'INV-1');
  });

  await t.test('viem’s own clients pay an invoice without the page', async (t) => {
    await shopCommand(net, 'request', '--amount', '4', '--note', 'INV-2');
    const key = generatePrivateKey();
    const options = { transport: http(node), pollingInterval: 100 };
    const plain = createWalletClient({ ...options, account: privateKeyToAccount(key), chain: plainChain(31337) }).extend(publicActions);
    const tempo = createWalletClient({ ...options, account: Account.fromSecp256k1(key), chain: { ...tempoLocalnet, id: 31337 } });
    const part = { address: TOKEN, abi: Abis.tip20, functionName: 'transferWithMemo', args: [shop, 1_000_000n, padHex(stringToHex('INV-2'), { dir: 'right' })] } as const;
    await assert.rejects(plain.writeContract(part), /InsufficientBalance/);
    await fund(chain, node, plain.account.address);

    const hashes = [await plain.writeContract(part), await plain.sendTransaction({ to: TOKEN, data: encodeFunctionData(part) })];
    for (const hash of hashes) {
      assert.partialDeepStrictEqual(await plain.waitForTransactionReceipt({ hash }), { status: 'success', type: 'eip1559' });
      assert.partialDeepStrictEqual(await plain.getTransaction({ hash }), { type: 'eip1559', to: TOKEN.toLowerCase(), input: encodeFunctionData(part) });
    }
    assert.equal((await plain.writeContractSync({ ...part, type: 'legacy' })).status, 'success');
    assert.partialDeepStrictEqual(await tempo.writeContractSync({ ...part, feeToken: TOKEN }), { status: 'success', type: '0x76' });
    assert.equal((await plain.getFeeHistory({ blockCount: 2, rewardPercentiles: [50] })).reward?.length, 2);
    await invoicePaid(t, net, 'INV-2');
  });
}

for (const flags of [[], ['--fee'], ['--vault'], ['--vault', '--fee']]) {
  test(`wallets: testnet ${flags.join(' ')}`, { timeout: 600_000 }, async (t) => {
    await using net = await Testnet.up('--validators', '1', '--clients', 'bob', '--block-time', '1s', ...flags);
    const [node, { url }, { account: shop }] = await Promise.all([net.chain(), net.aggregator(), shopCommand<{ account: Hex }>(net, 'balance')]);
    const { page, context, faults } = await visit(browser, 'about:blank');
    const wallet = await addWallet(context, 'Foxy', generatePrivateKey(), 'signs', { node });
    await page.goto(`${url.replace('127.0.0.1', PASSKEY_HOST)}/#/pay`);
    await page.getByRole('button', { name: 'Use Foxy' }).click();
    await getTestMoney(page);

    const scene: Scene = { net, node, page, wallet, shop };
    await signaturesOfEveryKind(t, scene);
    if (!flags.includes('--fee')) await habitsOfWallets(t, scene);
    assert.deepEqual(faults, []);
    await context.close();
  });
}
