// Package tx76 encodes, decodes, hashes and verifies Tempo transactions of type 0x76.
//
// Unlike an Ethereum transaction, a 0x76 transaction has a batch of calls, a two-dimensional nonce (a 256-bit key and a
// counter), a validity window, an optional sponsor who pays the fee, and one of four kinds of sender signature. Its
// wire form is
//
//	0x76 ‖ rlp([chain_id, tip, max_fee, gas, calls, access_list, nonce_key,
//	            nonce, valid_before, valid_after, fee_token, fee payer slot,
//	            authorizations, (key_authorization), signature])
//
// and the transaction hash is the keccak256 of those bytes. The sender signs the list without the signature. A sponsor
// signs a different list that includes the sender's address (see [Transaction.SignHash] and [Transaction.SponsorHash]).
//
// The package has no I/O, clock or state. All functions are safe for concurrent use as long as the Transaction is not
// modified at the same time.
package tx76
