import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textOf } from './text.ts';

test('a text file may have a byte-order mark and may be UTF-16', () => {
  const text = '{"name": "Zoë"}\r\n';
  const utf16 = (): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');
  for (const bytes of [Buffer.from(text), Buffer.from(`\uFEFF${text}`), utf16(), utf16().swap16()]) assert.equal(textOf(Uint8Array.from(bytes).buffer), text);
});
