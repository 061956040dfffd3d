package settle

import (
	"testing"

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
