import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { readNetworkFile } from '../packages/verifier/files.ts';
import { fromHex } from './bytes.ts';
import { Network } from './network.ts';

// TestRecoveryCountsOnlyInAFileThatListsIt checks that Go writes this file, with the digest in its first line.
const text = readFileSync(new URL('../../../p2p/netfile/testdata/recovered.toml', import.meta.url), 'utf8');

test('a recovery counts only in a file that lists it', async () => {
  const file = await readNetworkFile(text);
  const recovered = new Network(file);
  assert.equal(recovered.committees.length, file.committee.length + 1);
  assert.equal(text.split('\n')[0], `# ${recovered.digest}`);

  assert.throws(() => new Network({ ...file, recoveries: [] }), /weight 0/);
  const old = new Network({ ...file, recoveries: [], successions: [] });
  assert.throws(() => old.succeed(fromHex(recovered.successions[0] ?? '')), /weight 0/);
});
