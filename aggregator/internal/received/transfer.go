package received

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Anyone can flood a memo with transfers, so a list holds at most maxRegular transfers of the minimum amount or more,
// and at most maxSmall below it.
const maxRegular, maxSmall = 24, 8

// Transfer is an ordinary transfer. Its amount may include smaller ones that did not fit into the list.
type Transfer struct {
	TxHash      common.Hash
	Amount      uint256.Int
	Block, Time uint64 // height and chain seconds
	Final       bool
}

// appendBounded appends t to a list in chain order. If the list is full, the smallest transfer of t's class is removed.
// A regular one is added to its neighbor, which keeps the sum exact. A small one is dropped, because it counts only if
// it completes an invoice.
func appendBounded(list []Transfer, t Transfer, minimum *uint256.Int) []Transfer {
	list = append(list, t)
	small, limit := t.Amount.Lt(minimum), maxRegular
	if small {
		limit = maxSmall
	}
	var class []int // indexes into list
	for i := range list {
		if list[i].Amount.Lt(minimum) == small {
			class = append(class, i)
		}
	}
	if len(class) <= limit {
		return list
	}
	smallest := slices.MinFunc(class, func(a, b int) int { return list[a].Amount.Cmp(&list[b].Amount) })
	if !small {
		neighbor := &list[class[1]]
		if at := slices.Index(class, smallest); at > 0 {
			neighbor = &list[class[at-1]]
		}
		neighbor.Amount.Add(&neighbor.Amount, &list[smallest].Amount)
	}
	return slices.Delete(list, smallest, smallest+1)
}
