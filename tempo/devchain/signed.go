package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/allegro-p2p/allegro/internal/parallel"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// signedTx is an immutable transaction whose signatures have been verified.
type signedTx struct {
	tx       *tx76.Transaction
	ethereum *types.Transaction // the original, if tx was converted from one of Ethereum's own types
	raw      []byte             // the wire form
	hash     common.Hash
	sender   common.Address
	kind     tx76.Kind
	payer    common.Address // the fee payer: the sponsor, or else the sender
}

// txType returns the EIP-2718 type of the wire form.
func (s *signedTx) txType() uint8 {
	if s.ethereum != nil {
		return s.ethereum.Type()
	}
	return tx76.Type
}

// verify decodes a transaction and recovers its sender and fee payer. Like a node, it normalizes a v of 0 or 1 to 27 or
// 28, and hashes the normalized encoding.
func verify(raw []byte) (*signedTx, error) {
	if isEthereum(raw) {
		return verifyEthereum(raw)
	}
	tx, err := tx76.Decode(raw)
	if err != nil {
		return nil, err
	}
	sender, kind, err := tx.Sender()
	if err != nil {
		return nil, err
	}
	if v := len(tx.Signature) - 1; kind == tx76.Secp256k1 && tx.Signature[v] < 27 {
		tx.Signature[v] += 27
		raw = tx.Encode()
	}
	s := &signedTx{tx: tx, raw: raw, hash: crypto.Keccak256Hash(raw), sender: sender, kind: kind, payer: sender}
	if tx.Sponsored {
		if s.payer, err = tx.SponsorOf(sender); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// verifyAll calls verify for each transaction in parallel, and returns a transaction or an error for each.
func verifyAll(raws [][]byte, verify func([]byte) (*signedTx, error)) ([]*signedTx, []error) {
	txs, errs := make([]*signedTx, len(raws)), make([]error, len(raws))
	parallel.NewPool().Each(len(raws), func(i int) { txs[i], errs[i] = verify(raws[i]) })
	return txs, errs
}
