// Package conformance runs one test suite against package devchain, against anvil in Tempo mode (hardforks T0 and T4,
// with and without fees) and against Tempo's own node. Its assertions hold on all of them, so results obtained on the
// embedded chain also apply to the independent implementations. Any difference that is not listed below is a bug in
// devchain.
//
// The suite reads and submits through package tempo where possible, and through go-ethereum's clients otherwise. It
// requires the build tag e2e and anvil (see package anvil). Tempo's own node is in no package registry, and is skipped
// if it is missing (see package devnode).
//
// Tempo's own node is a live chain: it produces blocks automatically in real time, and accounts can be funded only by
// transfers. Cases that set the chain's time or storage are skipped there.
//
// Not compared, because Allegro must not rely on it:
//   - gas used, and how the base fee changes;
//   - state roots, header fields that Allegro does not read, and JSON fields that only one chain has;
//   - error texts and codes, except that a revert has code 3 and its data;
//   - whether a transaction whose nonce is not the next one is kept or dropped (it is never executed out of order);
//   - whether a transaction that can never run is rejected on submission or dropped silently;
//   - the order of transactions with different prices: all transactions here offer the same price;
//   - the pool's state: txpool_*, pending blocks and pending nonces;
//   - eth_getRawTransactionByHash, which makes anvil 1.7.1 hang.
//
// Not compared, because anvil differs from a real node and devchain does not:
//   - the receipt's feePayer and feeToken: anvil always reports the sender, and no token. The fee payer is compared
//     through the fee's Transfer log;
//   - nonce keys with the prefix 0x5b, more than 32 calls, and a valid_after more than 120 s ahead: a node rejects
//     them, anvil accepts them;
//   - a log range that ends before it begins, or after the latest block: a node rejects it, anvil returns the logs that
//     exist;
//   - native balances: a node returns a placeholder;
//   - the safe block, which is one block behind the latest on anvil, and the finalized block on devchain.
//
// Not compared, because devchain documents it as unsupported: contracts before T12, access keys, authorization lists,
// signatures with an EIP-155 v, and tempo_* and anvil_* methods that the suite does not call. anvil_setStorageAt
// produces a block on devchain but not on anvil, so the suite reads only after the next block.
package conformance
