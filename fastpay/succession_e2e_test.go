//go:build e2e

package fastpay

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// A validator never votes for a payment that is still valid when the successor becomes active, however long its node or
// its clock has stalled. The test then switches off each rule and finds such a vote.
func TestNobodyIsOvertaken(t *testing.T) {
	const chosenAt, step = 10_000, 500
	n := newNetwork4(t)
	// votes reports whether a validator that has read the chain up to a time votes for a payment.
	votes := func(read, now, start, expiry uint64, without string) bool {
		cfg, last := n.cfg, n.c
		cfg.Committees = []*Committee{last}
		rules, err := NewRules(cfg)
		noError(t, err)
		if read >= chosenAt && without != "R3" {
			rules.Relieve(last, start)
		}
		block := Block{Number: read, Hash: common.Hash{1}, Time: read}
		if without == "R1" {
			block.Time = now // it relies on its own clock
		}
		snap := NewSnapshot(block)
		tx := unsigned(n.envelope(0, 1, 1, until(expiry)))
		snap.SetAccount(tx.Lane(), Account{Balance: *uint256.NewInt(10), Tip: tx.Lane().Genesis()})
		snap.SetPolicy(Transfer{usd, tx.Sender(), tx.Recipient()}, nil)
		_, err = NewLedger(NewBoard(rules, DefaultBoardLimits()), last).Decide(tx, snap, now)
		return err == nil
	}
	for _, without := range []string{"", "R1", "R2", "R3"} {
		soonest := uint64(chosenAt + maxLife)
		if without == "R2" {
			soonest = chosenAt + step
		}
		overtaken, voted := 0, 0
		for start := soonest; start <= chosenAt+2*maxLife; start += step {
			for read := uint64(chosenAt - 4*step); read < start; read += step {
				for now := read; now <= read+4*step; now += step {
					for expiry := now + step; expiry <= now+maxLife+2*step; expiry += step {
						if votes(read, now, start, expiry, without) {
							voted++
							if expiry > start {
								overtaken++
							}
						}
					}
				}
			}
		}
		if voted == 0 || (overtaken > 0) != (without != "") {
			t.Errorf("without %q: %d of %d payments live on", without, overtaken, voted)
		}
	}
}
