package settle

import (
	"context"
	"errors"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// Slots that are already in flight add their debits, and do not renew a lane's allowance of unchecked payments.
func TestOutflowAcrossAGap(t *testing.T) {
	s := newSettling(t)
	txs := s.lane(0, 3)
	s.certify(txs...)
	s.follow()
	d := newDirect(s.Settler)
	d.addOutflow(txs[0])
	o := d.addOutflow(txs[2])
	require.Equal(t, 2, o.count)
	require.EqualValues(t, 15, o.debits.Uint64())
}

func TestSubmittedCreditCountsOnlyIfItExecutesFirst(t *testing.T) {
	s := newSettling(t)
	credit := s.tx(0, 0, "")
	s.certify(credit)
	s.follow()
	s.open[credit.ID()].sent.time = s.now
	d := newDirect(s.Settler)
	require.EqualValues(t, 5, d.credits(asset, credit.Recipient()).Uint64())
	d.cfg.InOrder = false
	require.Zero(t, d.credits(asset, credit.Recipient()).Uint64())
}

// payerBalances returns the listed balances, and none for other accounts. It records the size of each request.
type payerBalances struct {
	units    map[common.Address]uint64
	requests []int
	err      error
}

func (p *payerBalances) BalancesAt(_ context.Context, _ uint64, _ common.Hash, _ common.Address, owners []common.Address) ([]uint256.Int, error) {
	p.requests = append(p.requests, len(owners))
	if p.err != nil {
		return nil, p.err
	}
	balances := make([]uint256.Int, len(owners))
	for i, owner := range owners {
		balances[i].SetUint64(p.units[owner])
	}
	return balances, nil
}

// Each lane has three payments of 5 units, for which the validator has not voted. Slot 0 is never checked.
func TestPayersAreCheckedInOneRequest(t *testing.T) {
	s := newSettling(t)
	node := &payerBalances{units: make(map[common.Address]uint64)}
	s.cfg.Balances = node
	var lanes [][]*fastpay.Tx
	for payer, units := range []uint64{15, 9, 14} {
		lanes = append(lanes, s.lane(payer, 3))
		node.units[lanes[payer][0].Sender()] = units
		s.certify(lanes[payer]...)
	}
	s.settle(t.Context(), s.follow())
	require.Equal(t, []int{3}, node.requests)
	for payer, covered := range []int{3, 1, 2} {
		for slot, tx := range lanes[payer] {
			require.Equal(t, slot < covered, s.stage(tx) == fastpay.StageQueuedOnchain, "payer %d, slot %d", payer, slot)
		}
	}
}

// The shared request fails. Separate requests show that each payer has less than the 10 units of its two payments.
func TestPayersAreCheckedAfterAFailedRequest(t *testing.T) {
	s := newSettling(t)
	s.cfg.Balances = &payerBalances{err: errors.New("one balance cannot be read")}
	s.node.fees = 9
	var wave []*attempt
	for payer := range 2 {
		lane := s.lane(payer, 2)
		s.certify(lane...)
		s.follow()
		wave = append(wave, &attempt{payment: s.open[lane[1].ID()]})
	}
	newDirect(s.Settler).markVoided(t.Context(), wave)
	for _, h := range wave {
		require.ErrorIs(t, h.voided, errVoided)
	}
}
