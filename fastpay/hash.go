package fastpay

import (
	"crypto/sha256"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto/keccak"
	"github.com/ethereum/go-ethereum/rlp"
)

// ID is a tx id, the only identity of a payment (section 1, Envelope). A QC or a signature never identifies one.
type ID = common.Hash

// Domain tags for H. Each use of the hash has its own, so that a hash for one purpose is never valid for another.
const (
	tagCommittee = "allegro/v1/committee"
	tagLane      = "allegro/v1/lane"
	tagNonceKey  = "allegro/v1/noncekey"
	tagTx        = "allegro/v1/tx"
	tagLeaf      = "allegro/v1/leaf"
	tagNode      = "allegro/v1/node"
	tagBatch     = "allegro/v1/batch"
	tagHead      = "allegro/v1/head"
	tagHello     = "allegro/v1/hello"
	tagTopic     = "allegro/v1/topic"
	tagGenesis   = "allegro/v1/genesis"
	tagForeign   = "allegro/v1/foreign"
	tagRestart   = "allegro/v1/restart"
	tagOffence   = "allegro/v1/offence"
	tagVaultKey  = "allegro/v1/vaultkey"

	tagSeat       = "allegro/v1/seat"
	tagProposal   = "allegro/v1/proposal"
	tagApproval   = "allegro/v1/approval"
	tagSuccession = "allegro/v1/succession"
)

// H is the protocol's hash: SHA-256(byte(len(tag)) ‖ tag ‖ parts…).
func H(tag string, parts ...[]byte) common.Hash {
	var short [640]byte // keeps all but the longest inputs off the heap
	b := append(append(short[:0], byte(len(tag))), tag...)
	for _, p := range parts {
		b = append(b, p...)
	}
	return sha256.Sum256(b)
}

// keccak256 is like go-ethereum's Keccak256Hash, but does not move its arguments to the heap.
func keccak256(parts ...[]byte) (sum common.Hash) {
	h := keccak.NewLegacyKeccak256()
	for _, p := range parts {
		h.Write(p)
	}
	h.Sum(sum[:0])
	return sum
}

// hashWords returns the Keccak-256 of concatenated words, like Solidity's keccak256(abi.encode(…)).
func hashWords(words ...common.Hash) common.Hash {
	var short [12 * common.HashLength]byte
	return keccak256(appendConcatenated(short[:0], words))
}

// encode returns the RLP of one of this package's values, which cannot fail.
func encode(v any) []byte {
	b, err := rlp.EncodeToBytes(v)
	if err != nil {
		panic("fastpay: cannot encode value as RLP: " + err.Error())
	}
	return b
}

// decode reads exactly one canonical RLP value: minimal integers, exact lengths and no trailing bytes.
func decode(what string, data []byte, v any) error {
	if err := rlp.DecodeBytes(data, v); err != nil {
		return invalid("%s is not canonical rlp: %v", what, err)
	}
	return nil
}

// TopicPrefix returns the prefix of a committee's gossip topics, "/allegro/2/<8 hex digits>" (section 3). Peers of
// different committees or chains therefore never share a topic.
func TopicPrefix(committeeID common.Hash) string {
	h := H(tagTopic, committeeID[:])
	return fmt.Sprintf("/allegro/2/%x", h[:4])
}

// HelloDigest returns the digest that a validator signs with Ed25519 to prove to the requester of a hello that it holds
// its vote key, on this connection (section 3). requester and responder are binary peer ids.
func HelloDigest(committeeID common.Hash, requester, responder []byte, nonce [32]byte) common.Hash {
	return H(tagHello, encode([]any{committeeID, requester, responder, nonce}))
}
