package replica_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// heldOutcome is a chain node on which no lane is used at the final block. It returns an outcome when release is closed,
// or when the read is canceled.
type heldOutcome struct {
	outcome tx76.Outcome
	release chan struct{}
	reading bool
}

func (*heldOutcome) NonceAt(context.Context, uint64, common.Hash, common.Address, uint256.Int) (uint64, error) {
	return 0, nil
}

func (c *heldOutcome) OutcomeAt(ctx context.Context, _ uint64, _ common.Hash, _ common.Address, _ uint256.Int, _ uint64) (*tx76.Outcome, error) {
	c.reading = true
	defer func() { c.reading = false }()
	select {
	case <-c.release:
	case <-ctx.Done():
	}
	return &c.outcome, nil
}

// A payment arrives after its block, which is not final. Its outcome is read at once, and counts unless that block is
// replaced during the read.
func TestMissedOutcomeIsReadAtTheLatestBlock(t *testing.T) {
	for name, want := range map[string]fastpay.Stage{"kept": fastpay.StageIncluded, "replaced": fastpay.StageCertified} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				tx, final := w.tx(0, 0, ""), fastpay.Block{Hash: common.Hash{1}, Time: 1_000}
				node := &heldOutcome{outcome: w.settles(tx, 1), release: make(chan struct{})}
				r := w.replica(func(c *replica.Config) { c.Chain = node })
				defer running(t, r, newFakeNet())()
				partial := node.outcome
				partial.Partial = true
				r.Advance(fastpay.ChainView{Latest: fastpay.Block{Number: 1, Hash: common.Hash{2}}, Finalized: final, Outcomes: []tx76.Outcome{partial}}, time.Now())
				synctest.Wait()
				require.NoError(t, r.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(tx))) }))
				r.AskNode()
				synctest.Wait()
				require.True(t, node.reading)

				if want == fastpay.StageIncluded {
					close(node.release)
				} else {
					r.Advance(fastpay.ChainView{Latest: fastpay.Block{Number: 1, Hash: common.Hash{3}}, Finalized: final, Reverted: 1}, time.Now())
				}
				synctest.Wait()
				require.False(t, node.reading)
				r.Read(func(b *fastpay.Board) {
					require.Equal(t, want, b.Stage(tx.ID()))
					require.False(t, b.Unread(tx.ID()))
				})
			})
		})
	}
}
