import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeFunctionData, erc20Abi, hashTypedData, type TypedDataDefinition } from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import { sign as signWithViem } from '../../examples/wallet.ts';
import { asset, key, World } from '../../peer/world.ts';
import { encodeEnvelope, type Hex, signingHashOf, toHex } from '../../verifier/index.ts';
import { check, feesOf, type Order, sign, walletRequest } from './signing.ts';

const vault: Hex = `0x${'ab'.repeat(20)}`;
const fees = { base: 3_000n, surcharge: 60_000n };

function planned(w: World, fee: bigint): { plan: Parameters<typeof check>[0]; order: Order } {
  const { id, envelope } = w.tx('me', { fee });
  return {
    plan: { tx_id: id, envelope: toHex(encodeEnvelope(envelope)), signing_hash: toHex(signingHashOf(envelope, w.committee)) },
    order: { from: envelope.sender, to: envelope.recipient, asset, amount: envelope.amount, note: '' },
  };
}

for (const place of [null, vault]) {
  test(`only a fee of the network's terms, up to the maximum, is signed, with vault ${place}`, () => {
    const w = new World(2, place, fees);
    const signed = (fee: bigint, maxFee?: bigint): bigint | undefined => {
      const { plan, order } = planned(w, fee);
      return check(plan, { ...order, maxFee }, w.file).envelope.fee;
    };
    assert.deepEqual([signed(3_000n), signed(3_000n, 3_000n), signed(63_000n, 63_000n)], [3_000n, 3_000n, 63_000n]);
    for (const fee of [0n, 2_999n, 3_001n, 63_001n]) assert.throws(() => signed(fee, 1n << 64n), /the network requires 3000 units.*nothing was signed/);
    assert.throws(() => signed(63_000n), { name: 'FeeTooHigh', fee: 63_000n, maxFee: 50_000n });
    assert.throws(() => signed(3_000n, 0n), { name: 'FeeTooHigh', fee: 3_000n, maxFee: 0n });
  });

  test(`the terms of a later committee come from its succession, with vault ${place}`, () => {
    const later = new World(2, place, { base: 0n, surcharge: 0n }).succeed(500n, fees);
    assert.deepEqual(feesOf({ ...later.file, successions: later.network.successions }, later.committee.id), fees);
  });
}

test('a version 2 vault without fees takes any fee, but no wallet signs one', () => {
  const w = new World(2, vault, { base: 0n, surcharge: 0n });
  const { plan, order } = planned(w, 1n);
  assert.throws(() => check(plan, order, w.file), /the network requires 0 units/);
});

test('a browser wallet is shown the fee as typed data of version 2', () => {
  const w = new World(2, vault, fees);
  const { plan, order } = planned(w, 3_000n);
  const typed = JSON.parse(String(walletRequest(check(plan, order, w.file)).params[1])) as TypedDataDefinition;
  assert.deepEqual([typed.domain?.version, typed.message.fee, hashTypedData(typed)], ['2', '3000', plan.tx_id]);
});

test('in ordinary accounts a browser wallet and viem get the fee as a second call', async () => {
  const w = new World(2, null, fees);
  const { plan, order } = planned(w, 3_000n);
  const checked = check(plan, order, w.file);
  const { calls } = walletRequest(checked).params[0] as { calls: { to: Hex; data: Hex }[] };
  const { functionName, args } = decodeFunctionData({ abi: erc20Abi, data: calls[1]?.data ?? assert.fail('no second call') });
  const home = w.committee.members[w.lane('me').home(w.committee)] ?? assert.fail('no home validator');
  const { sponsor } = w.file.committee[0]?.member.find((m) => m.key === home.key) ?? assert.fail('no such member');
  assert.deepEqual([calls.map((c) => c.to), functionName, String(args[0]).toLowerCase(), args[1]], [[asset, asset], 'transfer', sponsor, 3_000n]);
  assert.equal(await signWithViem(plan, order, w.file, privateKeyToAccount(toHex(key('me')))), sign(checked, key('me')));
});
