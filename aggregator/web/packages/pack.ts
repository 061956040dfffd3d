// Builds the npm packages; cmd/packaging/npm.sh runs it.
//
//   node packages/pack.ts FOLDER VERSION
//
// The verifier holds the protocol's rules alone, and npm brings its libraries. The wallet handles keys, so it has all
// its code inside. It must not name the verifier as a dependency: npm would ask a registry, where anybody can take that name.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { build } from 'vite';

const PACKAGES = [
  {
    name: 'verifier', entries: ['index'], libraries: ['@noble/curves', '@noble/ed25519', '@noble/hashes', '@noble/secp256k1', 'smol-toml'],
    description: 'Verifies the quorum certificate of an Allegro payment, in Node and in browsers.',
  },
  { name: 'wallet', entries: ['index', 'node'], libraries: [], description: 'Sends and receives payments on an Allegro network, in Node and in browsers.' },
];

const web = dirname(import.meta.dirname);
const read = (...path: string[]) => readFileSync(join(...path), 'utf8');
// Versions are exact: libraries differ in the odd signatures that they take, and these ones are tested against Go.
const tested = (JSON.parse(read(web, 'package.json')) as { dependencies: Record<string, string> }).dependencies;

/** Compiles the entries, with a file for each part that is loaded on demand. The named libraries stay outside. */
async function compile(entry: string[], libraries: string[], outDir: string): Promise<void> {
  const whole = libraries.length === 0;
  await build({
    configFile: false, root: web, publicDir: false, logLevel: 'warn',
    build: {
      outDir, emptyOutDir: false, target: 'es2023', sourcemap: whole, license: whole && { fileName: 'THIRD-PARTY.md' },
      lib: { entry, formats: ['es'], fileName: (_, name) => `${name}.js` },
      rolldownOptions: {
        external: [/^node:/, ...libraries.map((name) => new RegExp(`^${name}(/|$)`))],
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
  for (const { name, entries, libraries, description } of PACKAGES) {
    const dir = join(work, name);
    await compile(entries.map((entry) => `packages/${name}/${entry}.ts`), libraries, dir);
    for (const entry of entries) copyTypes(`packages/${name}/${entry}`, types, join(dir, 'types'));
    const exports = Object.fromEntries(entries.map((entry) => [
      entry === 'index' ? '.' : `./${entry}`, { types: `./types/packages/${name}/${entry}.d.ts`, default: `./${entry}.js` },
    ]));
    const dependencies = Object.fromEntries(libraries.map((library) => [library, tested[library]]));
    const manifest = { name: `@allegro-p2p/${name}`, version, description, license: 'MIT', type: 'module', sideEffects: false, engines: { node: '>=20.19' }, exports, dependencies };
    writeFileSync(join(dir, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    writeFileSync(join(dir, 'LICENSE'), read(web, '../../LICENSE'));
    writeFileSync(join(dir, 'README.md'), `# ${manifest.name}\n\n${description}\n\nIt is not published to a registry: install it from its file. The tutorial is docs/tutorial-typescript.md in Allegro's repository.\n`);
    const file = execFileSync('npm', ['pack', '--offline', '--loglevel=error', '--pack-destination', resolve(out)], { cwd: dir, encoding: 'utf8' });
    console.log(resolve(out, file.trim()));
  }
} finally {
  rmSync(work, { recursive: true });
}
