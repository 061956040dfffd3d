package client

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// maxSpans limits the length of a list of spans.
const maxSpans = 64

// span is a range of blocks, including First and Last.
type span struct{ First, Last uint64 }

// mergeSpans returns sorted spans that cover the given ones. If there are too many, it merges them across their gaps.
// That is safe because a transfer counts only once, however often it is read.
func mergeSpans(spans ...span) (all []span) {
	spans = slices.SortedFunc(slices.Values(spans), func(a, b span) int { return cmp.Compare(a.First, b.First) })
	for i, s := range spans {
		switch last := len(all) - 1; {
		case s.First > s.Last:
		case last >= 0 && (s.First <= all[last].Last+1 || len(spans)-i >= maxSpans):
			all[last].Last = max(all[last].Last, s.Last)
		default:
			all = append(all, s)
		}
	}
	return all
}

// cursor records the blocks that have yet to be read for transfers.
type cursor struct {
	Opened uint64 // when the cursor was created, in Unix microseconds
	Next   uint64 // this block and all later ones; 0 before the chain was seen
	Missed []span // earlier blocks
	// Time is that of the block before Next, or 0 if unknown. It has its own key, so that earlier releases can read the cursor.
	Time uint64 `rlp:"-"`
}

// loadCursor reads the cursor, and creates it if the store has none.
func loadCursor(store *replica.Store, now time.Time) (c cursor, err error) {
	value, err := store.Get([]byte(storekey.ClientTransferCursor))
	if err != nil {
		return c, err
	}
	if value != nil {
		if err := rlp.DecodeBytes(value, &c); err != nil {
			return c, fmt.Errorf("store is damaged: cursor of transfers: %w", err)
		}
		if value, err = store.Get([]byte(storekey.ClientTransferTime)); len(value) == 8 {
			c.Time = binary.BigEndian.Uint64(value)
		}
		return c, err
	}
	c.Opened = uint64(now.UnixMicro())
	if value, err = rlp.EncodeToBytes(&c); err != nil {
		return c, err
	}
	return c, store.Put(map[string][]byte{storekey.ClientTransferCursor: value}, false) // it matters only once there is a request, whose write is synced
}

func payeeKey(account common.Address) string {
	return storekey.ClientTransferPayee + string(account[:])
}

// loadPayees returns the stored accounts, each with its first unread block, or 0 if the cursor applies to it.
func loadPayees(store *replica.Store) (map[common.Address]uint64, error) {
	payees := make(map[common.Address]uint64)
	return payees, store.Each([]byte(storekey.ClientTransferPayee), func(key, value []byte) error {
		var first uint64
		if err := rlp.DecodeBytes(value, &first); err != nil {
			return fmt.Errorf("store is damaged: cursor of an account's transfers: %w", err)
		}
		payees[common.BytesToAddress(key)] = first
		return nil
	})
}
