// States of the page that a sound network does not get into: empty, stale, broken.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { key, World } from '../peer/world.ts';
import { encodeEnvelope, fileOf, Network, signingHashOf, toHex, txIdOf, type Envelope } from '../verifier/index.ts';
import { checksummed } from '../src/checksum.ts';
import { requestURI } from '../src/request/request.ts';
import type { Stage, StageEvidence } from '../src/api/documents.ts';
import { disableTimeouts, go, inspect, launch, visit, type Visit } from './browser.ts';
import { ALICE, BLOCK_MS, BOB, Fake } from './fake.ts';

describe('states of the page', () => {
  let browser: Browser;
  let fake: Fake;
  let v: Visit;
  let page: Page;

  // One tab for all: each fake is another origin, of which the browser has stored nothing.
  before(async () => {
    browser = await launch();
    v = await visit(browser, 'about:blank');
    page = v.page;
  });
  after(async () => { await browser?.close(); });
  beforeEach(async () => { fake = await Fake.start(); });
  afterEach(async () => {
    await page.goto('about:blank');
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await fake[Symbol.asyncDispose]();
    assert.deepEqual(v.faults.splice(0), []);
  });

  async function open(hash = '#/'): Promise<void> {
    const opened = fake.opened;
    await page.goto(`${fake.url}/${hash}`);
    await fake.reader(opened);
  }

  const heightIs = (height: number) =>
    page.waitForFunction((text) => document.querySelector('[data-testid=height]')?.textContent === text, String(height));

  test('nothing has happened yet', async () => {
    fake.head(null, Date.now());
    await open();
    await page.getByText('No payment yet.').waitFor();
    await page.getByText('No block seen yet.').waitFor();
    await inspect(page, 'state-empty');
  });

  test('a proxy may serve the page below a path of its own', async () => {
    fake.path = '/allegro';
    fake.payments(fake.payment(1, 'ACCEPTED', 500));
    await page.goto(`${fake.url}/allegro/`);
    await page.getByRole('cell', { name: 'ACCEPTED' }).waitFor();
    fake.tell('payment', fake.payment(1, 'CERTIFIED', 500));
    await page.getByRole('cell', { name: 'CERTIFIED' }).waitFor();
    assert.equal(await page.getByRole('link', { name: 'HTTP API' }).evaluate((a) => (a as HTMLAnchorElement).href), `${fake.url}/allegro/openapi.yaml`);
  });

  test('more tabs follow the aggregator than a browser opens connections to it, also once the first is closed', async () => {
    const tabs: Page[] = [];
    try {
      for (let i = 0; i < 8; i++) {
        const tab = await page.context().newPage();
        tabs.push(tab);
        await tab.goto(`${fake.url}/`);
        await tab.getByText('No payment yet.').waitFor();
      }
      await tabs.shift()?.close();
      fake.tell('payment', fake.payment(1, 'CERTIFIED', 500));
      for (const tab of tabs) await tab.getByRole('cell', { name: 'CERTIFIED' }).waitFor();
      assert.equal(fake.opened, 1);
    } finally {
      for (const tab of tabs) await tab.close();
    }
  });

  test('one validator is down: the votes that are missing are counted and named', async () => {
    fake.payments(fake.payment(1, 'ACCEPTED', 3200, { waiting: [{ validator: 'edgar', code: null, problem: 'not reached: connection refused' }] }));
    fake.answers.set('GET /committee', { body: fake.committee([true, false]) });
    await open();
    await page.getByText(/1 of 2 votes, waiting for Edgar/).first().waitFor();
    await inspect(page, 'state-waiting');
    await go(page, '#/network');
    await page.getByText('No quorum can be reached.').waitFor();
    await page.getByText('No peer is connected.').waitFor();
    await inspect(page, 'state-no-quorum');
  });

  test('another committee takes over while the page is open', async () => {
    await open('#/network');
    await page.getByText('epoch 1 · 2 of 2 needed').waitFor();
    const next = fake.committee();
    const members = next.members.map((m) => ({ ...m, name: `new-${m.name}` }));
    fake.answers.set('GET /committee', { body: { ...next, id: `0x${'21'.repeat(32)}`, epoch: '2', members } });
    fake.head(42, Date.now());
    await page.getByText('epoch 2 · 2 of 2 needed').waitFor();
    await page.getByRole('rowheader', { name: members[0]!.name }).waitFor();
  });

  test('a validator stops while the page is open: the table and the conditions say so', async () => {
    fake.answers.set('GET /committee', { body: fake.committee([true, true]) });
    await open();
    await go(page, '#/network');
    await page.getByText('● yes').nth(1).waitFor();
    fake.answers.set('GET /committee', { body: fake.committee([true, false]) });
    fake.answers.set('GET /health', { body: { conditions: [
      { name: 'store', severity: 'ok', since_unix_micros: '1', text: 'what this peer learns is stored', remedy: null },
      { name: 'quorum', severity: 'down', since_unix_micros: '1', text: 'no votes come from edgar', remedy: 'bring it back' },
    ] } });
    fake.tell('peer', {});
    await page.getByText('No quorum can be reached.').waitFor();
    await page.getByText('Aggregator: no votes come from edgar').waitFor();
    assert.equal(await page.getByText('● yes').count(), 1);
    assert.equal(await page.getByText('what this peer learns is stored').count(), 0);
  });

  test('the chain stands still: nothing is judged', async () => {
    fake.payments(fake.payment(1, 'CERTIFIED', 3.2 * BLOCK_MS));
    fake.head(41, Date.now() - 4 * BLOCK_MS);
    await open();
    await page.getByText(/No new block for/).waitFor();
    await page.getByText('Timings will resume with the next block.').waitFor();
    await page.locator('.timeline.stale svg').waitFor();
    assert.ok(!/before block|certified/.test((await page.locator('.timeline svg').textContent()) ?? ''));
    await inspect(page, 'state-stale');
    fake.head(42, Date.now());
    await page.getByText(/before block 42/).first().waitFor();
  });

  test('an answer that is older than an event does not undo it', async () => {
    fake.payments(fake.payment(1, 'ACCEPTED', 500));
    const held = fake.hold('GET /payments');
    await open();
    await held.asked;
    fake.head(42, Date.now());
    fake.tell('payment', fake.payment(1, 'CERTIFIED', 500));
    held.answer();
    await heightIs(42);
    await page.getByRole('cell', { name: 'CERTIFIED' }).waitFor();
    await page.getByText('demo', { exact: true }).waitFor(); // the load has ended: the network has its name
    assert.equal(await page.getByTestId('height').textContent(), '42');
    assert.equal(await page.locator('tr[data-id]').first().getAttribute('data-stage'), 'CERTIFIED');
  });

  test('a block that came before the QC is told, not hidden', async () => {
    const seen = Date.now() - 3000;
    fake.payments(fake.payment(1, 'CERTIFIED', 3000, {
      certified_unix_micros: String((seen + 1220) * 1000), height_at_qc: '42', timeline: [{ event: 'first_seen', unix_micros: String(seen * 1000), height: '41', validator: null }],
    }));
    fake.head(42, seen + 1000); // the page has not seen the block before it, as after a reload
    await open();
    await page.getByText('Block 42 came before the certificate this time.').waitFor();
    await inspect(page, 'state-block-first');
  });

  test('an address names a run, which is loaded and played again at a quarter of its speed', async () => {
    const day = 86_400_000;
    fake.head(17_321, Date.now());
    const block = (Date.now() - day + 408) * 1000;
    const [first, second] = [
      fake.payment(1, 'INCLUDED', day), fake.payment(2, 'INCLUDED', day - 20, { parents: [`0x${'1'.padStart(64, '0')}`] }),
    ].map((p) => ({ ...p, lead_micros: String(block - Number(p.certified_unix_micros)), included_height: '42', included_unix_micros: String(block) }));
    for (const p of [first, second]) fake.answers.set(`GET /payments/${p?.tx_id}`, { body: p });
    await open();
    await page.emulateMedia({ reducedMotion: 'no-preference' });
    await using _ = await page.addInitScript(() => {
      // Where the machine is busy the page's time goes slower: else the replay would skip what is looked for.
      const real = performance.now.bind(performance);
      let before = real();
      let time = before;
      performance.now = () => {
        const at = real();
        time += Math.min(at - before, 20);
        before = at;
        return time;
      };
      const shown: string[] = [];
      Object.assign(globalThis, { shown });
      const look = () => {
        const text = ['.hero', '.timeline svg'].map((part) => document.querySelector(part)?.textContent ?? '').join(' ');
        if (text !== shown[shown.length - 1]) shown.push(text);
      };
      new MutationObserver(look).observe(document, { subtree: true, childList: true, characterData: true });
    });
    await page.goto(`${fake.url}/?run=${second?.tx_id}#/`);
    const shown = () => page.evaluate(() => (globalThis as unknown as { shown: string[] }).shown);
    await page.waitForFunction(() => {
      const texts = (globalThis as unknown as { shown: string[] }).shown;
      return texts.some((text) => text.includes('Replaying')) && !texts[texts.length - 1]?.includes('Replaying');
    });
    const past = (await shown()).filter((text) => text.includes('Replaying at ¼ speed'));
    const open42 = past.findIndex((text) => /Block height41Replaying.*had the money.*The next block has not come yet.*certified, and block 42 has not come yet/.test(text));
    const closed = past.findIndex((text) => /Block height42Replaying.*The block came \d+\sms later.*The money is on the chain now.*INCLUDED.*INCLUDED/.test(text));
    assert.ok(open42 >= 0 && closed > open42, `the block is open at ${open42} and closed at ${closed} of ${past.length} pictures: ${past.join('\n')}`);
    assert.equal(await page.getByTestId('height').textContent(), '17,321');
    assert.match((await page.getByTestId('sentence').textContent()) ?? '', /had the money/);
    // Clicked in the page itself: a busy machine may find the button only when the replay is over.
    await page.evaluate(() => new Promise<void>((back) => {
      const press = (name: string) => {
        const button = [...document.querySelectorAll('button')].find((b) => b.textContent === name);
        button?.click();
        return button !== undefined;
      };
      const observer = new MutationObserver(() => {
        if (!press('Back to now')) return;
        observer.disconnect();
        back();
      });
      observer.observe(document, { subtree: true, childList: true });
      press('Replay at ¼ speed');
    }));
    assert.equal(await page.getByRole('link', { name: 'Link to this run' }).getAttribute('href'), `?run=${second?.tx_id}#/`);
    await inspect(page, 'live-run');
  });

  test('the timeline slides, and for those who want no motion moves once a second', async () => {
    fake.payments(fake.payment(1, 'CERTIFIED', 500));
    await open();
    await page.emulateMedia({ reducedMotion: 'no-preference' });
    const moved = () => page.evaluate(async () => {
      const axis = document.querySelector('.timeline g[transform] g') ?? document.body;
      const begun = performance.now();
      let count = 0;
      for (let last = axis.getAttribute('transform'), i = 0; i < 60; i++) {
        await new Promise(requestAnimationFrame);
        const now = axis.getAttribute('transform');
        if (now !== last) count++;
        last = now;
      }
      return { count, seconds: (performance.now() - begun) / 1000 };
    });
    await page.locator('.timeline .bar').waitFor();
    await page.getByRole('switch', { name: 'Live' }).check();
    const sliding = await moved();
    assert.ok(sliding.count > 10, `it moved ${sliding.count} times in 60 frames`);
    await page.emulateMedia({ reducedMotion: 'reduce' });
    const stepping = await moved();
    assert.ok(stepping.count <= stepping.seconds + 2, `it moved ${stepping.count} times in ${stepping.seconds} s`);
  });

  test('a run that is not known is said to be', async () => {
    await open(`?run=0x${'ab'.repeat(32)}#/`);
    await page.getByText('This run cannot be shown.').waitFor();
    await page.getByText('no payment of this id is known here').waitFor();
  });

  test('the scene runs for somebody else already, or breaks off', async () => {
    fake.network.demo = true;
    await open();
    fake.answers.set('POST /demo/chained-flow', { status: 409, body: { error: 'the scene is being played for somebody else', code: 'DEMO_RUNNING', hint: 'watch it in the list of payments, then try again' } });
    await page.getByRole('button', { name: 'Play the scene again' }).click();
    await page.getByText('the scene is being played for somebody else').waitFor();
    await inspect(page, 'state-scene-busy');
    const held = fake.hold('POST /demo/chained-flow');
    fake.answers.set('POST /demo/chained-flow', { stream: 'event: error\ndata: {"message":"money is short"}\n\n' });
    await page.getByRole('button', { name: 'Play the scene again' }).click();
    await held.asked;
    await page.getByRole('button', { name: 'Playing …', disabled: true }).waitFor();
    held.answer();
    await page.getByText('money is short').waitFor();
  });

  test('every end that is none of a payment’s is shown with its reason', async () => {
    const evidence = { cause: 'unused' as const, block: '44', block_hash: `0x${'44'.repeat(32)}`, block_time: '1900000000', chain_tx_hash: null, outflow_tx_hash: null, parent: null, claimant: null, receipt: null };
    const executed = (cause: StageEvidence['cause']) => ({ stage_evidence: { ...evidence, cause }, included_height: '44' });
    fake.payments(
      fake.payment(1, 'REJECTED', 9000, { waiting: [{ validator: 'dave', code: 'INSUFFICIENT_FUNDS', problem: 'has 5.00, needs 10.00' }] }),
      fake.payment(2, 'EXPIRED', 8000, { stage_evidence: evidence, why: 'its time to be executed has passed' }), fake.payment(3, 'FAILED', 7000, executed('reverted')),
      fake.payment(4, 'CONFLICTED', 6000, executed('slot_taken')),
    );
    await open();
    for (const word of ['REJECTED', 'EXPIRED', 'FAILED', 'CONFLICTED']) await page.getByRole('cell', { name: word }).waitFor();
    const includedIn = (stage: Stage) => page.locator(`tr[data-stage=${stage}] [data-head="Included in"]`).innerText();
    assert.deepEqual([await includedIn('FAILED'), await includedIn('CONFLICTED')], ['44', '–'], 'the block has another transaction in the place of the second');
    await inspect(page, 'state-ends');
    await go(page, `#/payment/0x${'2'.padStart(64, '0')}`);
    await page.getByText('Its time to be executed has passed').waitFor();
    await inspect(page, 'state-expired');
  });

  test('the aggregator falls silent and comes back', async () => {
    await open();
    await page.getByText('No payment yet.').waitFor();
    fake.answers.set('GET /network', { status: 503, body: { error: 'this aggregator is stopping', code: 'STOPPING' } });
    fake.hangUp();
    await page.getByText('The aggregator is not responding.').waitFor();
    await page.getByText(/this aggregator is stopping/).waitFor();
    await inspect(page, 'state-lost');
    fake.answers.set('GET /network', { body: fake.network });
    fake.payments(fake.payment(1, 'CERTIFIED', 100));
    await page.getByRole('cell', { name: 'CERTIFIED' }).waitFor();
    await page.getByText('The aggregator is not responding.').waitFor({ state: 'detached' });
  });

  test('after a gap that the aggregator cannot fill, all is loaded anew', async () => {
    fake.payments(fake.payment(1, 'ACCEPTED', 500));
    await open();
    await page.getByRole('cell', { name: 'ACCEPTED' }).waitFor();
    fake.payments(fake.payment(1, 'CERTIFIED', 500), fake.payment(2, 'CERTIFIED', 300));
    fake.tell('reset', {});
    await page.getByText('This page missed some updates.').waitFor();
    await page.waitForFunction(() => document.querySelectorAll('tr[data-stage=CERTIFIED]').length === 2);
    await page.getByRole('button', { name: 'Dismiss' }).click();
    await page.getByText('missed some updates').waitFor({ state: 'detached' });
  });

  test('a busy network: the page keeps up, and says what it leaves out', async () => {
    await open();
    await page.getByText('No payment yet.').waitFor();
    const busy = Array.from({ length: 600 }, (_, n) => fake.payment(n + 1, 'CERTIFIED', 6000 - 10 * n, { from: `0x${(n % 40 + 1).toString(16).padStart(40, '0')}` }));
    for (const p of busy) fake.tell('payment', p);
    await page.waitForFunction(() => document.querySelector('tr[data-id]')?.getAttribute('data-id')?.endsWith('258'));
    assert.equal(await page.locator('tr[data-id]').count(), 20);
    await page.getByText('Each tick is one payment.').waitFor();
  });

  /** Gives the page Alice's account. What a plan of hers for Bob says, and what prepares it. */
  function planning() {
    const file = new Network(fake.network);
    const committee = file.committees[0] ?? assert.fail('no committee');
    const asset = file.assets[0] ?? assert.fail('no asset');
    fake.network.demo = true;
    fake.network.digest = file.digest;
    fake.answers.set('GET /demo/accounts', { body: { accounts: [{ name: 'alice', address: '0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf', private_key: `0x${'1'.padStart(64, '0')}` }] } });
    const honest: Envelope = {
      chainId: file.chainId, committeeId: committee.id, asset: asset.address, sender: '0x7e5f4552091a69125d5dfcb7b8c2659029395bdf', seq: 0n, prev: `0x${'00'.repeat(32)}`,
      recipient: BOB.toLowerCase() as `0x${string}`, amount: 1_000_000n, maxFee: file.maxFees[0] ?? 0n, parents: [], validBefore: 1_900_000_000n, restart: 0n, note: `0x${'00'.repeat(32)}`,
    };
    const plan = (e: Envelope, changed: object = {}) => ({
      body: { tx_id: txIdOf(e), envelope: toHex(encodeEnvelope(e)), envelope_fields: {}, signing_hash: toHex(signingHashOf(e, committee)), transaction: '0x76', explain: '', ...changed },
    });
    return { honest, plan, digest: file.digest };
  }

  test('where the money is in a vault, the page says whose a certified payment is', async () => {
    const w = new World(2, `0x${'ab'.repeat(20)}`);
    const tx = w.tx('alice', { recipient: w.lane('bob').sender });
    const accounts = ['alice', 'bob'].map((name) => ({ name, address: w.lane(name).sender, private_key: toHex(key(name)) }));
    fake.answers.set('GET /network', { body: { ...w.file, digest: w.network.digest, demo: true, role: 'aggregator', peer_id: '12D3KooWfake' } });
    fake.answers.set('GET /demo/accounts', { body: { accounts } });
    fake.answers.set(`GET /payments/${tx.id}/qc`, { body: fileOf(w.qc(tx)) });
    const { sender: from, recipient: to, asset } = tx.envelope;
    const told = (stage: Stage) => fake.payment(1, stage, 500, { tx_id: tx.id, from, to, asset });
    fake.payments(told('ACCEPTED'));
    await open(`#/payment/${tx.id}`);
    await page.getByText('It needs more votes.').waitFor();
    const whose = page.getByText('It is Bob’s, whatever Alice does.');
    assert.equal(await whose.count(), 0);
    fake.tell('payment', told('CERTIFIED'));
    await whose.waitFor();
    await page.getByRole('button', { name: 'Verify in this tab' }).click();
    await page.getByText('It is Bob’s, whatever Alice does. It is lost only if').waitFor();
    await inspect(page, 'state-vault');
    await page.getByText('freezes its payer or the payer of any pending payment that it depends on').first().waitFor();
    fake.tell('payment', { ...told('CERTIFIED'), guarantee: 'none' });
    await page.locator('.lead', { hasText: 'no block included it before its deadline' }).waitFor();
    await go(page, '#/how');
    await page.getByText('a certificate makes it Bob’s, whatever Alice does').waitFor();
    assert.equal(await page.getByText('conditional').count(), 0);
  });

  test('what several payments can spend is told where it is more than one can', async () => {
    const { honest } = planning();
    const has = (spendable: string, height: number, more: object) => {
      const balance = { asset: honest.asset, symbol: 'pathUSD', decimals: 6, confirmed: '18550000', certified_in: '140000', certified_out: '0', spendable, height: String(height), nonce: '0', ...more };
      fake.answers.set(`GET /accounts/${honest.sender}`, { body: { schema: 'allegro.account/v1', account: honest.sender, balances: [balance] } });
      fake.head(height, Date.now()); // so that the page asks anew
      return page.waitForFunction((of) => [...document.querySelectorAll('dd')].some((dd) => dd.textContent === of), String(height));
    };
    await open('#/pay');
    const sentence = page.getByTestId('spendable-in-all');
    await has('18630000', 42, { spendable_in_all: '18690000' });
    assert.match((await sentence.textContent()) ?? '', /^\$18\.69, since one payment can use at most eight/);
    await inspect(page, 'state-many-incoming');
    await has('18690000', 43, { spendable_in_all: '18690000' });
    assert.equal(await sentence.count(), 0);
    await has('18630000', 44, {});
    assert.equal(await sentence.count(), 0);
  });

  test('a plan that is not the order is not signed', async () => {
    const { honest, plan } = planning();
    fake.answers.set('POST /submit-raw-tx', { status: 400, body: { error: 'a wrong plan was signed', code: 'TEST' } });
    const cases: [{ body: unknown }, RegExp][] = [
      [plan({ ...honest, recipient: ALICE.toLowerCase() as `0x${string}` }), /the plan's payee is 0x099d/],
      [plan({ ...honest, amount: 9_000_000n }), /the plan's amount is \$9\.00/],
      [plan({ ...honest, note: `0x${'12'.repeat(32)}` }), /the plan's note is 0x1212/],
      [plan({ ...honest, maxFee: honest.maxFee + 1n }), /a fee of \d+, which the network file does not list/],
      [plan(honest, { tx_id: `0x${'12'.repeat(32)}` }), /the plan's tx id is/],
      [plan(honest, { signing_hash: `0x${'12'.repeat(32)}` }), /the plan's signing hash is/],
      [plan(honest, { envelope: '0xc0' }), /plan/],
    ];
    await open('#/pay');
    await page.getByLabel('To', { exact: true }).fill(BOB);
    await page.getByLabel('Amount').fill('1');
    for (const [answer, want] of cases) {
      fake.answers.set('POST /payments/prepare', answer);
      await page.getByRole('button', { name: 'Pay $1.00' }).click();
      await page.locator('.notice.bad', { hasText: want }).waitFor();
    }
    fake.answers.set('POST /payments/prepare', plan(honest));
    await page.getByRole('button', { name: 'Pay $1.00' }).click();
    await page.locator('.notice.bad', { hasText: 'a wrong plan was signed' }).waitFor(); // the honest one is, and got as far as that
  });

  test('Enter pays nothing, wherever it is typed: a scanner does so behind what it reads', async () => {
    const { honest, plan, digest } = planning();
    const uri = requestURI({ network: digest, payee: BOB, asset: checksummed(honest.asset), amount: honest.amount, note: '', expires: 0n, peers: [] });
    fake.answers.set('POST /payments/prepare', plan(honest));
    fake.answers.set(`GET /payments/${txIdOf(honest)}`, { body: fake.payment(1, 'CERTIFIED', 0, { tx_id: txIdOf(honest) }) });
    await open('#/pay');
    await page.getByLabel('To', { exact: true }).fill(BOB);
    await page.keyboard.press('Enter');
    await page.getByLabel('Amount').press('Enter');
    const field = page.getByLabel('Payment request', { exact: true });
    await page.getByLabel('To', { exact: true }).fill(uri); // which is not its place
    await page.getByText('You have been asked to pay.').waitFor();
    await page.getByRole('button', { name: 'Pay without a request' }).click();
    for (let scan = 0; scan < 2; scan++) { // the second one takes the place of the first
      await field.focus();
      await page.keyboard.insertText(uri);
      await page.keyboard.press('Enter');
      await page.getByText('You have been asked to pay.').waitFor();
    }
    assert.equal(await field.inputValue(), uri);
    await page.getByRole('button', { name: 'Pay $1.00' }).click();
    await page.getByRole('heading', { name: 'Paid', exact: true }).waitFor();
    assert.equal(fake.asked.filter((route) => route === 'POST /payments/prepare').length, 1);
  });

  /** Orders $1 for Bob in a window that shows Pay. */
  async function payBob(window: Page): Promise<void> {
    await window.getByLabel('To', { exact: true }).fill(BOB);
    await window.getByLabel('Amount').fill('1');
    await window.getByRole('button', { name: 'Pay $1.00' }).click();
  }

  test('when the answer to a payment is lost, the page asks what became of it and claims nothing before', async () => {
    const { honest, plan } = planning();
    const id = txIdOf(honest);
    fake.answers.set('POST /payments/prepare', plan(honest));
    fake.answers.set('POST /submit-raw-tx', 'broken');
    await open('#/pay');
    await payBob(page);
    await page.getByText('The money may be on its way.').waitFor();
    assert.equal(await page.getByText('Nothing was paid.').count(), 0);
    assert.ok(await page.getByRole('button', { name: 'Pay $1.00' }).isDisabled());
    await inspect(page, 'state-answer-lost');
    await page.reload();
    await page.getByText('The money may be on its way.').waitFor();
    fake.answers.set(`GET /payments/${id}`, { body: fake.payment(1, 'CERTIFIED', 100, { tx_id: id }) });
    await page.getByRole('heading', { name: 'Paid', exact: true }).waitFor();
    assert.equal(fake.asked.filter((route) => route === 'POST /payments/prepare').length, 1);
  });

  test('a phone shows and announces a payment before the stream tells of it', async () => {
    const { honest, plan } = planning();
    fake.answers.set('POST /payments/prepare', plan(honest));
    fake.answers.set('POST /submit-raw-tx', { body: {} });
    fake.answers.set(`GET /payments/${txIdOf(honest)}`, { body: fake.payment(1, 'CERTIFIED', 0, { tx_id: txIdOf(honest) }) });
    await page.setViewportSize({ width: 390, height: 660 });
    await open('#/pay');
    await payBob(page);
    await page.getByRole('status').getByText('The payment succeeded.').waitFor();
    await page.waitForFunction(() => {
      const heading = document.querySelector('.outcome h2')!;
      const { x, y, height } = heading.getBoundingClientRect();
      return heading.textContent === 'Paid' && document.elementFromPoint(x + 1, y + height / 2) === heading;
    });
  });

  test('a payment that was taken and cannot be looked up is not called refused', async () => {
    const { honest, plan } = planning();
    fake.answers.set('POST /payments/prepare', plan(honest));
    fake.answers.set('POST /submit-raw-tx', { body: {} });
    await open('#/pay');
    await payBob(page);
    await page.getByText('The money may be on its way.').waitFor();
  });

  test('a payment that was handed over is shown as it stands, though the answer was a refusal', async () => {
    const { honest, plan } = planning();
    const id = txIdOf(honest);
    fake.answers.set('POST /payments/prepare', plan(honest));
    fake.answers.set('POST /submit-raw-tx', { status: 422, body: { error: 'dave refused the payment: has 0.50, needs 1.00', code: 'INSUFFICIENT_FUNDS' } });
    const waiting = [{ validator: 'dave', code: 'INSUFFICIENT_FUNDS', problem: 'has 0.50, needs 1.00' }];
    fake.answers.set(`GET /payments/${id}`, { body: fake.payment(1, null, 10, { tx_id: id, waiting }) });
    await open('#/pay');
    await payBob(page);
    await page.getByText('Refused by dave.').waitFor();
    await page.getByText(/It is still on its way: do not pay again/).waitFor(); // with more money it is voted for
    fake.tell('payment', fake.payment(1, 'REJECTED', 10, { tx_id: id, waiting }));
    await page.getByRole('heading', { name: 'Not paid' }).waitFor();
  });

  const prepared = () => fake.asked.filter((route) => route === 'POST /payments/prepare').length;

  test('two windows of one browser take turns with an account', async () => {
    const { honest, plan } = planning();
    const [first, second] = [honest, { ...honest, seq: 1n, prev: txIdOf(honest) }];
    fake.answers.set('POST /payments/prepare', plan(first));
    fake.answers.set('POST /submit-raw-tx', { body: {} });
    const held = fake.hold('POST /submit-raw-tx');
    await open('#/pay');
    await disableTimeouts(page);
    const other = await v.context.newPage();
    try {
      await other.goto(`${fake.url}/#/pay`);
      await payBob(page);
      await held.asked;
      await payBob(other);
      await other.getByText('Waiting for any other window to finish paying from this account').waitFor();
      assert.equal(prepared(), 1);
      fake.answers.set('POST /payments/prepare', plan(second));
      held.answer();
      for (const [window, e] of [[page, first], [other, second]] as const) {
        await window.getByText('The money may be on its way.').waitFor();
        await window.locator('.notice code').and(window.getByTitle(txIdOf(e))).waitFor();
      }
      assert.equal(prepared(), 2);
    } finally {
      await other.close();
    }
  });

  test('a payment whose place another one has taken is planned and signed anew, once', async () => {
    const { honest, plan } = planning();
    const next = { ...honest, seq: 1n, prev: txIdOf(honest) };
    fake.answers.set('POST /payments/prepare', plan(honest));
    const taken = { status: 409, body: { error: 'payment 0x12 was signed for slot 0 first: this one was not sent, prepare it again', code: 'NONCE_SEQ_TOO_LOW' } };
    fake.answers.set('POST /submit-raw-tx', taken);
    await open('#/pay');
    await payBob(page);
    await page.getByText('Nothing was paid.').waitFor();
    assert.equal(prepared(), 2);

    const held = fake.hold('POST /submit-raw-tx');
    await payBob(page);
    await held.asked;
    fake.answers.set('POST /payments/prepare', plan(next));
    fake.answers.set('POST /submit-raw-tx', { body: {} }); // the answer that is held stays what it was
    held.answer();
    await page.getByText('The money may be on its way.').waitFor();
    fake.tell('payment', fake.payment(1, 'CERTIFIED', 0, { tx_id: txIdOf(next) }));
    await page.getByRole('heading', { name: 'Paid', exact: true }).waitFor();
  });

  test('an account that signed two payments for one place is told so, until when it waits and what to do', async () => {
    const { honest, plan } = planning();
    const id = txIdOf(honest);
    const until = Math.floor(Date.now() / 1000) + 3600;
    const told = (stage: Stage | null) => fake.payment(1, stage, 10, {
      tx_id: id, from: honest.sender, valid_before: String(until), waiting: ['dave', 'edgar'].map((validator) => ({ validator, code: 'EQUIVOCATION', problem: 'seq 0 is promised to payment 0x12' })),
    });
    fake.answers.set('POST /payments/prepare', plan(honest));
    fake.answers.set('POST /submit-raw-tx', { status: 409, body: { error: 'EQUIVOCATION: seq 0 is promised to payment 0x12', code: 'EQUIVOCATION' } });
    fake.answers.set(`GET /payments/${id}`, { body: told(null) });
    await open('#/pay');
    await payBob(page);
    const notice = page.locator('.notice', { hasText: 'Alice signed two payments that conflict.' });
    const time = await page.evaluate((at) => new Date(at).toLocaleString(), until * 1000);
    await notice.getByText(`The account can pay again after ${time}`).waitFor();
    await notice.getByText('Keep one of them open, and close the others.').waitFor();
    fake.tell('payment', told('REJECTED'));
    await page.getByRole('heading', { name: 'Not paid' }).waitFor();
    await notice.waitFor();
    assert.equal(await page.getByText('It is still on its way').count(), 0);
    await inspect(page, 'state-two-writers');
    await page.getByRole('link', { name: 'Details' }).click();
    await notice.getByText(`The account can pay again after ${time}`).waitFor();
    await go(page, '#/pay');

    fake.answers.set('POST /payments/prepare', { status: 503, body: { error: `the lane restarts at chain time ${until}`, code: 'TEMPORARY_UNAVAILABLE' } });
    await payBob(page);
    await page.getByText('Nothing was paid.').waitFor();
    await notice.getByText(`The account can pay again after ${time}`).waitFor();
  });

  test('a request is paid again only if what was paid for it came to nothing', async () => {
    const { honest, digest } = planning();
    const uri = requestURI({ network: digest, payee: BOB, asset: checksummed(honest.asset), amount: honest.amount, note: '', expires: 0n, peers: [] });
    const id = txIdOf(honest);
    await open();
    await page.evaluate(([key, value]) => localStorage.setItem(key, value), [`allegro/paid/${uri}`, id] as const);
    await go(page, `#/pay?request=${uri}`);
    await page.getByText(/^The outcome of payment .* is unknown/).waitFor();
    const button = page.getByRole('button', { name: 'Pay $1.00' });
    assert.ok(await button.isDisabled());
    fake.tell('payment', fake.payment(1, 'REJECTED', 10, { tx_id: id }));
    await page.getByText('A payment for this request was made already.').waitFor();
    await page.locator('.notice .stage', { hasText: 'REJECTED' }).waitFor();
    assert.ok(await button.isDisabled());
    fake.tell('payment', fake.payment(1, 'EXPIRED', 10, { tx_id: id }));
    await page.getByText('A payment for this request was made already.').waitFor({ state: 'detached' });
    assert.ok(await button.isEnabled());
  });

  test('refusals of validators are shown with their codes', async () => {
    fake.network.demo = true;
    fake.answers.set('GET /demo/accounts', { body: { accounts: [{ name: 'alice', address: '0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf', private_key: `0x${'1'.padStart(64, '0')}` }] } });
    const fields = { template: 'alice may spend {spendable} and not {needed}', amounts: { spendable: '5000000', needed: '10000000' } };
    fake.answers.set('POST /payments/prepare', { status: 422, body: { error: 'alice may spend 5.00 and not 10.00', code: 'INSUFFICIENT_FUNDS', fields, hint: 'wait for what is coming in' } });
    await open('#/pay');
    await page.getByLabel('To', { exact: true }).fill(BOB);
    await page.getByRole('button', { name: 'Pay $10.00' }).click();
    await page.getByText('$5.00 can be spent now, and this payment needs $10.00.').waitFor();
    await page.getByText('wait for what is coming in').waitFor();
    await inspect(page, 'state-refused');
  });

  test('a key of the tab’s own is not offered on a public chain', async () => {
    fake.network.chain.id = 4217;
    delete (fake.network as { digest?: string }).digest;
    await open('#/pay');
    await page.getByText('No wallet was found in this browser.').waitFor();
    assert.equal(await page.getByRole('button', { name: 'Create an account in this tab' }).count(), 0);
    await inspect(page, 'state-no-account');
  });
});
