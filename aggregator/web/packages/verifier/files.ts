import { fromHex, isHex } from '../../verifier/bytes.ts';
import type { NetworkJSON } from '../../verifier/netfile.ts';
import { shaped } from '../../verifier/shape.ts';

/** What is in a file: its text, its bytes, or the value that JSON.parse has made of it. */
export type Content = string | Uint8Array | ArrayBuffer | object;

/** Returns a file's text. Windows PowerShell saves what a command prints as UTF-16, with a byte-order mark. */
export function textOf(content: Content): string {
  if (typeof content === 'string') return content.replace(/^\uFEFF/, '');
  const bytes = bytesOf(content);
  if (!bytes) return JSON.stringify(content, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value)) ?? '';
  return new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8').decode(bytes);
}

function bytesOf(content: Content): Uint8Array | null {
  if (content instanceof ArrayBuffer) return new Uint8Array(content);
  return ArrayBuffer.isView(content) ? new Uint8Array(content.buffer, content.byteOffset, content.byteLength) : null;
}

/** Returns a copy of a bare QC, which is given as bytes or as 0x-hex, or else the text of a QC file. @internal */
export function readQC(content: Content): Uint8Array | string {
  const bytes = bytesOf(content);
  // A QC is an RLP list whose length takes one to three bytes. No text starts like that.
  if (bytes && [0xf8, 0xf9, 0xfa].includes(bytes[0] ?? 0)) return bytes.slice();
  const text = textOf(content);
  const hex = text.trim().toLowerCase();
  return isHex(hex) ? fromHex(hex) : text;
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
