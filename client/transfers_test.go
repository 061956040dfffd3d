package client

import (
	"context"
	"slices"
	"testing"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// transferNode is a fake chain node with one block per second and the transfers that the test adds.
type transferNode struct {
	all     []tempo.Received
	kept    uint64 // first block whose receipts are not pruned
	failure error
	longest uint64 // longest range that was queried
}

func (n *transferNode) pay(block uint64, to common.Address, amount uint64) {
	n.all = append(n.all, tempo.Received{
		Token: asset, From: common.Address{9}, To: to, Amount: *uint256.NewInt(amount), Memo: request.Memo("A"),
		LogIndex: uint64(len(n.all)), Block: tempo.Header{Number: block, Time: block},
	})
}

func (n *transferNode) Received(_ context.Context, f tempo.ReceivedFilter) ([]tempo.Received, error) {
	n.longest = max(n.longest, f.Last+1-f.First)
	return slices.DeleteFunc(slices.Clone(n.all), func(r tempo.Received) bool {
		return r.Block.Number < max(f.First, n.kept) || r.Block.Number > f.Last || !slices.Contains(f.Payees, r.To)
	}), n.failure
}

func (n *transferNode) KeepsLogs(_ context.Context, first, _ uint64) (bool, error) {
	return first >= n.kept, nil
}

func (n *transferNode) HeaderByNumber(_ context.Context, number uint64) (tempo.Header, error) {
	return tempo.Header{Number: number, Time: number}, nil
}

// restartOn crashes the shop and restarts it with the given node.
func (s *shop) restartOn(n *transferNode) {
	s.crash()
	s.cfg.Transfers = n
	var err error
	s.transfers, err = newTransferReader(s.Client)
	require.NoError(s.t, err)
}

// readTo shows the shop a finalized block, and returns the amounts of all its orders, newest first.
func (s *shop) readTo(final uint64) (amounts []uint64) {
	s.transfers.hints.add(&tempo.Update{Finalized: tempo.Header{Number: final}})
	require.NoError(s.t, s.transfers.step(s.t.Context()))
	list, err := s.orders.List("", 1_000)
	require.NoError(s.t, err)
	for _, o := range list {
		amounts = append(amounts, o.Amount.Uint64())
	}
	return amounts
}

func TestShopOfflineForDaysGetsEachTransferOnce(t *testing.T) {
	s, node := newShop(t), new(transferNode)
	node.pay(100, s.Address(), 99)
	s.restartOn(node)
	require.Empty(t, s.readTo(100), "a new home starts at the current block")
	s.addInvoice("A", 2_000)
	node.pay(101, s.Address(), 1)
	node.pay(300_000, s.Address(), 2)
	node.pay(500_000, s.Address(), 7)

	node.failure, node.kept = tempo.ErrUnreachable, 200_000
	s.restartOn(node)
	require.Empty(t, s.readTo(500_000))
	node.failure = nil
	s.clock.Add(500_000)
	require.Equal(t, []uint64{7, 2}, s.readTo(500_001))
	require.NotNil(t, s.transfers.problem(), "the node has pruned")

	node.kept = 0
	for range 2 {
		s.restartOn(node)
		require.Equal(t, []uint64{1, 7, 2}, s.readTo(500_002))
		require.Nil(t, s.transfers.problem())
	}
	require.EqualValues(t, maxSpan, node.longest)
	inv := s.requireState("A", "paid: 10 paid, 0 refunded, 0 open")
	require.True(t, inv.Orders[0].Match.Late)
	require.False(t, inv.Orders[2].Match.Late, "it was paid in time, and read late")
}

func TestManyTransfersOfOneBlockBecomeOrdersOnce(t *testing.T) {
	s, node := newShop(t), new(transferNode)
	s.restartOn(node)
	require.Empty(t, s.readTo(100))
	var want []uint64
	for amount := range uint64(2*maxReceived + 1) {
		node.pay(101, s.Address(), 100+amount)
		want = slices.Insert(want, 0, 100+amount)
	}
	s.restartOn(node)
	require.Equal(t, want, s.readTo(110))

	s.restartOn(node)
	require.Greater(t, s.transfers.Next, uint64(101), "the cursor is durable")
	require.Empty(t, s.transfers.Missed)
	require.Equal(t, want, s.readTo(111))
}

func TestARequestIsPaidBeforeItsHomeHasSeenTheChain(t *testing.T) {
	s, node := newShop(t), new(transferNode)
	s.restartOn(node)
	s.addInvoice("A", 0) // at the time of block 1,001
	node.pay(1_000, s.Address(), 99)
	node.pay(1_001, s.Address(), 10)
	s.restartOn(node)
	require.Equal(t, []uint64{10}, s.readTo(5_000))
}

func TestAnAccountThatIsAddedAgainMissesNoTransfer(t *testing.T) {
	s, node := newShop(t), new(transferNode)
	node.pay(5, s.payer(1), 99)
	node.pay(20, s.payer(1), 3)
	s.restartOn(node)
	require.Empty(t, s.readTo(10))
	require.NoError(t, s.AddAccounts(s.w.account(1)))
	require.Empty(t, s.readTo(11))
	for _, final := range []uint64{100, 200} {
		s.restartOn(node)
		require.Empty(t, s.readTo(final))
	}
	require.NoError(t, s.AddAccounts(s.w.account(1)))
	require.Equal(t, []uint64{3}, s.readTo(201))
}

func TestTooManySpansAreJoined(t *testing.T) {
	var spans []span
	for i := range uint64(100) {
		spans = append(spans, span{10 * i, 10*i + 1})
	}
	require.Equal(t, append([]span{{0, 361}}, spans[37:]...), mergeSpans(spans...))
}
