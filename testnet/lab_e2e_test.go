//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// split submits two payments for one slot to two halves of four validators at the same time, so that neither gets a
// quorum.
func (s *stranger) split(t *testing.T, ctx context.Context, a, b *fastpay.Tx) {
	t.Helper()
	var g errgroup.Group
	for i, name := range []string{"dave", "edgar", "frank", "grace"} {
		tx := []*fastpay.Tx{a, b}[i/2]
		g.Go(func() error {
			results, err := s.Submit(ctx, s.net.Peer(name).Node.ID(), []fastpay.Payment{{Tx: tx}})
			if err == nil && results[0].Reject != nil {
				err = results[0].Reject
			}
			return err
		})
	}
	require.NoError(t, g.Wait())
	for i, name := range []string{"dave", "edgar", "frank", "grace"} {
		s.refused(t, ctx, name, fastpay.Equivocation, []*fastpay.Tx{b, a}[i/2])
	}
}

// waitSame waits until show returns the same for two peers' Boards.
func waitSame[T comparable](t *testing.T, ctx context.Context, a, b *testnet.Peer, what string, show func(*fastpay.Board) T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for {
		changedA, changedB := a.Replica.Changed(), b.Replica.Changed()
		var atA, atB T
		a.Replica.Read(func(board *fastpay.Board) { atA = show(board) })
		b.Replica.Read(func(board *fastpay.Board) { atB = show(board) })
		if atA == atB {
			return
		}
		select {
		case <-changedA:
		case <-changedB:
		case <-ctx.Done():
			require.Equal(t, atB, atA, "%s and %s do not agree on %s", b.Name, a.Name, what)
		}
	}
}

// qc returns a peer's QC of a payment.
func qc(t *testing.T, p *testnet.Peer, id fastpay.ID) (held *fastpay.QC) {
	t.Helper()
	p.Replica.Read(func(b *fastpay.Board) { held, _ = b.QC(id) })
	require.NotNil(t, held, "%s holds no QC of %s", p.Name, id)
	return held
}

// histogramCount returns the number of a histogram's observations.
func histogramCount(t *testing.T, p *testnet.Peer, name string) (n uint64) {
	t.Helper()
	families, err := p.Registry.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() == name {
			for _, m := range f.GetMetric() {
				n += m.GetHistogram().GetSampleCount()
			}
		}
	}
	return n
}
