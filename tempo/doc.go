// Package tempo is Allegro's client of the Tempo blockchain. It covers the calls and logs of TIP-20 tokens, 2D nonces
// and vaults.
//
// A lane is one nonce sequence of an account, and an outcome is the result of the transaction that used one of its
// nonces. [Chain] reads lanes at a given block ([Chain.Account]), reads outcomes ([Chain.Outcomes]), checks whether a
// token allows a transfer ([Chain.CanTransfer]) and submits signed transactions ([Chain.Send]). [Chain.Accounts] and
// [Chain.SendAll] are the batch forms. [Follower] turns the node's heads into a gapless sequence of [Update] values,
// across outages and reorganisations. The package does not know the payment protocol.
//
// go-ethereum's ethclient cannot parse Tempo's transactions of type 0x76, so blocks are read without transaction
// bodies, and the node's block hashes are trusted. Package tx76 is the transaction codec. Package devchain is an
// embedded chain for development and tests.
package tempo
