package netfile

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Recover returns a copy of the file in which next succeeds the newest committee without that committee's signatures. It
// is for a committee that has permanently lost its quorum. Recover sets the epoch and its times: it starts when every
// payment that was certified before now has expired. The copy has another digest, and every peer must install it.
func (f *File) Recover(next Committee, length time.Duration, now time.Time) (*File, error) {
	if f.Chain.Lane == VaultLane {
		return nil, errors.New("a vault accepts a committee only from a quorum of the previous one: each account must leave with allegro vault exit")
	}
	recovered := f.Now()
	rules, err := recovered.Rules()
	if err != nil {
		return nil, err
	}
	if life := time.Duration(rules.MaxLife()) * time.Second; length <= life || length > MaxEpoch {
		return nil, fmt.Errorf("length %s must be more than the network's max_life, %s, and at most %s", length, life, MaxEpoch)
	}
	all, seconds := rules.Committees(), uint64(now.Unix())
	last := all[len(all)-1]
	if last.Start() > seconds {
		return nil, fmt.Errorf("the file already has epoch %d, which starts at %s: wait for it, or use the file without it", last.Epoch(), epochTime(last.Start()))
	}
	next.Epoch, next.Start = last.Epoch()+1, max(seconds, min(seconds+rules.MaxLife(), last.End()))
	next.End = next.Start + uint64(length/time.Second)
	c, seats, err := f.Propose(next, nil)
	if err != nil {
		return nil, err
	}
	content := fastpay.ProposalContent(last, c, seats)
	recovered.Successions = append(slices.Clip(recovered.Successions), fastpay.NewRecovery(content))
	recovered.Recoveries = append(slices.Clip(f.Recoveries), fastpay.ProposalDigest(content))
	return recovered, recovered.Validate()
}
