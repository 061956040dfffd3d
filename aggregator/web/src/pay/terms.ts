// What the Pay screen needs from the verifier before anybody signs. carol.html loads this in place of signing.ts.
import { type Fees, type Hex, Network, type NetworkJSON, noteHash } from '../../verifier/index.ts';

export { noteHash };

/** Returns the fee terms of a committee of the network. */
export function feesOf(file: NetworkJSON, committeeId: string): Fees {
  return new Network(file).committeeOf(committeeId as Hex).fees;
}
