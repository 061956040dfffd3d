// The packed files as their users meet them: installed outside the checkout, on real networks and in a real browser.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { createProject, ts } from '@ts-morph/bootstrap';
import { build } from 'vite';
import { Demo, Testnet } from '../e2e/allegro.ts';
import { launch, visit } from '../e2e/browser.ts';
import { World } from '../peer/world.ts';
import { checksummed } from '../src/checksum.ts';
import { fileOf } from '../verifier/qcfile.ts';
import type * as Package from './wallet/index.ts';
import { signerOf } from './wallet/signer.ts';

const root = join(import.meta.dirname, '../../..');
const dir = mkdtempSync(join(tmpdir(), 'allegro-first-'));
after(() => rmSync(dir, { recursive: true }));
const read = (name: string) => readFileSync(join(dir, name), 'utf8');
const manual = ['tutorial-typescript', 'tutorial-go', 'integrators'].map((page) => readFileSync(join(root, `docs/${page}.md`), 'utf8')).join('');

// npm has no network and an empty cache, and git reads local files alone: neither can fetch a stranger's code.
const env = {
  ...process.env, ROOT: root, PATH: `${join(root, 'aggregator/web/node_modules/.bin')}:${process.env['PATH']}`, npm_config_offline: 'true', npm_config_cache: join(dir, '.npm'),
  CLONE: `file://${dir}/.clone`, GIT_CONFIG_GLOBAL: join(dir, '.gitconfig'), GIT_ALLOW_PROTOCOL: 'file',
};

async function shell(script: string): Promise<string> {
  return (await promisify(execFile)('bash', ['-euo', 'pipefail', '-c', script], { cwd: dir, env })).stdout;
}

// The verifier's libraries come from this checkout. npm keeps those that a package asks for, and removes the others.
await shell(`"$ROOT/cmd/packaging/npm.sh" .
  for project in . verifier; do
    mkdir -p $project/node_modules
    cp -r "$ROOT"/aggregator/web/node_modules/{@noble,smol-toml} $project/node_modules
  done
  for name in verifier wallet; do npm install --silent --prefix ./$name ./allegro-p2p-$name-0.0.0.tgz; done`);
const installed = { verifier: 'verifier/node_modules/@allegro-p2p/verifier', wallet: 'wallet/node_modules/@allegro-p2p/wallet' };
// A site bundles the verifier with its libraries.
await build({
  configFile: false, root: dir, logLevel: 'warn',
  build: {
    outDir: 'bundled', target: 'es2023', lib: { entry: `${installed.verifier}/index.js`, formats: ['es'], fileName: () => 'index.js' },
    rolldownOptions: { output: { minify: true, comments: false, chunkFileNames: '[name].js' } },
  },
});

test('the programs of the tutorials work when pasted', async (t) => {
  await using demo = await Demo.start('--block-time', '2s', '--home', join(dir, 'demo'));
  const text = manual.replaceAll('http://127.0.0.1:8080', demo.url);
  for (const [, program, name] of text.matchAll(/^```(?:js|go)\n(\/\/ (\w+\.\w+)\n.*?)^```$/gms)) writeFileSync(join(dir, name!), program!);
  const [install, receive, pay, go, ...others] = [...text.matchAll(/TestPackages in docs\/examples types it -->\n```console\n(.*?)\n```/gs)].map(([, block]) => {
    const lines = block!.split('\n');
    return {
      commands: lines.filter((line) => line.startsWith('$ ')).map((line) => line.slice(2)).join('\n'),
      prints: new RegExp(`^${lines.at(-1)!.split('…').map((part) => RegExp.escape(part)).join('.+')}$`, 'm'),
    };
  });
  assert.ok(install && receive && pay && go && others.length === 0);
  await shell(install.commands);

  await t.test('Bob pays Carol once, though he is killed on the way', async () => {
    using carol = spawn('bash', ['-c', `exec ${receive.commands.replace(/&$/, '')}`], { cwd: dir, env, stdio: ['ignore', 'pipe', 'inherit'] });
    const ended = once(carol, 'exit');
    const told = createInterface({ input: carol.stdout })[Symbol.asyncIterator]();
    assert.match(String((await told.next()).value), receive.prints);
    assert.ok(read('pay.mjs').split('\n').length <= 20);
    for (const first of ['', 'await real(url, init);']) { // before the payment is sent, and before the answer is read
      writeFileSync(join(dir, 'crash.mjs'), `const real = fetch;
        globalThis.fetch = async (url, init) => { if (!url.includes('submit')) return real(url, init); ${first} process.kill(process.pid, 'SIGKILL'); };`);
      await assert.rejects(shell('exec node --import ./crash.mjs pay.mjs'), { signal: 'SIGKILL' });
    }
    const paid = await shell(pay.commands);
    assert.match(paid, pay.prints);
    assert.equal(await shell(pay.commands), paid);
    const bob = (await demo.accounts()).find((a) => a.name === 'bob')!.address;
    assert.equal((await told.next()).value, `invoice 7 is paid by ${bob.toLowerCase()}`);
    assert.deepEqual(await ended, [0, null]);
    assert.equal(await shell(`curl -s '${demo.url}/api/v1/payments?address=${bob}' | jq -r '.payments[] | select(.amount == "2500000") | "certified: " + .tx_id'`), paid);
    assert.equal(await shell('node verify.mjs'), 'valid: 2500000 units of pathUSD\n');
  });
  await demo[Symbol.asyncDispose]();

  await t.test('go get takes the module from a clone', async () => {
    // The same files make the same commit, so that Go's caches do not grow with each run.
    await shell(`git init -q --bare .clone
      export GIT_DIR=$PWD/.clone GIT_WORK_TREE=$ROOT GIT_{AUTHOR,COMMITTER}_{NAME=test,EMAIL=test@example.com,DATE=2026-01-01T00:00:00Z}
      git -C "$ROOT" add go.mod go.sum fastpay p2p tempo internal
      git commit -qm clone`);
    assert.match(await shell(`cp "$ROOT/go.sum" .\n${go.commands}`), go.prints); // with the sums Go asks no database about what it has
  });

  await t.test('the types hold in a strict project', async () => {
    writeFileSync(join(dir, 'typed.mts'), `import { verify } from '@allegro-p2p/verifier';
      import { Aggregator, Wallet } from '@allegro-p2p/wallet';
      import { fileJournal } from '@allegro-p2p/wallet/node';
      const wallet = new Wallet(await Aggregator.connect('', ''), '', fileJournal(''));
      const verdict = await verify((await wallet.pay({ key: '', to: '', amount: 1n })).qcFile, '');
      // @ts-expect-error only a valid verdict has an amount
      verdict.amount;
      // @ts-expect-error an amount is a bigint
      await wallet.pay({ key: '', to: '', amount: 2.5 });`);
    await shell('tsc --noEmit --strict --module nodenext --target es2022 typed.mts >&2');
  });

  await t.test('a program compiles and runs as either kind of module, without mppx', async () => {
    const w = new World(2);
    const program = `import { verify } from '@allegro-p2p/verifier';
      import { type Journal, safeToDeliver } from '@allegro-p2p/wallet';
      import { fileJournal } from '@allegro-p2p/wallet/node';
      const journal: Journal = fileJournal('none');
      const [qc, network] = ${JSON.stringify([fileOf(w.qc(w.tx('alice'))).qc, JSON.stringify(w.file)])};
      verify(qc, network).then(async (verdict) => {
        // @ts-expect-error only a valid verdict has an amount
        const amount: bigint = verdict.amount;
        const delivery = verdict.valid && await safeToDeliver(qc, network, { payee: verdict.payee, amount });
        console.log(String(amount), delivery && !delivery.safe && delivery.code, await journal.get('0'));
      });`;
    for (const [file, flags, output] of [
      ['common.ts', '--module commonjs', 'common.js'], ['node.cts', '--module node16', 'node.cjs'], ['node.mts', '--module node16', 'node.mjs'],
      ['bundler.mts', '--module esnext --moduleResolution bundler', 'bundler.mjs'],
    ] as const) {
      writeFileSync(join(dir, file), program);
      assert.equal(await shell(`tsc --strict --target es2022 ${flags} ${file} >&2; node ${output}`), '5 NOT_INCLUDED undefined\n', flags);
    }
    // TypeScript 5 resolves the imports of module commonjs in an older way, which later versions have removed.
    const project = await createProject({ compilerOptions: { strict: true, module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2022, types: [] } });
    await project.addSourceFileAtPath(join(dir, 'common.ts'));
    assert.equal(project.formatDiagnosticsWithColorAndContext(ts.getPreEmitDiagnostics(project.createProgram())), '');
  });
});

test("the manual's buyer pays its seller over HTTP 402, with mppx", async () => {
  const page = readFileSync(join(root, 'docs/http-402.md'), 'utf8');
  const flags = /^\$ allegro testnet init (.*)$/m.exec(page)![1]!.split(' ');
  await using net = await Testnet.up(...flags, '--block-time', '2s');
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address() as AddressInfo;
  await probe[Symbol.asyncDispose]();
  mkdirSync(join(dir, 'paid'));
  await shell('npm install --silent --prefix ./paid ./allegro-p2p-wallet-0.0.0.tgz');
  symlinkSync(join(root, 'aggregator/web/node_modules/mppx'), join(dir, 'paid/node_modules/mppx'));
  symlinkSync(dirname(net.networkFile), join(dir, 'paid/net'));
  const { url } = await net.aggregator();
  const text = page.replaceAll('3402', String(port)).replaceAll('http://127.0.0.1:8080', url);
  for (const [, program, name] of text.matchAll(/^```js\n(\/\/ (\w+\.\w+)\n.*?)^```$/gms)) writeFileSync(join(dir, 'paid', name!), program!);
  const startSeller = async () => {
    const seller = spawn('node', ['seller.mjs'], { cwd: join(dir, 'paid'), env: { ...env, MPP_SECRET_KEY: 's'.repeat(32) }, stdio: ['ignore', 'pipe', 'inherit'] });
    assert.equal((await createInterface({ input: seller.stdout })[Symbol.asyncIterator]().next()).value, 'the seller is listening');
    return seller;
  };
  using seller = await startSeller();
  await net.run('exec', 'alice', '--', 'pay', '--to', (await shell('cd paid; node buyer.mjs')).trim(), '--amount', '1', '--wait', 'finalized');
  writeFileSync(join(dir, 'paid/record.mjs'), `import { writeFileSync } from 'node:fs';
    const real = fetch;
    globalThis.fetch = (url, init) => { const sent = new Headers(init?.headers).get('Authorization'); if (sent) writeFileSync('credential', sent); return real(url, init); };`);
  // Each price has a fee of 0.003, and a surcharge of 0.006 until a block has given the seller a balance.
  const printed = (await shell('cd paid; node --import ./record.mjs buyer.mjs')).replace(/1(65|71|77)000/, '…');
  assert.equal(printed, /^\$ node buyer.mjs\n(.*?)^```/ms.exec(page)![1]);

  seller.kill('SIGKILL');
  await once(seller, 'exit');
  using _ = await startSeller();
  assert.equal((await fetch(`http://127.0.0.1:${port}/fortune`, { headers: { Authorization: read('paid/credential') } })).status, 403);

  writeFileSync(join(dir, 'paid/typed.mts'), `import { ChargeClient, chargeServer } from '@allegro-p2p/wallet/charge';
    import { Mppx } from 'mppx/server';
    const mppx = Mppx.create({ methods: [await chargeServer(null!, { recipient: '', journal: null! })] });
    mppx.charge({ amount: '0.05' });
    // @ts-expect-error a price is text
    mppx.charge({ amount: 5 });
    // @ts-expect-error a client requires a budget
    new ChargeClient(null!, { maxPrice: 1n });`);
  await shell('cd paid; tsc --noEmit --strict --skipLibCheck --module nodenext --target es2022 typed.mts >&2');
});

const scriptsIn = (folder: string) => readdirSync(join(dir, folder)).filter((file) => file.endsWith('.js')).map((file) => `${folder}/${file}`);

/** Compares the size of files, plain and with gzip, with a row of the manual. */
function weigh(row: string, files: string[]): void {
  const said = new RegExp(`^\\| ${row}.*?(\\d+) kB \\| (\\d+) kB`, 'm').exec(manual)!;
  const code = files.map((file) => Buffer.from(read(file)));
  [Buffer.concat(code), Buffer.concat(code.map((part) => gzipSync(part)))].forEach(({ length }, i) =>
    assert.ok(Math.abs(length / 1000 - Number(said[i + 1])) < 1.5, `${row}: ${length} bytes are not ${said[i + 1]} kB`));
}

test('the wallet brings no other package, and is as large as the manual says', async () => {
  assert.equal(await shell('cd wallet/node_modules; echo */*'), '@allegro-p2p/wallet\n');
  assert.doesNotMatch(read(`${installed.wallet}/package.json`), /scripts/);
  assert.match(read(`${installed.wallet}/THIRD-PARTY.md`), /@noble\/curves.*@noble\/hashes.*smol-toml/s);
  assert.doesNotMatch(read(`${installed.wallet}/THIRD-PARTY.md`), /preact|mppx/);
  weigh('`@allegro-p2p/wallet`', scriptsIn(installed.wallet));
});

test('the verifier brings its libraries alone, and is as large as the manual says', async () => {
  assert.equal(await shell('cd verifier/node_modules; echo @*/* [a-z]*'), '@allegro-p2p/verifier @noble/curves @noble/ed25519 @noble/hashes @noble/secp256k1 smol-toml\n');
  assert.doesNotMatch(read(`${installed.verifier}/package.json`), /scripts/);
  weigh('`@allegro-p2p/verifier`', scriptsIn(installed.verifier));
  const [toml, p256] = ['bundled/toml.js', 'bundled/p256.js'];
  weigh('– bundled', scriptsIn('bundled').filter((file) => file !== toml && file !== p256));
  weigh('– more for a network file in TOML', [toml]);
  weigh('– more for a payer with a P-256 key', [p256]);

  assert.match(await shell(`cd verifier; node -p "require.resolve('@allegro-p2p/verifier')"`), /node\/fast\.js\n$/);
  await shell('cd verifier/node_modules; rm -r @noble/curves smol-toml'); // the rest must work without them
  const { verify } = await import(join(dir, installed.verifier, 'index.js')) as Pick<typeof Package, 'verify'>;
  const w = new World(2);
  assert.ok((await verify(fileOf(w.qc(w.tx('alice'))), w.file)).valid);
});

test('a page of another site is paid in a vault, and pays once over a reload', async () => {
  const scripts = new Map<string | undefined, string>();
  for (const [name, folder] of Object.entries({ verifier: 'bundled', wallet: installed.wallet })) {
    for (const file of scriptsIn(folder)) scripts.set(`/${name}/${basename(file)}`, read(file));
  }
  await using site = createServer(({ url }, response) => {
    response.writeHead(200, { 'Content-Type': scripts.has(url) ? 'text/javascript' : 'text/html' }).end(scripts.get(url) ?? '<title>A wallet</title>');
  }).listen(0, '127.0.0.1');
  await once(site, 'listening');
  const origin = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
  await using net = await Testnet.up('--vault', '--clients', 'alice', '--block-time', '1s');
  const { name } = await net.aggregator();
  await net.run('stop', name);
  await net.run('exec', name, '--', 'config', 'set', 'aggregator.cors', origin);
  await net.run('up', '--timeout', '90s');
  const given = { origin, url: (await net.aggregator()).url, file: readFileSync(net.networkFile, 'utf8'), key: '11'.repeat(32), to: signerOf('22'.repeat(32)).address };
  const address = checksummed(signerOf(given.key).address);

  await using browser = await launch();
  const { page, faults } = await visit(browser, origin);
  const open = () => page.evaluateHandle(async ({ origin, url, file, key }) => {
    const { Aggregator, Wallet, browserJournal } = await import(`${origin}/wallet/index.js`) as typeof Package;
    const { verify } = await import(`${origin}/verifier/index.js`) as Pick<typeof Package, 'verify'>;
    const aggregator = await Aggregator.connect(url, file);
    const wallet = new Wallet(aggregator, key, browserJournal());
    return { aggregator, wallet, verify, payments: await aggregator.receive(wallet.address, { signal: AbortSignal.timeout(180_000) }) };
  }, given);
  const tab = await open();
  const [received] = await Promise.all([
    tab.evaluate(async ({ payments }) => ((await payments.next()).value as Package.Payment).amount),
    net.run('exec', 'alice', '--', 'pay', '--to', address, '--amount', '3'),
  ]);
  assert.equal(received, 3_000_000n);
  while (await tab.evaluate(({ aggregator, wallet }) => aggregator.spendable(wallet.address)) !== received) await setTimeout(100);

  const pay = (from: typeof tab) => from.evaluate(async ({ aggregator, wallet, verify }, { to, file }) => {
    const paid = await Promise.all([1n, 2n, 1n].map((n) => wallet.pay({ key: `coffee ${n}`, to, amount: n * 100_000n })));
    const history = await Array.fromAsync(aggregator.history(wallet.address), (p) => p.amount);
    return { ids: paid.map((p) => p.txId), valid: (await Promise.all(paid.map((p) => verify(p.qcFile, file)))).every((v) => v.valid), history };
  }, given);
  const first = await pay(tab);
  assert.deepEqual([first.valid, first.ids[2], first.history], [true, first.ids[0], [200_000n, 100_000n, 3_000_000n]]);
  await page.reload();
  const reloaded = await open();
  assert.deepEqual(await pay(reloaded), first);
  await page.clock.setFixedTime(Date.now() + 31 * 24 * 3600 * 1000);
  assert.deepEqual(await reloaded.evaluate(async ({ wallet }) => [await wallet.prune(), await wallet.prune()]), [2, 0]);
  assert.deepEqual(await pay(reloaded), first);
  assert.deepEqual(faults, []);
});
