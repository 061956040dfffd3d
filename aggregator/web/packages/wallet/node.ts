// What needs Node is apart from the rest, so that no bundler for browsers meets it.
import { randomUUID } from 'node:crypto';
import { link, mkdir, open, opendir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { Journal, PrunableJournal } from './journal.ts';

/** A journal in a folder, which is made if it is missing. Several processes can share it. */
export function fileJournal(folder: string): Journal {
  const dir = resolve(folder);
  async function read(name: string): Promise<string> {
    const text = await readFile(join(dir, name), 'utf8');
    await sync(dir); // whoever linked the file may have died before it got to this
    return text;
  }
  /** Writes a text to a temporary file, which publish gives its name. */
  async function write(text: string, publish: (draft: string) => Promise<void>): Promise<void> {
    const first = await mkdir(dir, { recursive: true, mode: 0o700 });
    for (let made = dir; first !== undefined && made.startsWith(first); made = dirname(made)) await sync(dirname(made));
    const draft = join(dir, `${randomUUID()}.tmp`);
    try {
      await writeFile(draft, text, { mode: 0o600, flush: true });
      await publish(draft);
    } finally {
      await rm(draft, { force: true });
    }
  }
  const journal: PrunableJournal = {
    get: (name) => read(name).catch(tolerate('ENOENT')),
    async add(name, text) {
      await write(text, (draft) => link(draft, join(dir, name)).catch(tolerate('EEXIST'))); // unlike a rename, a link replaces nothing
      return read(name);
    },
    async *names() {
      for await (const { name } of (await opendir(dir).catch(tolerate('ENOENT'))) ?? []) {
        if (/^[0-9a-f]{64}$/.test(name)) yield name;
      }
    },
    replace: (name, text) => write(text, (draft) => rename(draft, join(dir, name))),
    delete: (name) => rm(join(dir, name), { force: true }),
  };
  return journal;
}

async function sync(dir: string): Promise<void> {
  if (process.platform === 'win32') return; // Node cannot sync a folder there
  const handle = await open(dir);
  await handle.sync().finally(() => handle.close());
}

function tolerate(code: string): (problem: NodeJS.ErrnoException) => undefined {
  return (problem) => {
    if (problem.code !== code) throw problem;
  };
}
