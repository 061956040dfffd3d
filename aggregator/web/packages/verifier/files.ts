import type { NetworkJSON } from '../../verifier/netfile.ts';
import { shaped } from '../../verifier/shape.ts';

/** What is in a file: its text, its bytes, or the value that JSON.parse has made of it. */
export type Content = string | Uint8Array | ArrayBuffer | object;

/** Returns a file's text. Windows PowerShell saves what a command prints as UTF-16, with a byte-order mark. */
export function textOf(content: Content): string {
  if (typeof content === 'string') return content.replace(/^\uFEFF/, '');
  if (content instanceof ArrayBuffer) return textOf(new Uint8Array(content));
  if (!ArrayBuffer.isView(content)) return JSON.stringify(content, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value)) ?? '';
  const bytes = new Uint8Array(content.buffer, content.byteOffset, content.byteLength);
  return new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8').decode(bytes);
}

/** Reads network.toml, or JSON with the same keys. @internal */
export async function readNetworkFile(content: Content): Promise<NetworkJSON> {
  const text = textOf(content);
  const toml = text.trimStart().startsWith('{') ? null : await import('./toml.ts');
  let value: Record<string, unknown>;
  try {
    value = JSON.parse(toml ? textOf(toml.parseTOML(text)) : text) as typeof value;
  } catch (cause) {
    throw new Error(`The network file is neither TOML nor JSON. Pass its content, not its name. ${String(cause)}`, { cause });
  }
  if (!Array.isArray(value['committee'])) throw new Error('The network file lists no [[committee]].');
  if (String(value['version']) !== '1') throw new Error(`The network file has version ${String(value['version'])}: this package reads version 1.`);
  return shaped(value);
}
