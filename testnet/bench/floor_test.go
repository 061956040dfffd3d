//go:build e2e

package bench

import (
	"os"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// TestWorkOfAPayment counts the signatures of four validators that need three votes.
func TestWorkOfAPayment(t *testing.T) {
	s := Signatures{Sign: Cost{CPU: 1}, Recover: Cost{CPU: 100}, Vote: Cost{CPU: 10_000}, Check: Cost{CPU: 1_000_000}}
	w := Work{Validators: 4, Quorum: 3, Batch: 1}
	require.EqualValues(t, 11_040_401, s.Payment(w).CPU, "each validator verifies two votes, and the payer three")
	w.Apart = true
	require.EqualValues(t, 14_040_501, s.Payment(w).CPU, "and the payee's peer")
	w.Settled = true
	require.EqualValues(t, 14_040_702, s.Payment(w).CPU, "plus the sponsor's signature, and the chain recovers both")
	w.Batch = 10
	require.EqualValues(t, 1_404_000+702, s.Payment(w).CPU, "votes share a signature")
	w.Vault = true
	require.EqualValues(t, 1_404_000+501, s.Payment(w).CPU, "a vault settles without a signature for each payment")
}

func TestCeilingIsOfTheWholeMachine(t *testing.T) {
	s := Signatures{Recover: Cost{Wall: 20 * time.Microsecond}}
	require.InDelta(t, 10_000, s.Ceiling(Work{Validators: 4, Quorum: 3, Batch: 1, Apart: true}), 0.01)
}

func TestLatencies(t *testing.T) {
	require.Zero(t, Latencies(nil).At(0.5))
	l := newLatencies([]time.Duration{4, 1, 3, 2})
	require.Equal(t, []time.Duration{1, 2, 3, 4, 4}, []time.Duration{l.At(0), l.At(0.5), l.At(0.75), l.At(0.99), l.At(1)})
}

// Measuring the floor leaves no files behind.
func TestFloor(t *testing.T) {
	for _, vault := range []bool{false, true} {
		dir := t.TempDir()
		f, err := MeasureFloor(t.Context(), FloorConfig{Validators: 4, Vault: vault, Dir: dir, For: 50 * time.Millisecond})
		require.NoError(t, err)
		require.Equal(t, vault, f.Vault)
		for _, c := range []Cost{f.Signatures.Sign, f.Signatures.Recover, f.Signatures.Vote, f.Signatures.Check} {
			require.Positive(t, c.Wall)
		}
		require.NotEmpty(t, f.Alone)
		require.Len(t, f.Steady, 1)
		entries, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, entries)
	}
}

// The floor of a vault is measured with the votes of a vault's committee.
func TestFloorOfAVaultUsesItsVotes(t *testing.T) {
	p, err := newSigners(4, true)
	require.NoError(t, err)
	require.Equal(t, fastpay.VaultLane, p.rules.LaneKind())
	signature, err := p.vote(0, fastpay.ID{1})
	require.NoError(t, err)
	_, err = fastpay.NewBatch(p.committee, 0, []fastpay.ID{{1}}, signature)
	require.NoError(t, err)
}

// A signature for another payment does not count towards the quorum.
func TestSkeletonCountsGoodVotesAlone(t *testing.T) {
	p, err := newSigners(4, false)
	require.NoError(t, err)
	q := &request{id: fastpay.ID{1}, done: make(chan struct{})}
	vote := func(signer int, id fastpay.ID) {
		signature, err := p.vote(signer, id)
		require.NoError(t, err)
		q.take(p.committee, signer, signature)
	}
	vote(0, fastpay.ID{2})
	vote(1, q.id)
	vote(2, q.id)
	require.EqualValues(t, 2, q.weight)
	vote(3, q.id)
	<-q.done
}
