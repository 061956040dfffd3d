// Verify: drop a QC file. No network is asked.
import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { Card, Hash, Title } from '../shell/parts.tsx';
import { textOf } from '../shell/text.ts';
import { committee, link, network } from '../state/store.ts';
import { Certificate } from './certificate.tsx';
import { verifyQC, type Verification } from './verify.ts';

export function Verify() {
  const result = useSignal<{ name: string; verification: Verification } | null>(null);
  const over = useSignal(false);
  const input = useRef<HTMLInputElement>(null);
  const take = async (file: File | undefined) => {
    if (!file) return;
    const content = await file.arrayBuffer();
    const bytes = new Uint8Array(content);
    const text = bytes[0] === 0xf8 || bytes[0] === 0xf9 || bytes[0] === 0xfa ? bytes : textOf(content);
    result.value = { name: file.name, verification: await verifyQC(text) };
  };
  const drop = (event: DragEvent) => {
    event.preventDefault();
    over.value = false;
    void take(event.dataTransfer?.files[0]);
  };
  const pick = async () => {
    await take(input.current?.files?.[0]);
    if (input.current) input.current.value = ''; // the same file may have changed and be chosen again
  };
  return (
    <>
      <Title>Verify a certificate</Title>
      <p class="lead">It does not matter who gave you a certificate. This tab checks the payer’s signature and every vote, and the file never leaves your browser.</p>
      <Card label="File">
        <label
          class={over.value ? 'drop over' : 'drop'} onDrop={drop}
          onDragOver={(event) => { event.preventDefault(); over.value = true; }} onDragLeave={() => { over.value = false; }}
        >
          <strong>Drop a certificate file here, or choose one</strong>
          <span>Download one from a payment’s page, or get it with <code>allegro qc get</code>. JSON and binary both work.</span>
          <input ref={input} type="file" onChange={() => void pick()} />
        </label>
        <div aria-live="polite">
          {result.value && <><h2 class="file-name">{result.value.name}</h2><Certificate result={result.value.verification} /></>}
        </div>
      </Card>
      <Card title="What it is checked against">
        {network.value && committee.value ? (
          <>
            <p>The committees in the network file that {link.value === 'none' ? 'you opened' : 'this page got from its aggregator'}. The current one is epoch {committee.value.epoch}, <Hash value={committee.value.id} label="committee id" />, and needs a voting weight of {committee.value.threshold} of {committee.value.total}. Compare it with <code>allegro committee show</code>.</p>
            <p>{link.value === 'none' ? 'These checks are only as trustworthy as the source of this page.' : 'The page came from the aggregator too.'} For an independent check, run <code>allegro qc verify qc.json --network network.toml</code>.</p>
          </>
        ) : <p class="empty">The network file has not been loaded yet.</p>}
      </Card>
    </>
  );
}
