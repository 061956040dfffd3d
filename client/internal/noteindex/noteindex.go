// Package noteindex finds a Board's payments by their note, so that paying a request does not visit all payments of its
// payee.
package noteindex

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Index lists the payments of one Board. It is updated on use, and then holds at most three times as many payments as the
// Board. The zero value is ready to use. Its caller must have exclusive access to the Board.
type Index struct {
	version uint64 // of the Board
	listed  map[fastpay.ID]struct{}
	byNote  map[common.Hash][]fastpay.ID
}

// Find returns the payments with a note hash. It returns none for the zero hash.
func (x *Index) Find(b *fastpay.Board, note common.Hash) (found []*fastpay.Tx) {
	x.update(b)
	for _, id := range x.byNote[note] {
		if tx, held := b.Tx(id); held {
			found = append(found, tx)
		}
	}
	return found
}

func (x *Index) update(b *fastpay.Board) {
	if x.listed == nil || len(x.listed) > 2*b.Len() { // the Board has evicted most of them
		*x = Index{listed: make(map[fastpay.ID]struct{}), byNote: make(map[common.Hash][]fastpay.ID)}
	}
	b.Changes(x.version, func(i fastpay.Item) {
		id, note := i.ID(), i.Tx().Envelope().Note
		if _, listed := x.listed[id]; !listed && note != (common.Hash{}) {
			x.listed[id], x.byNote[note] = struct{}{}, append(x.byNote[note], id)
		}
	})
	x.version = b.Version()
}
