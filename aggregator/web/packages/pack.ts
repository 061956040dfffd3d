// Builds the npm packages; cmd/packaging/npm.sh runs it.
//
//   node packages/pack.ts FOLDER VERSION
//
// The verifier holds the protocol's rules alone, and npm brings its libraries. The wallet handles keys, so it has all
// its code inside. It must not name the verifier as a dependency: npm would ask a registry, where anybody can take that name.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { build } from 'vite';

// Node loads inNode in place of index. A program installs the peers only if it imports the entry that needs them.
const PACKAGES = [
  {
    name: 'verifier', entries: ['index'], inNode: 'fast', peers: [], libraries: ['@noble/curves', '@noble/ed25519', '@noble/hashes', '@noble/secp256k1', 'smol-toml'],
    description: 'Verifies the quorum certificate of an Allegro payment, in Node and in browsers.',
  },
  {
    name: 'wallet', entries: ['index', 'node', 'charge'], peers: ['mppx'], libraries: [],
    description: 'Sends and receives payments on an Allegro network, in Node and in browsers.',
  },
];

const web = dirname(import.meta.dirname);
const read = (...path: string[]) => readFileSync(join(...path), 'utf8');
// Versions are exact: libraries differ in the odd signatures that they take, and these ones are tested against Go.
const { dependencies: tested, devDependencies: testedPeers } = JSON.parse(read(web, 'package.json')) as Record<'dependencies' | 'devDependencies', Record<string, string>>;

/** Compiles the entries, with a file for each part that is loaded on demand. The named libraries and peers stay outside. */
async function compile(entry: string[], libraries: string[], peers: string[], outDir: string): Promise<void> {
  const whole = libraries.length === 0;
  await build({
    configFile: false, root: web, publicDir: false, logLevel: 'warn',
    build: {
      outDir, emptyOutDir: false, target: 'es2023', sourcemap: whole, license: whole && { fileName: 'THIRD-PARTY.md' },
      lib: { entry, formats: ['es'], fileName: (_, name) => `${name}.js` },
      rolldownOptions: {
        external: [/^node:/, ...[...libraries, ...peers].map((name) => new RegExp(`^${name}(/|$)`))],
        treeshake: { moduleSideEffects: 'no-external' }, // or Node would load libraries of which nothing is used
        output: { minify: true, comments: false, chunkFileNames: '[name].js', sourcemapPathTransform: (source, map) => relative(web, resolve(dirname(map), source)) },
      },
    },
  });
}

/** Copies the declarations of a module, and of all that they import. */
function copyTypes(module: string, from: string, to: string): void {
  const target = join(to, `${module}.d.ts`);
  if (existsSync(target)) return;
  const text = read(from, `${module}.d.ts`);
  const imports = /(?<=['"])(\.[^'"]+)\.ts(?=['"])/g;
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, text.replace(imports, '$1.js'));
  for (const [, path] of text.matchAll(imports)) copyTypes(join(dirname(module), path!), from, to);
}

const [out, version] = process.argv.slice(2);
if (!out || !version) throw new Error('usage: pack.ts FOLDER VERSION');
process.umask(0o022); // the modes of files are in the archive
const work = mkdtempSync(join(tmpdir(), 'allegro-npm-'));
try {
  const types = join(work, 'types');
  execFileSync(join(web, 'node_modules/.bin/tsc'), ['-p', join(web, 'packages/tsconfig.build.json'), '--outDir', types], { stdio: 'inherit' });
  for (const { name, entries, inNode, libraries, peers, description } of PACKAGES) {
    const dir = join(work, name);
    await compile(entries.map((entry) => `packages/${name}/${entry}.ts`), libraries, peers, dir);
    // A chunk that both shared would bring the larger libraries into browsers.
    if (inNode) await compile([`packages/${name}/${inNode}.ts`], libraries, peers, join(dir, 'node'));
    for (const entry of entries) copyTypes(`packages/${name}/${entry}`, types, join(dir, 'types'));
    // Node's require loads the ES modules, so both kinds of program share one copy of the code. TypeScript lets a
    // CommonJS program import only declarations that are CommonJS too.
    cpSync(join(dir, 'types'), join(dir, 'types-cjs'), { recursive: true });
    writeFileSync(join(dir, 'types-cjs/package.json'), '{ "type": "commonjs" }\n');
    const typesOf = (entry: string, folder = 'types-cjs') => `./${folder}/packages/${name}/${entry}.d.ts`;
    const exports = Object.fromEntries(entries.map((entry) => [entry === 'index' ? '.' : `./${entry}`, {
      types: { require: typesOf(entry), default: typesOf(entry, 'types') }, ...(entry === 'index' && inNode && { node: `./node/${inNode}.js` }), default: `./${entry}.js`,
    }]));
    const manifest = {
      name: `@allegro-p2p/${name}`, version, description, license: 'MIT', type: 'module', sideEffects: false, engines: { node: '>=20.19' }, exports,
      // With module commonjs, TypeScript 5 does not read exports.
      main: './index.js', types: typesOf('index'), typesVersions: { '*': Object.fromEntries(entries.slice(1).map((entry) => [entry, [typesOf(entry)]])) },
      dependencies: Object.fromEntries(libraries.map((library) => [library, tested[library]])),
      peerDependencies: Object.fromEntries(peers.map((peer) => [peer, `>=${testedPeers[peer]}`])),
      peerDependenciesMeta: Object.fromEntries(peers.map((peer) => [peer, { optional: true }])),
    };
    writeFileSync(join(dir, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    writeFileSync(join(dir, 'LICENSE'), read(web, '../../LICENSE'));
    writeFileSync(join(dir, 'README.md'), `# ${manifest.name}\n\n${description}\n\nIt is not published to a registry: install it from its file. The tutorial is docs/tutorial-typescript.md in Allegro's repository.\n`);
    const file = execFileSync('npm', ['pack', '--offline', '--loglevel=error', '--pack-destination', resolve(out)], { cwd: dir, encoding: 'utf8' });
    console.log(resolve(out, file.trim()));
  }
} finally {
  rmSync(work, { recursive: true });
}
