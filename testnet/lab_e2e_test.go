//go:build e2e

package testnet_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/prometheus/client_golang/prometheus"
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

// shortLives makes payments expire within about half a minute of chain time.
func shortLives(f *netfile.File) {
	f.Limits.MinSettleSeconds, f.Limits.DefaultLifeSeconds = f.Chain.LeastSettleSeconds(), 35
}

// four configures four validators, of which one may be faulty.
func four(cfg *testnet.Config) { cfg.Validators = 4 }

// cutOff disconnects a host from all others until the network heals.
func (v *virtual) cutOff(name string) {
	var others []string
	for _, p := range v.Peers {
		if p.Name != name {
			others = append(others, p.Name)
		}
	}
	v.net.Partition([]string{name}, others)
}

// total returns the sum of a metric over the validators.
func (v *virtual) total(t *testing.T, name string, labels prometheus.Labels) (sum float64) {
	for _, p := range v.validators() {
		sum += metric(t, p, name, labels)
	}
	return sum
}

// conditionOf returns one of a peer's health conditions.
func conditionOf(t *testing.T, p *testnet.Peer, name string) health.Condition {
	t.Helper()
	all := p.Health()
	i := slices.IndexFunc(all, func(c health.Condition) bool { return c.Name == name })
	require.GreaterOrEqual(t, i, 0, "%s has no condition %s", p.Name, name)
	return all[i]
}

// sponsorBalance returns the balance of a validator's sponsor at the newest block.
func (v *virtual) sponsorBalance(t *testing.T, ctx context.Context, name string) int64 {
	chain := v.Chain.Dial(tempo.Options{Now: time.Now})
	defer chain.Close()
	head, err := chain.Header(ctx, tempo.Latest)
	require.NoError(t, err)
	held, err := chain.BalanceAt(ctx, head.Number, head.Hash, testnet.FeeToken, crypto.PubkeyToAddress(v.sponsors[name].PublicKey))
	require.NoError(t, err)
	return int64(held.Uint64())
}

// share makes a client that starts later pay from another client's account.
func (v *virtual) share(of, with string) { v.shared[with] = of }

// vote submits a payment to one validator and returns its vote.
func (s *stranger) vote(t *testing.T, ctx context.Context, to string, tx *fastpay.Tx, parents ...*fastpay.QC) *fastpay.Certificate {
	t.Helper()
	res := s.submit(t, ctx, to, tx, parents...)
	require.Nil(t, res.Reject, "%s refused", to)
	return res.Certificate
}

// stage returns the stage of a payment at a peer.
func stage(p *testnet.Peer, id fastpay.ID) (at fastpay.Stage) {
	p.Replica.Read(func(b *fastpay.Board) { at = b.Stage(id) })
	return at
}
