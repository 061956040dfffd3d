// A wallet whose key is a passkey. Chromium's virtual authenticator holds the key and signs, and viem hashes the typed data
// and encodes the signature: none of that is our code.
import type { Page } from 'playwright-core';
import { toHex, type TypedDataDefinition } from 'viem';
import { Account } from 'viem/tempo';

/** WebAuthn takes no IP address for a site. */
export const PASSKEY_HOST = 'localhost';

/** Makes a passkey in the browser. */
async function create(page: Page): Promise<Account.fromWebAuthnP256.Credential> {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true },
  });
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

/** Gives an open page a wallet that is called Passkey, and returns its address. */
export async function addPasskeyWallet(page: Page): Promise<string> {
  const account = Account.fromWebAuthnP256(await create(page), {
    rpId: PASSKEY_HOST, getFn: (options) => assertion(page, options?.publicKey?.challenge as Uint8Array),
  });
  await page.exposeFunction('askPasskey', ({ method, params }: { method: string; params: [string, string] }) => {
    if (method === 'eth_requestAccounts') return [account.address];
    if (method === 'eth_signTypedData_v4') return account.signTypedData(JSON.parse(params[1]) as TypedDataDefinition);
    throw new Error(`${method} is not supported`);
  });
  await page.evaluate(() => {
    const provider = { request: (globalThis as { askPasskey?: unknown }).askPasskey };
    dispatchEvent(new CustomEvent('eip6963:announceProvider', { detail: { info: { uuid: 'passkey', name: 'Passkey' }, provider } }));
  });
  return account.address;
}
