// The wallet beside an aggregator that forgets, fails or lies. installed.e2e.ts has real ones.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { privateKeyToAccount } from 'viem/accounts';
import { key, World } from '../../peer/world.ts';
import { accountOf, encodeEnvelope, type Envelope, type Fees, fileOf, type Hex, signingHashOf, toHex, type Tx } from '../../verifier/index.ts';
import { Aggregator, FeeTooHigh, type Journal, newPrivateKey, verify, Wallet } from './index.ts';
import { fileJournal } from './node.ts';

const order = { key: 'a', to: accountOf(key('payee')), amount: 5n };
const refusal = (status: number, code: string) => Response.json({ code, error: code }, { status });

async function scene(t: TestContext, vault: Hex | null = null, fees?: Fees) {
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  const dir = mkdtempSync(join(tmpdir(), 'allegro-journal-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const planned = new Map<string, Tx>();
  const s = {
    w: new World(2, vault, fees), plan: {} as Partial<Envelope>, stage: 'CERTIFIED', sent: [] as string[], told: [] as string[],
    claims: new Map<string, object[]>(), qcs: new Map<string, object>(), refusals: [] as Response[], journal: fileJournal(join(dir, 'new/journal')),
  };
  t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
    init.signal?.throwIfAborted();
    const [route, id, qc] = new URL(url).pathname.split('/').slice(3);
    if (route === 'network') return Response.json({ ...s.w.file, successions: s.w.network.successions });
    if (route === 'events') return new Response(s.told.map((tx_id) => `event: payment\ndata: ${JSON.stringify({ tx_id, to: order.to })}\n\n`).join(''));
    if (route === 'submit-raw-tx') {
      const tx = planned.get((JSON.parse(init.body as string) as { envelope: string }).envelope)!;
      s.sent.push(tx.id);
      if (s.refusals.length > 0) return s.refusals.shift();
      s.qcs.set(tx.id, fileOf(s.w.qc(tx)));
      return Response.json({ stage: s.stage, qc_formed: true });
    }
    if (id === 'prepare') { // no two plans are the same
      const tx = s.w.tx('alice', { seq: BigInt(s.qcs.size), validBefore: BigInt(5000 + planned.size), ...s.plan });
      const envelope = toHex(encodeEnvelope(tx.envelope));
      planned.set(envelope, tx);
      return Response.json({ tx_id: tx.id, envelope, signing_hash: toHex(signingHashOf(tx.envelope, s.w.committee)) });
    }
    if (id === undefined) return Response.json({ payments: [] });
    return s.qcs.has(id) ? Response.json(qc ? s.qcs.get(id) : { stage: s.stage, ...s.claims.get(id)?.shift() }) : refusal(404, 'NOT_FOUND');
  });
  const aggregator = await Aggregator.connect('http://aggregator.invalid/', s.w.file);
  return Object.assign(s, { aggregator, wallet: (journal = s.journal) => new Wallet(aggregator, privateKeyToAccount(toHex(key('alice'))), journal) });
}

test('a key stands for one payment, whoever asks and whatever the aggregator says', async (t) => {
  const s = await scene(t);
  const [first, second] = await Promise.all([s.wallet().pay(order), s.wallet().pay(order)]);
  assert.deepEqual(second, first);
  await assert.rejects(s.wallet().pay({ ...order, amount: 6n }), { code: 'KEY_REUSED' });
  s.stage = 'EXPIRED';
  await assert.rejects(s.wallet().pay(order), { name: 'Unfinished', txId: first.txId, message: /EXPIRED/ });
  assert.deepEqual([...new Set(s.sent)], [first.txId]);
  s.qcs.clear();
  s.sent = [];
  assert.deepEqual([await s.wallet().pay(order), s.sent], [first, []]);
});

for (const writes of [0, 1, 2]) {
  test(`a disk that fails after ${writes} entries makes no second payment`, async (t) => {
    const s = await scene(t);
    let left = writes;
    const failing: Journal = { ...s.journal, add: (name, text) => (left-- > 0 ? s.journal.add(name, text) : Promise.reject(new Error('disk full'))) };
    await assert.rejects(s.wallet(failing).pay(order), /disk full/);
    assert.equal(s.sent.length, writes === 2 ? 1 : 0);
    const { txId } = await s.wallet().pay(order);
    assert.deepEqual(s.sent, [txId]);
  });
}

test('a slot gets a second payment only once the first has expired', async (t) => {
  const s = await scene(t);
  s.refusals = [refusal(500, 'INTERNAL')];
  for (const name of ['a', 'b']) await assert.rejects(s.wallet().pay({ ...order, key: name }), { name: 'Unfinished', key: 'a' });
  assert.equal(s.sent.length, 1);
  t.mock.timers.setTime(5_000_000);
  assert.notEqual((await s.wallet().pay({ ...order, key: 'b' })).txId, s.sent[0]);
});

test("the same payment is sent again after a proxy's error page", async (t) => {
  const s = await scene(t);
  s.refusals = [new Response('<h1>Bad Gateway</h1>', { status: 502 })];
  const { txId } = await s.wallet().pay(order);
  assert.deepEqual(s.sent, [txId, txId]);
});

test('a wrong order, plan or key signs nothing', async (t) => {
  const s = await scene(t);
  const wallet = new Wallet(s.aggregator, { address: accountOf(key('alice')), sign: () => assert.fail('signed') }, s.journal);
  for (const [change, want] of [
    [{ key: '' }, /key must be/], [{ amount: 2.5 as never }, /bigint/], [{ amount: 0n }, /above zero/], [{ asset: 'EUR' }, /use one of USD/],
    [{ to: 'carol' }, /40 hex/], [{ to: '0x17605184E34932aCeB2f404573FDFe7B831C54A8' }, /checksum/],
  ] as const) await assert.rejects(wallet.pay({ ...order, ...change }), want);
  for (s.plan of [{ amount: 6n }, { recipient: accountOf(key('mallory')) }, { validBefore: 1_000_000n }]) await assert.rejects(wallet.pay(order), /nothing was signed/);
  assert.throws(() => new Wallet(s.aggregator, '00'.repeat(32), s.journal), /private key is not valid/);
  assert.match(new Wallet(s.aggregator, newPrivateKey(), s.journal).address, /^0x\w{40}$/);
});

for (const vault of [null, `0x${'ab'.repeat(20)}`] as const) {
  test(`a wallet follows successions and no strangers, with vault ${vault}`, async (t) => {
    const s = await scene(t, vault);
    s.w = s.w.succeed(500n).succeed(600n);
    const { qcFile } = await s.wallet().pay(order);
    assert.deepEqual([(await verify(qcFile, s.w.file)).valid, (await verify(qcFile, s.aggregator.networkFile)).valid], [false, true]);
    s.w = new World(3, vault);
    await assert.rejects(s.wallet().pay({ ...order, key: 'b' }), /another network/);
  });
}

for (const vault of [null, `0x${'ab'.repeat(20)}`] as const) {
  test(`a wallet pays a fee up to its maximum and reports it, with vault ${vault}`, async (t) => {
    const fees = { base: 50_000n, surcharge: 1n };
    const s = await scene(t, vault, fees);
    assert.deepEqual(s.aggregator.fees(), fees);
    s.plan = { fee: 50_001n };
    await assert.rejects(s.wallet().pay(order), FeeTooHigh);
    assert.deepEqual(s.sent, []);
    const generous = new Wallet(s.aggregator, toHex(key('alice')), s.journal, { maxFee: 50_001n });
    const paid = await generous.pay(order);
    assert.deepEqual([paid.amount, paid.fee], [5n, 50_001n]);
    assert.deepEqual(await s.wallet().pay(order), paid, 'a payment that was signed is not judged again');
    s.plan = { fee: 50_000n };
    assert.equal((await s.wallet().pay({ ...order, key: 'b' })).fee, 50_000n);
    for (const maxFee of [-1n, 0.05 as never]) assert.throws(() => new Wallet(s.aggregator, newPrivateKey(), s.journal, { maxFee }), /maxFee must be/);
  });
}

for (const vault of [null, `0x${'ab'.repeat(20)}`] as const) {
  test(`a signer may return any usual encoding of its signature, with vault ${vault}`, async (t) => {
    const s = await scene(t, vault);
    const account = privateKeyToAccount(toHex(key('alice')));
    const order256k1 = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
    const word = (n: bigint) => n.toString(16).padStart(64, '0');
    const encodings: Record<string, (s: bigint, parity: bigint) => string> = {
      'v of 0 or 1': (low, parity) => `${word(low)}0${parity}`,
      'EIP-2098': (low, parity) => word(low | (parity << 255n)),
      'high s': (low, parity) => word(order256k1 - low) + (28n - parity).toString(16),
    };
    for (const [name, encoded] of Object.entries(encodings)) {
      const sign = async (what: { hash: Hex }) => {
        const plain = await account.sign(what);
        return plain.slice(0, 66) + encoded(BigInt(`0x${plain.slice(66, 130)}`), BigInt(`0x${plain.slice(130)}`) - 27n);
      };
      assert.equal((await new Wallet(s.aggregator, { address: account.address, sign }, s.journal).pay({ ...order, key: name })).amount, 5n, name);
    }
  });
}

test('a payee is handed its own money once, while that can settle', async (t) => {
  const s = await scene(t);
  const tell = (w: World, change: Partial<Envelope>) => {
    const tx = w.tx('alice', change);
    s.qcs.set(tx.id, fileOf(w.qc(tx)));
    s.told.push(tx.id, tx.id);
    return tx.id;
  };
  const retired = s.w;
  s.w = s.w.succeed(500n);
  const first = tell(s.w, {});
  const bad = [tell(s.w, { recipient: accountOf(key('mallory')) }), tell(s.w, { validBefore: 1_010n }), tell(retired, {})];
  const last = tell(s.w, { seq: 1n });
  const stop = new AbortController();
  const taken: string[] = [];
  const skipped: string[] = [];
  await assert.rejects(async () => {
    for await (const { txId } of await s.aggregator.receive(order.to, { signal: stop.signal, skipped: (p) => skipped.push(p.txId) })) {
      taken.push(txId);
      if (txId === last) stop.abort();
    }
  }, { name: 'AbortError' });
  assert.deepEqual([taken, skipped], [[first, last], bad]);
});

test('a payee goes by the deadline of the closure, and waits while that has a gap', async (t) => {
  const s = await scene(t);
  const tell = (seq: bigint, ...claims: object[]): string => {
    const tx = s.w.tx('alice', { seq });
    s.qcs.set(tx.id, fileOf(s.w.qc(tx)));
    s.claims.set(tx.id, claims);
    s.told.push(...claims.map(() => tx.id));
    return tx.id;
  };
  const gap = { deadline: '5000', deadline_complete: false };
  const late = tell(1n, { deadline: '1010', deadline_complete: true });
  tell(2n, gap);
  const want = [[tell(3n, gap, { ...gap, stage: 'INCLUDED' }), 5_000n], [tell(4n, { deadline: '2000' }), 2_000n], [tell(5n, { deadline: '9000' }), 5_000n]];
  const taken: [string, bigint][] = [];
  const skipped: string[] = [];
  for await (const { txId, deadline } of await s.aggregator.receive(order.to, { skipped: (p) => skipped.push(p.txId) })) {
    if (taken.push([txId, deadline]) === want.length) break;
  }
  assert.deepEqual([taken, skipped], [want, [late]]);
});
