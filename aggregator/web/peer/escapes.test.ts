import assert from 'node:assert/strict';
import { test } from 'node:test';
import { p256 } from '@noble/curves/nist.js';
import { concat, encode, encodeEnvelope, type Envelope, Raw, sha256, signingHashOf, toHex, type Tx } from '../verifier/index.ts';
import { addressOf } from '../verifier/transaction.ts';
import { Board } from './board.ts';
import { Drops } from './drops.ts';
import { Judge } from './judge.ts';
import { encodePayload } from './payload.ts';
import { key, message, World } from './world.ts';

const w = new World(2);

/** Returns the first payment of a passkey that writes its origin in the given way. */
function passkeyTx(origin: string, amount: bigint): Tx {
  const xy = p256.getPublicKey(key('phone'), false).slice(1);
  const envelope: Envelope = { ...w.tx('alice').envelope, sender: toHex(addressOf(xy)), amount };
  const challenge = Buffer.from(signingHashOf(envelope, w.committee)).toString('base64url');
  const client = Buffer.from(`{"type":"webauthn.get","challenge":"${challenge}","origin":"${origin}"}`);
  const authenticator = new Uint8Array(37).fill(1);
  const rs = p256.sign(concat(authenticator, sha256(client)), key('phone'));
  return w.network.parseTx(encode([new Raw(encodeEnvelope(envelope)), concat(Uint8Array.of(2), authenticator, client, rs, xy)]));
}

test('a tab neither forwards nor penalizes gossip with escape sequences in a signature', () => {
  const drops = new Drops();
  const judge = new Judge(w.network, new Board(w.network, drops, () => 0), drops, () => false, () => undefined);
  const [escaped, plain] = [passkeyTx('https:\\/\\/wallet.example', 1n), passkeyTx('https://wallet.example', 2n)];
  for (const [kind, value, verdict] of [
    ['tx', message(w.tx('bob'), escaped), 'ignore'],
    ['tx', encode([[new Raw(w.tx('carol').raw), [new Raw(w.qc(escaped).raw)]]]), 'ignore'],
    ['evidence', encode([0n, new Raw(escaped.raw), new Raw(plain.raw)]), 'ignore'],
    ['tx', message(plain), 'accept'],
  ] as const) {
    assert.equal(judge.judge(w.committee.id, kind, encodePayload(value, 0)), verdict);
  }
});
