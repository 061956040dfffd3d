// The key of this tab's account as a file: 64 hex digits, as the command line reads them.
import { useRef } from 'preact/hooks';
import { saveAs } from '../shell/save.ts';
import { textOf } from '../shell/text.ts';
import { adoptKey, atRisk, tabKey } from './accounts.ts';

/** A longer file is no key, whatever follows. */
const MAX_BYTES = 256;

export function Backup({ address, secret }: { address: string; secret: string }) {
  const save = () => {
    saveAs(`allegro-${address.slice(0, 10)}.hex`, `${secret.slice(2)}\n`, 'application/octet-stream');
    atRisk.value = false;
  };
  return <button type="button" class="quiet" onClick={save}>Back up this account</button>;
}

export function Restore({ attempt }: { attempt: (work: () => Promise<void>) => void }) {
  const input = useRef<HTMLInputElement>(null);
  const restore = async (field: HTMLInputElement) => {
    const text = await field.files?.[0]?.slice(0, MAX_BYTES).arrayBuffer().then(textOf);
    field.value = ''; // so that the same file can be chosen again
    if (text === undefined) return;
    const digits = /^(?:0x)?([0-9a-f]{64})$/.exec(text.trim().toLowerCase())?.[1];
    if (!digits) throw new Error('That file is not a backup. A backup holds 64 hex digits and nothing else.');
    const key = `0x${digits}`;
    if ([null, key].includes(tabKey.value) || confirm('This replaces the account in this browser. Its money is lost unless you have backed it up. Replace it?')) await adoptKey(key);
  };
  return (
    <>
      <button type="button" class="quiet" onClick={() => input.current?.click()}>Restore a backup</button>
      <input ref={input} type="file" hidden onChange={({ currentTarget }) => attempt(() => restore(currentTarget))} />
    </>
  );
}
