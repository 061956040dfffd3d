package tempo

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// oldPayment returns a node without old state. Its only payment is in block 1, a hundred ranges before its finalized block.
func oldPayment(t *testing.T) (*fakeNode, *Chain) {
	n := newFakeNode(t)
	n.extend(paymentsFrom(account(1), 1)...)
	n.extendBy(1_000)
	n.oldestState = n.head().Number
	n.finalize(n.head().Number)
	c := n.inProcess(t, Options{LogRange: 10})
	_, err := c.Header(t.Context(), Finalized)
	require.NoError(t, err)
	return n, c
}

// limitRate makes the node refuse one in so many queries for logs.
func (n *fakeNode) limitRate(every int) {
	queries := 0
	n.fail = func(method string) error {
		if method == "eth_getLogs" {
			if queries++; queries%every == 0 {
				return rpcError{code: http.StatusTooManyRequests}
			}
		}
		return nil
	}
}

// The attempts are at different blocks. Each also includes a new slot, for which no block may be skipped.
func TestInterruptedSearchResumes(t *testing.T) {
	n, c := oldPayment(t)
	n.limitRate(30)
	old := n.outcomes(1, 1)[0]
	for attempt := 1; ; attempt++ {
		require.LessOrEqual(t, attempt, 4)
		n.finalize(n.extend(paymentsFrom(account(2), 1)...).Number)
		head, err := c.Header(t.Context(), Finalized)
		require.NoError(t, err)
		got, errs := c.FindOutcomes(t.Context(), head, []tx76.Slot{old.Slot(), n.outcomes(head.Number, head.Number)[0].Slot()})
		require.NoError(t, errs[1])
		if errs[0] == nil {
			require.Equal(t, old, *got[0])
			return
		}
		require.ErrorIs(t, errs[0], ErrUnreachable)
	}
}

// A node that omits a log leaves wrong progress, like this search for a slot that is only used later.
func TestFruitlessSearchForgetsItsProgress(t *testing.T) {
	n, c := oldPayment(t)
	slots := []tx76.Slot{{Lane: tx76.Lane{Owner: account(2), NonceKey: laneKey}}}
	_, errs := c.FindOutcomes(t.Context(), n.head(), slots)
	require.ErrorIs(t, errs[0], ErrUnavailable)
	_, errs = c.FindOutcomes(t.Context(), n.extend(paymentsFrom(account(2), 1)...), slots)
	require.NoError(t, errs[0])
}

// A reorganisation can move the slot of a block that is not final to a later block.
func TestSearchAtAReplaceableBlockKeepsNoProgress(t *testing.T) {
	n, c := oldPayment(t)
	n.limitRate(3)
	final := n.head().Number
	n.extend(paymentsFrom(account(2), 1)...)
	n.extendBy(50)
	slots := []tx76.Slot{{Lane: tx76.Lane{Owner: account(2), NonceKey: laneKey}}}
	_, errs := c.FindOutcomes(t.Context(), n.head(), slots)
	require.ErrorIs(t, errs[0], ErrUnreachable)
	n.rollback(final)
	n.extendBy(60)
	_, errs = c.FindOutcomes(t.Context(), n.extend(paymentsFrom(account(2), 1)...), slots)
	require.NoError(t, errs[0])
}
