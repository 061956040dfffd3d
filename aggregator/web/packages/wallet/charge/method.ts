// The messages of allegro/charge.
import { Method, z } from 'mppx';
import type { Network } from '../../../verifier/network.ts';

const address = z.string().check(z.regex(/^0x[0-9a-fA-F]{40}$/));

/** The request of a challenge. The amount is in the token's smallest units, and currency is the token's address. */
export const requestSchema = z.object({
  amount: z.string().check(z.regex(/^[1-9][0-9]{0,38}$/)),
  currency: address,
  recipient: address,
  externalId: z.optional(z.string()),
  methodDetails: z.object({ chainId: z.number(), vault: z.optional(address) }),
});

export type ChargeRequest = z.output<typeof requestSchema>;

/** The payload of a credential is the bare QC as 0x-hex. The payment's note is the challenge id. */
export const charge = Method.from({
  name: 'allegro',
  intent: 'charge',
  schema: { request: requestSchema, credential: { payload: z.object({ qc: z.string().check(z.regex(/^0x[0-9a-fA-F]+$/)) }) } },
});

/** Returns the details that identify a network in a request. @internal */
export function detailsOf({ chainId, vault }: Network): ChargeRequest['methodDetails'] {
  return { chainId: Number(chainId), ...(vault && { vault }) };
}
