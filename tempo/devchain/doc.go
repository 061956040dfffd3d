// Package devchain is an embedded Tempo chain for development, without consensus or real money. It runs inside the
// calling process, also in virtual time, and serves the same JSON-RPC with or without a socket. It keeps its state in
// memory, and can also store its blocks in a file (see Config.Dir).
//
// It matches Tempo wherever Allegro's peers could observe a difference: 0x76 transactions with sponsors, validity
// windows and all signature kinds except keychain; TIP-20 tokens and the nonce precompile with Tempo's storage layout,
// events and errors; fees paid in tokens; reverted transactions that consume their nonce; transactions in order of
// arrival; and a finalized block that trails the latest. By default it runs hardfork T4, which like every current node
// rejects nonce keys with the prefix 0x5b. At T3 such keys select sub-block lanes. At [T12] it runs contracts on
// go-ethereum's virtual machine, and the first development account can freeze accounts as the tokens' issuer. See
// Config.Fork.
//
// For ordinary wallets it also accepts Ethereum's legacy, EIP-2930 and EIP-1559 transactions, and estimates gas
// and fees.
//
// It rejects unsupported features with an explicit error: access keys, authorization lists, native value, and contracts
// before T12. Package conformance compares its behaviour with independent implementations.
//
// It deliberately differs from a real node in these ways:
//   - Before T12, a transaction whose nonce is not the next one of its key when a block is built is dropped silently,
//     as on anvil. A node keeps transactions with future nonces and rejects replays. Submitters must check the nonce in
//     either case.
//   - Gas follows a fixed schedule that reproduces the costs measured for payments on Tempo (see gas.go). Before T12
//     the base fee is constant, and 0 by default.
//   - The block hash is that of the plain Ethereum header. Tempo wraps that in its own header, so clients must take the
//     hash from the JSON.
//   - Before T4, a real validator's sub-block could miss the next block, so that its transactions were included later.
//     Here that never happens. The system transaction that listed a block's sub-blocks is omitted.
//   - Old blocks and their state are pruned (see Config.RetainBlocks).
//
// [Chain] is safe for concurrent use.
package devchain
