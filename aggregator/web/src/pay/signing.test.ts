import assert from 'node:assert/strict';
import { test } from 'node:test';
import { p256 } from '@noble/curves/nist.js';
import { hashTypedData, type TypedDataDefinition } from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import { asset, key, World } from '../../peer/world.ts';
import { concat, encodeEnvelope, type Envelope, fromHex, sha256, toHex, txIdOf } from '../../verifier/index.ts';
import { addressOf } from '../../verifier/transaction.ts';
import { acceptSigned, check, sign, walletRequest } from './signing.ts';

const w = new World(2, `0x${'ab'.repeat(20)}`);
const to = w.lane('shop').sender;
const order = { from: w.lane('me').sender, to, asset, amount: 5n, note: '' };

/** planOf is what an aggregator plans, of which the payer signs the tx id. */
function planOf(change: Partial<Envelope> = {}) {
  const tx = w.tx('me', { recipient: to, ...change });
  return { tx, plan: { tx_id: tx.id, envelope: toHex(encodeEnvelope(tx.envelope)), signing_hash: tx.id } };
}

test('in a vault the payment itself is handed over, signed with a key or by any wallet as typed data', async () => {
  const { tx, plan } = planOf();
  const checked = check(plan, order, w.file);
  assert.equal(sign(checked, key('me')), toHex(tx.raw));
  const { method, params } = walletRequest(checked);
  const typed = JSON.parse(String(params[1])) as TypedDataDefinition;
  assert.deepEqual([method, params[0], hashTypedData(typed)], ['eth_signTypedData_v4', order.from, tx.id]);
  const wallet = privateKeyToAccount(toHex(key('me')));
  assert.equal(acceptSigned(checked, await wallet.signTypedData(typed)), toHex(tx.raw));
  const stranger = privateKeyToAccount(toHex(key('another')));
  await assert.rejects(async () => acceptSigned(checked, await stranger.signTypedData(typed)), /the sender is/);
});

test('in a vault a passkey signs the tx id', () => {
  const secret = key('passkey');
  const xy = p256.getPublicKey(secret, false).slice(1);
  const from = toHex(addressOf(xy));
  const { tx } = planOf();
  const envelope: Envelope = { ...tx.envelope, sender: from };
  const id = txIdOf(envelope, w.committee);
  const checked = check({ tx_id: id, envelope: toHex(encodeEnvelope(envelope)), signing_hash: id }, { ...order, from }, w.file);
  const client = new TextEncoder().encode(JSON.stringify({ type: 'webauthn.get', challenge: Buffer.from(fromHex(id)).toString('base64url') }));
  const authenticator = new Uint8Array(37);
  authenticator[32] = 1; // the user was present
  const signature = p256.sign(sha256(concat(authenticator, sha256(client))), secret, { prehash: false, lowS: true });
  const handed = acceptSigned(checked, toHex(concat(Uint8Array.of(2), authenticator, client, signature, xy)));
  assert.equal(w.network.parseTx(fromHex(handed)).id, id);
  const marked = concat(Uint8Array.of(2), authenticator, client, signature, xy, new Uint8Array(32).fill(0x77));
  assert.equal(acceptSigned(checked, toHex(marked)), handed);
});

test('in a vault a plan that takes the money out, or names a fee, is not signed', () => {
  assert.throws(() => check(planOf({ payout: true }).plan, order, w.file), /payout is true, but the order has false/);
  const { tx, plan } = planOf();
  const envelope = toHex(encodeEnvelope({ ...tx.envelope, maxFee: 1n }));
  assert.throws(() => check({ ...plan, envelope }, order, w.file), /a fee of 1, which the network file does not list/);
});
