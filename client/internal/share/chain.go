package share

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// generation identifies a sequence of certified payments in which each QC also certifies the earlier payments.
type generation struct {
	lane, committee common.Hash
	restart         uint64
}

func generationOf(tx *fastpay.Tx) generation {
	return generation{tx.LaneID(), tx.CommitteeID(), tx.Envelope().Restart}
}

// unsharedChain is the highest payment of a generation that is not shared yet.
type unsharedChain struct {
	top       *fastpay.Tx
	qc        *fastpay.QC         // the last one that was sent, or nil
	confirmed map[int]*fastpay.Tx // the highest payment whose QC each validator has confirmed, by signer index
	since     time.Time           // when the chain was created, or a further payment of it became shared
	queued    time.Time           // orders the chains; like since, but a refusal also renews it
}

// item returns the top payment with its QC, which the Board must hold.
func (u *unsharedChain) item(b *fastpay.Board) fastpay.Payment {
	if u.qc == nil || u.qc.Tx().ID() != u.top.ID() {
		u.qc, _ = b.QC(u.top.ID())
	}
	return fastpay.Payment{Tx: u.top, Parents: []*fastpay.QC{u.qc}}
}

// highestShared returns the highest payment that an honest validator has confirmed, or nil.
func (u *unsharedChain) highestShared(c *fastpay.Committee) *fastpay.Tx {
	var weight uint64
	descending := func(x, y int) int { return cmp.Compare(u.confirmed[y].Seq(), u.confirmed[x].Seq()) }
	for _, signer := range slices.SortedFunc(maps.Keys(u.confirmed), descending) {
		if weight += c.Weight(signer); c.IncludesHonest(weight) {
			return u.confirmed[signer]
		}
	}
	return nil
}
