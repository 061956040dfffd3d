import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { concat } from './bytes.ts';
import { hasEscapes, webAuthnDigest } from './webauthn.ts';

interface Vector {
  name: string;
  valid: boolean;
  text: string;
}

const { vectors } = JSON.parse(readFileSync(new URL('../../../internal/passkeytest/testdata/clientdata.json', import.meta.url), 'utf8')) as { vectors: Vector[] };

const hash = new Uint8Array(32).fill(7);
const challenge = Buffer.from(hash).toString('base64url');
const escaped = challenge.replace(/./g, (c) => `\\u00${c.charCodeAt(0).toString(16)}`);
const backslashes = (n: number): Uint8Array => new Uint8Array(n).fill(0x5c);

for (const { name, valid, text } of vectors) {
  test(`client data with ${name} is ${valid ? 'accepted' : 'refused'}, as in Go`, () => {
    const data = concat(backslashes(32), Uint8Array.of(1), backslashes(4), Buffer.from(text.replace('ESCAPED_CHALLENGE', escaped).replace('CHALLENGE', challenge)));
    if (valid) assert.equal(webAuthnDigest(data, hash).length, 32);
    else assert.throws(() => webAuthnDigest(data, hash));
    assert.equal(hasEscapes(concat(Uint8Array.of(2), data, backslashes(128))), /\\|ESCAPED/.test(text));
  });
}

test('only a passkey has escape sequences', () => {
  assert.equal(hasEscapes(concat(Uint8Array.of(2), backslashes(64))), false);
  assert.equal(hasEscapes(concat(Uint8Array.of(1), backslashes(129))), false);
});
