// Measures the processor time of verify for QCs with three of four votes, each of another payer.
//
//   node packages/bench.ts [MODULE...]
//
// A MODULE is the path of a verifier's entry point. The default is the one that Node loads, from this checkout.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { stringify } from 'smol-toml';
import { World } from '../peer/world.ts';
import { fileOf } from '../verifier/index.ts';
import type * as Verifier from './verifier/index.ts';

const WARM_UP = 150;
const MEASURED = 100;

const modules = process.argv.length > 2 ? process.argv.slice(2) : [join(import.meta.dirname, 'verifier/fast.ts')];
for (const vault of [null, `0x${'ab'.repeat(20)}`] as const) {
  const world = new World(4, vault);
  const networkFile = stringify(world.file);
  const qcs = Array.from({ length: WARM_UP + MEASURED }, (_, i) => JSON.stringify(fileOf(world.qc(world.tx(`payer ${i}`)))));
  for (const module of modules) {
    const { verify } = (await import(pathToFileURL(module).href)) as typeof Verifier;
    for (const qc of qcs.slice(0, WARM_UP)) await verify(qc, networkFile);
    const start = process.cpuUsage();
    for (const qc of qcs.slice(WARM_UP)) assert.ok((await verify(qc, networkFile)).valid);
    const { user, system } = process.cpuUsage(start);
    console.log(`${((user + system) / 1000 / MEASURED).toFixed(1)} ms  ${vault ? 'vault' : 'ordinary'}  ${module}`);
  }
}
