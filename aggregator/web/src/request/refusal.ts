// Whether a payer should pay what it is asked for.
import type { PaymentRequest } from './request.ts';

/** Who is asked to pay, and what it knows. */
export interface Asked {
  /** Digest of its network file. */
  network: string;
  account: string;
  /** Addresses of the tokens of its network file. */
  assets: readonly string[];
  /** Seconds; null if no validator has told. */
  chainTime: bigint | null;
  /** Unix seconds now; the chain’s time is that of its last block. */
  clock: bigint;
}

const same = (a: string, b: string) => a.toLowerCase() === b.toLowerCase();

/** Why nobody can ever pay a request in a network; null if it is one of that network. */
export function foreign(r: PaymentRequest, asked: Pick<Asked, 'network' | 'assets'>): string | null {
  if (!same(r.network, asked.network)) return `It is for another network: its network digest is ${r.network}, but this network’s is ${asked.network}.`;
  return asked.assets.some((a) => same(a, r.asset)) ? null : `It asks for a token that the network does not list: ${r.asset}.`;
}

/** Why a request must not be paid; null if nothing speaks against it. */
export function refusal(r: PaymentRequest, asked: Asked): string | null {
  const why = foreign(r, asked);
  if (why !== null) return why;
  if (same(r.payee, asked.account)) return 'An account cannot pay its own request. Choose another account.';
  if (r.expires === 0n) return null;
  if (asked.chainTime !== null && asked.chainTime >= r.expires) return expired(r, 'according to chain time');
  if (asked.clock >= r.expires) return expired(r, 'according to the network’s clock');
  return null;
}

function expired(r: PaymentRequest, clock: string): string {
  return `It has expired ${clock}: it was valid until ${untilText(r)}. Ask the payee for a new one.`;
}

/** Until when a request is good. */
export function untilText(r: PaymentRequest): string {
  return new Date(Number(r.expires) * 1000).toLocaleString();
}
