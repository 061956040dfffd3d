package validator

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// maxUnapplied is the number of approvals at which a scan pauses. Anyone can send them.
	maxUnapplied = 65_536
	// scanStep is the number of blocks that a scan requests from a [MemoReader] at once.
	scanStep = 10_000
)

// memoPager reads the transfers with a memo in the first blocks of a range, like [tempo.Chain.MemoPage].
type memoPager func(ctx context.Context, token, account common.Address, from, to uint64) (memos []tempo.Memo, last uint64, err error)

// pagerOf returns the memoPager of a reader, or nil if there is no reader.
func pagerOf(reader MemoReader) memoPager {
	switch chain := reader.(type) {
	case nil:
		return nil
	case *tempo.Chain: // a wrapper may override Memos, which MemoPage would bypass
		return chain.MemoPage
	}
	return func(ctx context.Context, token, account common.Address, from, to uint64) ([]tempo.Memo, uint64, error) {
		last := min(to, from+scanStep-1)
		memos, err := reader.Memos(ctx, token, account, from, last)
		return memos, last, err
	}
}

// approvalBlock holds the approvals of one block, in order.
type approvalBlock struct {
	number, time uint64
	approvals    []fastpay.Approval
}

// approvalScan reads the transfers to a committee's approval account. It reads ahead of the election, which may have to
// wait for a proposal while the node prunes the logs.
type approvalScan struct {
	pager          memoPager
	token, account common.Address

	next      uint64          // the first block that was not read
	unapplied []approvalBlock // the oldest first
	count     int             // of the approvals in unapplied
}

// fill reads pages until it has read block final or holds at least maxUnapplied approvals. It keeps its progress after an error.
func (s *approvalScan) fill(ctx context.Context, final uint64) error {
	for s.next <= final && s.count < maxUnapplied {
		memos, last, err := s.pager(ctx, s.token, s.account, s.next, final)
		if err != nil {
			return err
		}
		for i := range memos {
			s.add(&memos[i])
		}
		s.next = last + 1
	}
	return nil
}

func (s *approvalScan) add(m *tempo.Memo) {
	if m.Amount.IsZero() { // anyone can forge a transfer of zero from another account
		return
	}
	if n := len(s.unapplied); n == 0 || s.unapplied[n-1].number != m.Block.Number {
		s.unapplied = append(s.unapplied, approvalBlock{number: m.Block.Number, time: m.Block.Time})
	}
	block := &s.unapplied[len(s.unapplied)-1]
	block.approvals = append(block.approvals, fastpay.Approval{Sponsor: m.From, Proposal: m.Memo})
	s.count++
}

// drain passes the unapplied blocks to apply, in order. If apply fails, that block and the later ones remain.
func (s *approvalScan) drain(apply func(approvalBlock) error) error {
	for len(s.unapplied) > 0 {
		block := s.unapplied[0]
		if err := apply(block); err != nil {
			return err
		}
		s.unapplied, s.count = s.unapplied[1:], s.count-len(block.approvals)
	}
	s.unapplied = nil
	return nil
}

// skipTo discards the unapplied blocks and continues the scan after a block.
func (s *approvalScan) skipTo(block uint64) {
	s.next, s.unapplied, s.count = block+1, nil, 0
}
