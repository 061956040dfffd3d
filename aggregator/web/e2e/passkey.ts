// A wallet whose key is a passkey. Chromium's virtual authenticator holds the key and signs, and viem hashes the request
// and encodes the signature: none of that is our code.
import { createHash, createPrivateKey, sign } from 'node:crypto';
import type { CDPSession, Page } from 'playwright-core';
import { toHex } from 'viem';
import { Account } from 'viem/tempo';
import { installWallet, ViemWallet } from './wallet.ts';

/** WebAuthn takes no IP address for a site. */
export const PASSKEY_HOST = 'localhost';

/** Gives a page an authenticator, and returns its id. */
async function addAuthenticator(devtools: CDPSession): Promise<string> {
  await devtools.send('WebAuthn.enable');
  const { authenticatorId } = await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true },
  });
  return authenticatorId;
}

/** Makes a passkey in the browser. */
async function create(page: Page): Promise<Account.fromWebAuthnP256.Credential> {
  const { id, spki } = await page.evaluate(async () => {
    const made = await navigator.credentials.create({
      publicKey: {
        rp: { name: 'Wallet' }, user: { id: Uint8Array.of(1), name: 'peggy', displayName: 'Peggy' }, challenge: new Uint8Array(32),
        pubKeyCredParams: [{ type: 'public-key', alg: -7 }], authenticatorSelection: { residentKey: 'required' },
      },
    }) as PublicKeyCredential;
    return { id: made.id, spki: [...new Uint8Array((made.response as AuthenticatorAttestationResponse).getPublicKey()!)] };
  });
  return { id, publicKey: toHex(Uint8Array.from(spki.slice(-65))) };
}

/** Lets the browser sign a challenge. Bytes leave the page as lists of numbers. */
function assertion(page: Page, challenge: Uint8Array) {
  return page.evaluate(async (asked) => {
    const got = await navigator.credentials.get({ publicKey: { challenge: Uint8Array.from(asked), userVerification: 'required' } }) as PublicKeyCredential;
    const { authenticatorData, clientDataJSON, signature } = got.response as AuthenticatorAssertionResponse;
    const list = (bytes: ArrayBuffer) => [...new Uint8Array(bytes)];
    return { id: got.id, type: got.type, response: { authenticatorData: list(authenticatorData), clientDataJSON: list(clientDataJSON), signature: list(signature) } };
  }, [...challenge]);
}

type Assertion = Awaited<ReturnType<typeof assertion>>;

/** Escapes the slashes of an assertion's client data as Android does. Chromium never does, so this signs again with the authenticator's key. */
function asAndroid({ response, ...rest }: Assertion, pkcs8: string): Assertion {
  const clientData = Buffer.from(Buffer.from(response.clientDataJSON).toString().replaceAll('/', '\\/'));
  const signed = Buffer.concat([Buffer.from(response.authenticatorData), createHash('sha256').update(clientData).digest()]);
  const signature = sign('sha256', signed, createPrivateKey({ key: Buffer.from(pkcs8, 'base64'), format: 'der', type: 'pkcs8' }));
  return { ...rest, response: { ...response, clientDataJSON: [...clientData], signature: [...signature] } };
}

/** Gives an open page a wallet that is called Passkey, and returns its address. The test may change device.android at any time. */
export async function addPasskeyWallet(page: Page, device: { android: boolean } = { android: false }): Promise<string> {
  const devtools = await page.context().newCDPSession(page);
  const authenticatorId = await addAuthenticator(devtools);
  const credential = await create(page);
  const { credential: { privateKey } } = await devtools.send('WebAuthn.getCredential', { authenticatorId, credentialId: Buffer.from(credential.id, 'base64url').toString('base64') });
  const account = Account.fromWebAuthnP256(credential, {
    rpId: PASSKEY_HOST,
    getFn: async (options) => {
      const made = await assertion(page, options?.publicKey?.challenge as Uint8Array);
      return device.android ? asAndroid(made, privateKey) : made;
    },
  });
  await installWallet(page.context(), 'Passkey', new ViemWallet(account));
  return account.address;
}
