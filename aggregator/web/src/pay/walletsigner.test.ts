// What real wallets do when the page asks them to sign. viem makes every signature and transaction here.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { p256 } from '@noble/curves/nist.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import {
  concat, fromRlp, hexToBigInt, type Hex, type LocalAccount, numberToHex, parseSignature, serializeCompactSignature, signatureToCompactSignature, slice, toRlp,
} from 'viem';
import { generatePrivateKey } from 'viem/accounts';
import { Account } from 'viem/tempo';
import { ViemWallet } from '../../e2e/wallet.ts';
import { asset, key, World } from '../../peer/world.ts';
import { encodeEnvelope, signingHashOf, toHex, txIdOf } from '../../verifier/index.ts';
import { acceptAnswer } from './answer.ts';
import { selectChain } from './chain.ts';
import { check, type Checked, sign, walletRequest } from './signing.ts';
import { type Provider, signPayment, UnableWallet, type Wallet } from './wallet.ts';
import { prepareWallet } from './walletsigner.ts';

const CHAIN = 1337;
const secret = toHex(key('me'));
const me = Account.fromSecp256k1(secret);
const walletOf = (provider: Provider): Wallet => ({ id: '1', name: 'Foxy', provider });

/** Returns a wallet that is on Ethereum and knows the network's chain. */
function viem(account: LocalAccount = me): ViemWallet {
  const wallet = new ViemWallet(account);
  wallet.chains.add(CHAIN);
  return wallet;
}

/** Returns a provider that answers some methods itself, and passes the others to a wallet. */
function overriding(wallet: ViemWallet, methods: Record<string, (params: unknown) => unknown>): Provider {
  return { request: async (r) => { const own = methods[r.method]; return own ? own(r.params) : wallet.request(r); } };
}

const failing = (error: unknown) => (): Promise<never> => Promise.reject(error);

function planned(w: World, from: Hex, fee: bigint): Checked {
  const envelope = { ...w.tx('me', fee > 0n ? { fee } : {}).envelope, sender: from.toLowerCase() as Hex };
  const plan = { tx_id: txIdOf(envelope, w.committee), envelope: toHex(encodeEnvelope(envelope)), signing_hash: toHex(signingHashOf(envelope, w.committee)) };
  return check(plan, { from, to: envelope.recipient, asset, amount: envelope.amount, note: '' }, w.file);
}

/** Does what the page does. edit changes the wallet's answer. */
async function pay(provider: Provider, checked: Checked, edit: (answer: Hex) => string = (answer) => answer): Promise<string> {
  const signer = await prepareWallet(walletOf(provider), checked.envelope.sender, BigInt(CHAIN));
  return signer(walletRequest(checked), (answer) => acceptAnswer(checked, edit(answer as Hex)));
}

/** Returns a signature with the s at an offset replaced by its negation, which is just as valid. */
function negateS(signature: Hex, at: number, order: bigint): Hex {
  const rest = `0x${signature.slice(2 + 2 * (at + 32))}` as const;
  return concat([slice(signature, 0, at), numberToHex(order - hexToBigInt(slice(signature, at, at + 32)), { size: 32 }), rest]);
}

const withV = (signature: Hex, v: (parity: number) => number): Hex => concat([slice(signature, 0, 64), numberToHex(v(parseSignature(signature).yParity ?? 0), { size: 1 })]);
const highS = (signature: Hex): Hex => negateS(signature, 32, secp256k1.Point.CURVE().n);
const marked = (signature: Hex): Hex => concat([signature, `0x${'77'.repeat(32)}`]);

const ENCODINGS: Record<string, (signature: Hex) => Hex> = {
  'v of 27 or 28': (s) => s,
  'v of 0 or 1': (s) => withV(s, (parity) => parity),
  'the low byte of the v of EIP-155': (s) => withV(s, (parity) => (2 * CHAIN + 35 + parity) % 256),
  'EIP-2098': (s) => serializeCompactSignature(signatureToCompactSignature(parseSignature(s))),
  'high s': (s) => highS(withV(s, (parity) => 28 - parity)),
  'high s and v of 0 or 1': (s) => highS(withV(s, (parity) => 1 - parity)),
  'Tempo’s mark': marked,
};

const unable = (reason: RegExp) => (error: unknown): boolean => error instanceof UnableWallet && reason.test(error.reason);

for (const vault of [null, `0x${'ab'.repeat(20)}` as const]) {
  /** Applies an edit to the signature in a wallet's answer. */
  const onSignature = (edit: (signature: Hex) => Hex) => (answer: Hex): Hex => {
    if (vault) return edit(answer);
    const fields = fromRlp(slice(answer, 1)) as Hex[];
    return concat([slice(answer, 0, 1), toRlp([...fields.slice(0, -1), edit(fields.at(-1) ?? '0x')])]);
  };

  for (const fee of [0n, 3_000n]) {
    const w = fee > 0n ? new World(2, vault, { base: fee, surcharge: 0n }) : new World(2, vault);
    const network = `${vault ? 'a vault' : 'ordinary accounts'} ${fee > 0n ? 'with' : 'without'} fees`;

    test(`${network}: every usual encoding of a signature gives the same payment`, async () => {
      const parities = new Set<number | undefined>();
      for (let i = 0; parities.size < 2; i++) {
        const account = Account.fromSecp256k1(toHex(key(`payer ${i}`)));
        const checked = planned(w, account.address, fee);
        const want = sign(checked, key(`payer ${i}`));
        parities.add(parseSignature(`0x${want.slice(-130)}`).yParity);
        for (const [name, encoding] of Object.entries(ENCODINGS)) assert.equal(await pay(viem(account), checked, onSignature(encoding)), want, name);
      }
    });

    test(`${network}: P-256 keys and passkeys pay, also with a high s`, async () => {
      const order = p256.Point.CURVE().n;
      for (const [account, sAt] of [
        [Account.fromP256(secret), (): number => 33],
        [Account.fromHeadlessWebAuthn(secret, { rpId: 'wallet.example', origin: 'https://wallet.example' }), (s: Hex): number => (s.length - 2) / 2 - 96],
      ] as const) {
        const checked = planned(w, account.address, fee);
        const want = await pay(viem(account), checked);
        assert.equal(await pay(viem(account), checked, onSignature((s) => marked(negateS(s, sAt(s), order)))), want);
      }
    });

    test(`${network}: a wallet that can never sign is told apart from one that may next time`, async () => {
      const checked = planned(w, me.address, fee);
      const wallet = viem();
      await assert.rejects(pay(wallet, checked, onSignature((s) => concat(['0x05', s, s]))), unable(/no single key/));
      await assert.rejects(pay(wallet, checked, onSignature((s) => concat(['0xf8', s, `0x${'1165'.repeat(16)}`]))), unable(/access key/));
      wallet.manner = 'access key';
      await assert.rejects(pay(wallet, checked), unable(/access key/));
      wallet.manner = 'cannot';
      await assert.rejects(pay(wallet, checked), unable(/does not support/));
      wallet.manner = 'declines';
      await assert.rejects(pay(wallet, checked), { declined: true });
      for (const code of [4100, 4900, -32002]) {
        const provider = overriding(wallet, { [walletRequest(checked).method]: failing({ code, message: 'not now' }) });
        await assert.rejects(pay(provider, checked), (error) => !(error instanceof UnableWallet) && /not now/.test(String(error)));
      }
      wallet.manner = 'signs';
      wallet.account = { ...Account.fromSecp256k1(generatePrivateKey()), address: me.address };
      await assert.rejects(pay(wallet, checked), (error) => !(error instanceof UnableWallet) && /right account/.test(String(error)));
    });
  }
}

const checked = planned(new World(2), me.address, 0n);
const signed = sign(checked, key('me'));

/** Returns a wallet that passes a changed request to viem. */
function rewriting(change: object): Provider {
  const wallet = viem();
  return overriding(wallet, { eth_signTransaction: (params) => wallet.request({ method: 'eth_signTransaction', params: [{ ...(params as object[])[0], ...change }] }) });
}

test('a transaction is accepted in each form that viem has used', async () => {
  const t = (walletRequest(checked).params as [Record<'gas' | 'maxFeePerGas' | 'nonceKey' | 'validBefore', Hex> & { calls: { to: Hex; data: Hex }[] }])[0];
  const forSponsor = await me.signTransaction({
    feePayer: true, chainId: CHAIN, nonce: 0, gas: BigInt(t.gas), maxFeePerGas: BigInt(t.maxFeePerGas), nonceKey: BigInt(t.nonceKey), validBefore: Number(t.validBefore),
    calls: t.calls.map(({ to, data }) => ({ to, data })),
  });
  assert.match(forSponsor, /^0x78/);
  for (const answer of [forSponsor, { raw: forSponsor }, forSponsor.slice(2), `0x${forSponsor.slice(2).toUpperCase()}`, concat([signed, me.address, '0xfeefeefeefee'])]) {
    assert.equal(await pay(overriding(viem(), { eth_signTransaction: () => answer }), checked), signed);
  }
});

test('a wallet that changes the transaction cannot pay', async () => {
  const selfPaid = { feePayer: undefined, feePayerSignature: undefined };
  const withGasForItsSponsor = { feePayerSignature: undefined };
  for (const change of [selfPaid, withGasForItsSponsor, { nonce: '0x5' }]) await assert.rejects(pay(rewriting(change), checked), unable(/changes the payment/));
  await assert.rejects(pay(overriding(viem(), { eth_signTransaction: () => '0x76c0' }), checked), unable(/does not support/));
});

test('a refusal is recognized however the wallet wraps it', async () => {
  for (const error of [
    { code: -32603, message: 'Internal error', data: { originalError: { code: 4001 } } }, new Error('failed', { cause: new Error('failed', { cause: { name: 'NotAllowedError' } }) }),
    { code: 5000 }, { code: 'ACTION_REJECTED' }, 'User denied transaction signature.',
  ]) {
    await assert.rejects(signPayment(walletOf({ request: failing(error) }), walletRequest(checked)), { declined: true });
  }
  await assert.rejects(signPayment(walletOf({ request: failing(null) }), walletRequest(checked)), /it gave no reason/);
});

test('a wallet is not asked to sign for an account that it no longer offers', async () => {
  const other = Account.fromSecp256k1(generatePrivateKey());
  await assert.rejects(pay(viem(other), checked), { address: other.address, message: /has changed to the account/ });
  assert.equal(await pay(overriding(viem(), { eth_accounts: () => [other.address, me.address] }), checked), signed);
  assert.equal(await pay(overriding(viem(), { eth_accounts: () => [] }), checked), signed, 'a locked wallet is connected again');
});

test('a public chain is added to a wallet that does not know it, whatever the wallet answers to the switch', async () => {
  for (const unknown of [undefined, failing({ code: -32603, data: { originalError: { code: 4902 } } }), (): null => null]) {
    const wallet = viem();
    const added: unknown[] = [];
    const provider = overriding(wallet, {
      wallet_switchEthereumChain: (params) => (unknown && added.length === 0 ? unknown() : wallet.request({ method: 'wallet_switchEthereumChain', params })),
      wallet_addEthereumChain: (params) => { added.push(...params as unknown[]); return wallet.request({ method: 'wallet_addEthereumChain', params }); },
    });
    await selectChain(walletOf(provider), 4217n);
    assert.equal(wallet.chain, 4217);
    assert.partialDeepStrictEqual(added, [{ chainId: '0x1079', chainName: 'Tempo Mainnet', nativeCurrency: { decimals: 18 }, rpcUrls: ['https://rpc.tempo.xyz'] }]);
  }
});

test('an unknown private chain is named as the cause, and does not make the wallet unable', async () => {
  await assert.rejects(pay(new ViemWallet(me), checked), (error) => !(error instanceof UnableWallet) && /did not switch to chain 1337/.test(String(error)));
});

test('a wallet that signs for any chain need not switch or report one', async () => {
  const unsupported = failing({ code: 4200 });
  assert.equal(await pay(overriding(new ViemWallet(me), { eth_signTransaction: () => signed }), checked), signed);
  assert.equal(await pay(overriding(viem(), { eth_chainId: unsupported, eth_accounts: unsupported, eth_signTransaction: () => signed }), checked), signed);
});

test('nothing more is asked after the owner has refused to switch', async () => {
  const wallet = viem();
  const provider = overriding(wallet, { wallet_switchEthereumChain: failing({ code: 4001 }) });
  await assert.rejects(pay(provider, checked), { declined: true });
  await assert.rejects(selectChain(walletOf(provider), 4217n), { declined: true });
  assert.equal(wallet.chains.has(4217), false);
});
