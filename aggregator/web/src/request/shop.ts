// The shop's name and return URL in the query of a link (docs/formats.md, "Payment request").
import { fastCurves } from '../../verifier/curves.ts';
import { H } from '../../verifier/hash.ts';
import { recoverSender } from '../../verifier/signature.ts';
import { noteFault, type PaymentRequest, requestURI } from './request.ts';

/** Shop holds texts that the payee has chosen. Nobody has checked that they are true. */
export interface Shop {
  /** Empty if the link has none. */
  name: string;
  returnURL: URL | null;
}

const MAX_NAME_BYTES = 64;

/** shopOf returns the shop in a link's query. It throws unless the payee has signed that shop for this request. */
export function shopOf(query: string, r: PaymentRequest): Shop {
  const values = new URLSearchParams(query);
  const [name, back, signature] = [values.get('shop') ?? '', values.get('back') ?? '', values.get('sig') ?? ''];
  if (name + back + signature === '') return { name, returnURL: null };
  if (signerOf(`${name}\n${back}\n${requestURI(r)}`, signature) !== r.payee.toLowerCase()) throw new Error('The link does not match the payee’s signature.');
  if (noteFault(name) !== null || new TextEncoder().encode(name).length > MAX_NAME_BYTES) throw new Error('The shop’s name is not valid.');
  if (back === '') return { name, returnURL: null };
  const returnURL = /^https?:\/\//.test(back) && URL.canParse(back) ? new URL(back) : null;
  if (returnURL === null || returnURL.username + returnURL.password !== '') throw new Error('The link back to the shop is not valid.');
  return { name, returnURL };
}

/** signerOf returns the account that signed a text, or null if the base64url signature is malformed. */
function signerOf(text: string, signature: string): string | null {
  try {
    const bytes = Uint8Array.from(atob(signature.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));
    return recoverSender(fastCurves, H('shop', new TextEncoder().encode(text)), bytes);
  } catch {
    return null;
  }
}
