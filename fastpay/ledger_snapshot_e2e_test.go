//go:build e2e

package fastpay

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Payments that get no vote also cause reads, so a full snapshot must clear itself and continue.
func TestSnapshotIsBounded(t *testing.T) {
	s := NewSnapshot(Block{Number: 7})
	lane := func(i int) Lane {
		return Lane{testChainID, usd, common.BigToAddress(uint256.NewInt(uint64(i)).ToBig())}
	}
	transfer := func(i int) Transfer { return Transfer{usd, lane(i).Sender, account(0)} }
	for i := range MaxSnapshot {
		s.SetAccount(lane(i), Account{Nonce: uint64(i)})
		s.SetPolicy(transfer(i), nil)
	}
	equal(t, "lanes", s.Len(), MaxSnapshot)
	equal(t, "policies", len(s.policies), MaxSnapshot)
	s.SetAccount(lane(MaxSnapshot), Account{Nonce: 7})
	s.SetPolicy(transfer(MaxSnapshot), nil)
	equal(t, "lanes after one more", s.Len(), 1)
	equal(t, "policies after one more", len(s.policies), 1)
	equal(t, "block", s.Block().Number, 7)
	if a, ok := s.Account(lane(MaxSnapshot).ID()); !ok || a.Nonce != 7 {
		t.Error("the lane that did not fit was not taken")
	}
}
