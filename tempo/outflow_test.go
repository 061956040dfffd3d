package tempo

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// foreignHash returns the hash of the transaction at an index of a block.
func foreignHash(n *fakeNode, number uint64, index int) common.Hash {
	n.mu.Lock()
	defer n.mu.Unlock()
	for hash, r := range n.canonical[number].receipts {
		if r.Logs[0].TxIndex == uint(index) {
			return hash
		}
	}
	return common.Hash{}
}

// A revert identifies the last earlier transaction that moved the sender's money outside the lane. Transactions of the
// lane, of other accounts, and later ones do not count.
func TestOutflowBeforeARevert(t *testing.T) {
	alice, bob := account(1), account(2)
	away := payment{from: alice, to: bob, amount: 5, foreign: true}
	lane := payment{from: alice, to: bob, amount: 5}
	others := payment{from: bob, to: alice, amount: 5, foreign: true}
	revert := payment{from: alice, to: bob, amount: 9, reverts: true}
	for name, tt := range map[string]struct {
		blocks [][]payment // the first reverted payment is checked
		block  uint64      // of the outflow; 0 if there is none
		index  int
	}{
		"none":                     {[][]payment{{lane, others}, {revert, away}, {away}}, 0, 0},
		"in the block before":      {[][]payment{{away, lane}, {lane, revert, away}}, 1, 0},
		"in the same block":        {[][]payment{{away}, {others, away, revert, away}}, 2, 1},
		"the last of several":      {[][]payment{{away}, {away, lane}, {others, lane}, {revert}}, 2, 0},
		"nothing is moved by none": {[][]payment{{{from: alice, to: bob, foreign: true}}, {revert}}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			n := newFakeNode(t)
			for _, payments := range tt.blocks {
				n.extend(payments...)
			}
			var want common.Hash
			if tt.block > 0 {
				want = foreignHash(n, tt.block, tt.index)
				require.NotZero(t, want)
			}
			for _, logRange := range []uint64{0, 1} { // in one call, and block by block
				c := n.inProcess(t, Options{LogRange: logRange})
				outcomes, err := c.Outcomes(t.Context(), 0, uint64(len(tt.blocks)))
				require.NoError(t, err)
				var seen int
				for _, o := range outcomes {
					if o.Success {
						require.Zero(t, o.Outflow)
						continue
					}
					seen++
					require.Equal(t, want, o.Outflow)
				}
				require.Equal(t, 1, seen)
			}
		})
	}
}

// The search covers OutflowWindow blocks, including that of the revert.
func TestOutflowLongAgoIsNotNamed(t *testing.T) {
	alice, bob := account(1), account(2)
	for _, tt := range []struct {
		between int
		found   bool
	}{{OutflowWindow - 2, true}, {OutflowWindow - 1, false}} {
		n := newFakeNode(t)
		n.extend(payment{from: alice, to: bob, amount: 5, foreign: true})
		n.extendBy(tt.between)
		head := n.extend(payment{from: alice, to: bob, amount: 9, reverts: true})
		c := n.inProcess(t, Options{})
		o, err := c.OutcomeAt(t.Context(), head.Number, head.Hash, alice, laneKey, 0)
		require.NoError(t, err)
		require.Equal(t, tt.found, o.Outflow != common.Hash{})
	}
}

// Logs from another branch after a reorganisation are rejected.
func TestOutflowOfAnotherBranchIsNotTaken(t *testing.T) {
	alice, bob := account(1), account(2)
	n := newFakeNode(t)
	n.extend(payment{from: alice, to: bob, amount: 9, reverts: true})
	c := n.inProcess(t, Options{})
	replaced := false
	n.script(func() {
		n.before = func(method string) {
			if method == "eth_getTransactionByHash" && !replaced {
				replaced = true
				n.rollback(0)
				n.extend(payment{from: alice, to: bob, amount: 5, foreign: true})
			}
		}
	})
	_, err := c.Outcomes(t.Context(), 0, 1)
	require.ErrorIs(t, err, ErrUnavailable)
}

// drainedPayers returns a node on which each payer moves money away before each of its reverts, one in a block, and the hashes of
// those outflows in chain order.
func drainedPayers(t *testing.T, payers, blocks int) (n *fakeNode, outflows []common.Hash) {
	n = newFakeNode(t)
	for range blocks {
		var payments []payment
		for i := range payers {
			payer := common.Address{1, byte(i >> 8), byte(i)}
			payments = append(payments, payment{from: payer, to: account(2), amount: 1, foreign: true}, payment{from: payer, to: account(2), amount: 9, reverts: true})
		}
		block := n.extend(payments...)
		for i := range payers {
			outflows = append(outflows, foreignHash(n, block.Number, 2*i))
		}
	}
	return n, outflows
}

func requireOutflows(t *testing.T, c *Chain, last uint64, want []common.Hash) {
	t.Helper()
	outcomes, err := c.Outcomes(t.Context(), 1, last)
	require.NoError(t, err)
	var got []common.Hash
	for _, o := range outcomes {
		got = append(got, o.Outflow)
	}
	require.Equal(t, want, got)
}

// The follower waits for these searches, so a block with many reverts must not take one for each.
func TestRevertsShareASearch(t *testing.T) {
	for _, tt := range []struct{ payers, blocks, searches int }{{1, 300, 1}, {20, 10, 1}, {maxSearchSlots + 1, 1, 2}} {
		n, want := drainedPayers(t, tt.payers, tt.blocks)
		requireOutflows(t, n.inProcess(t, Options{}), uint64(tt.blocks), want)
		require.Equal(t, 1+tt.searches, n.count("eth_getLogs"))
		requireOutflows(t, n.inProcess(t, Options{LogRange: 3}), uint64(tt.blocks), want)
	}
}

func TestSharedSearchKeepsTheWindowOfEachRevert(t *testing.T) {
	n, want := drainedPayers(t, 1, 1)
	revert := payment{from: common.Address{1}, to: account(2), amount: 9, reverts: true}
	n.extendBy(OutflowWindow - 2)
	n.extend(revert)
	requireOutflows(t, n.inProcess(t, Options{}), n.extend(revert).Number, []common.Hash{want[0], want[0], {}})
}

// The node returns neither the logs of all payers nor a block's receipts.
func TestFailedSearchIsSplitByPayers(t *testing.T) {
	n, want := drainedPayers(t, 8, 1)
	n.fail = failing(rpcError{code: codeUnknownMethod}, "eth_getBlockReceipts")
	requireOutflows(t, limitedFollower(t, n, 8).chain, 1, want)
}

// A transaction can call any address with the prefix of a token.
func TestRevertsInDifferentTokensShareASearch(t *testing.T) {
	n, want := drainedPayers(t, 1, 10)
	for i, b := range n.canonical[2:] {
		other := token
		other[15] = byte(1 + i)
		b.txs[b.outcomes[0].TxHash].Calls[0].To, want[1+i] = &other, common.Hash{}
	}
	requireOutflows(t, n.inProcess(t, Options{}), 10, want)
	require.Equal(t, 2, n.count("eth_getLogs"))
}

func TestUnreadableRevertFailsNoOther(t *testing.T) {
	n, want := drainedPayers(t, 2, 1)
	b := n.canonical[1]
	delete(b.txs, b.outcomes[0].TxHash)
	got, errs := n.inProcess(t, Options{}).OutcomesAt(t.Context(), 1, b.Hash, []tx76.Slot{b.outcomes[0].Slot(), b.outcomes[1].Slot()})
	require.ErrorIs(t, errs[0], ErrUnavailable)
	require.NoError(t, errs[1])
	require.Equal(t, want[1], got[1].Outflow)
}

// A node that has just started from a snapshot lacks the beginning of the window.
func TestOutflowSearchEndsAtPrunedLogs(t *testing.T) {
	n, _ := drainedPayers(t, 2, 1)
	n.extendBy(100)
	first, second := common.Address{1}, common.Address{1, 0, 1}
	n.oldest = n.extend(payment{from: second, to: account(2), amount: 1, foreign: true}).Number
	n.extendBy(100)
	head := n.extend(payment{from: first, to: account(2), amount: 9, reverts: true}, payment{from: second, to: account(2), amount: 9, reverts: true})
	got, err := n.inProcess(t, Options{}).Outcomes(t.Context(), head.Number, head.Number)
	require.NoError(t, err)
	require.NotZero(t, got[0].Attempted)
	require.Zero(t, got[0].Outflow)
	require.Equal(t, foreignHash(n, n.oldest, 0), got[1].Outflow)
}

// lateRevert returns a node whose head has a revert, and the outflow, which is 1,000 blocks older.
func lateRevert(t *testing.T) (*fakeNode, common.Hash) {
	n, outflows := drainedPayers(t, 1, 1)
	n.extendBy(999)
	n.extend(payment{from: common.Address{1}, to: account(2), amount: 9, reverts: true})
	return n, outflows[0]
}

func TestMissingBlockDoesNotEndAnOutflowSearch(t *testing.T) {
	n, want := lateRevert(t)
	c, head := n.inProcess(t, Options{}), n.head().Number
	n.fail = func(method string) error {
		if method == "eth_getLogs" && n.calls[method] > 2 {
			return rpcError{code: -32000, message: "header not found"}
		}
		return nil
	}
	_, err := c.Outcomes(t.Context(), head, head)
	require.ErrorIs(t, err, ErrUnavailable)

	n.script(func() { n.fail = nil })
	got, err := c.Outcomes(t.Context(), head, head)
	require.NoError(t, err)
	require.Equal(t, want, got[0].Outflow)
}

// The node's error does not mention pruning, but it has no receipts for those blocks.
func TestOutflowSearchEndsAtMissingReceipts(t *testing.T) {
	n, _ := drainedPayers(t, 1, 1)
	n.extendBy(100)
	head := n.extend(payment{from: common.Address{1}, to: account(2), amount: 9, reverts: true}).Number
	n.fail = func(method string) error {
		if n.calls["eth_getLogs"] > 2 && method != "eth_getBlockByNumber" {
			return rpcError{code: -32000, message: "receipt not found"}
		}
		return nil
	}
	got, err := n.inProcess(t, Options{}).Outcomes(t.Context(), head, head)
	require.NoError(t, err)
	require.NotZero(t, got[0].Attempted)
	require.Zero(t, got[0].Outflow)
}

// The node has no transaction whose receipt could show that it has pruned the blocks.
func TestOutflowSearchSkipsMissingBlocksWithoutTransactions(t *testing.T) {
	n := newFakeNode(t)
	n.extendBy(1_000)
	head := n.extend(payment{from: common.Address{1}, to: account(2), amount: 9, reverts: true}).Number
	n.fail = func(method string) error {
		if method == "eth_getLogs" && n.calls[method] > 2 {
			return rpcError{code: -32000, message: "header not found"}
		}
		return nil
	}
	got, err := n.inProcess(t, Options{}).Outcomes(t.Context(), head, head)
	require.NoError(t, err)
	require.NotZero(t, got[0].Attempted)
	require.Zero(t, got[0].Outflow)
}

// atFinalHead finalizes a node's head, and returns a Chain that has seen it and reads ten blocks at a time.
func atFinalHead(t *testing.T, n *fakeNode) (*Chain, uint64) {
	n.finalize(n.head().Number)
	c := n.inProcess(t, Options{LogRange: 10})
	head, err := c.Header(t.Context(), Finalized)
	require.NoError(t, err)
	return c, head.Number
}

// outflowInTheMiddle returns a node whose head has a revert, and the block of the outflow, which has 100 blocks on each side.
func outflowInTheMiddle(t *testing.T) (*fakeNode, *fakeBlock) {
	n := newFakeNode(t)
	n.extendBy(100)
	n.extend(payment{from: common.Address{1}, to: account(2), amount: 1, foreign: true})
	n.extendBy(100)
	n.extend(payment{from: common.Address{1}, to: account(2), amount: 9, reverts: true})
	return n, n.canonical[101]
}

// The primary node omits the outflow, and is replaced after the search has passed that block.
func TestOutflowSearchStartsAgainAtAnotherNode(t *testing.T) {
	backup, drain := outflowInTheMiddle(t)
	primary, head, incomplete := newFakeNode(t), backup.head().Number, *drain
	primary.copyChain(backup, head)
	incomplete.logs, primary.canonical[drain.Number] = nil, &incomplete
	c := newChain([]*node{connectedNode(rpc.DialInProc(primary.server)), connectedNode(rpc.DialInProc(backup.server))}, Options{LogRange: 10})
	defer c.Close()
	primary.before = func(string) {
		if primary.count("eth_getLogs") == 15 {
			c.failover.prefer(1, nil)
		}
	}
	got, err := c.Outcomes(t.Context(), head, head)
	require.NoError(t, err)
	require.Equal(t, foreignHash(backup, drain.Number, 0), got[0].Outflow)
}

// The node omits the outflow during the first search.
func TestFruitlessOutflowSearchStartsAgain(t *testing.T) {
	n, drain := outflowInTheMiddle(t)
	c, head := atFinalHead(t, n)
	logs := drain.logs
	for _, want := range []common.Hash{{}, foreignHash(n, drain.Number, 0)} {
		n.script(func() {
			if drain.logs = logs; want == (common.Hash{}) {
				drain.logs = nil
			}
		})
		got, err := c.Outcomes(t.Context(), head, head)
		require.NoError(t, err)
		require.Equal(t, want, got[0].Outflow)
	}
}

// A block that is not final is replaced between two attempts.
func TestRepeatedOutflowSearchChecksTheBranch(t *testing.T) {
	n, _ := lateRevert(t)
	c, head := n.inProcess(t, Options{LogRange: 10}), n.head()
	n.limitRate(30)
	outcome := n.outcomes(head.Number, head.Number)[0]
	reverts := func() []revert { return []revert{{&outcome, funding{outcome.Sender, token}}} }
	require.ErrorIs(t, c.searchOutflows(t.Context(), reverts()), ErrUnreachable)

	n.script(func() { n.fail = nil })
	n.rollback(head.Number - 1)
	n.extendBy(1)
	require.ErrorIs(t, c.searchOutflows(t.Context(), reverts()), ErrUnavailable)
}

func TestInterruptedOutflowSearchResumes(t *testing.T) {
	n, want := lateRevert(t)
	c, head := atFinalHead(t, n)
	n.limitRate(30)
	for range 3 {
		_, err := c.Outcomes(t.Context(), head, head)
		require.ErrorIs(t, err, ErrUnreachable)
	}
	for range 2 { // a finished search has the same result again
		got, err := c.Outcomes(t.Context(), head, head)
		require.NoError(t, err)
		require.Equal(t, want, got[0].Outflow)
	}
}

// After a reorganisation, the same payment reverts at the same height, but follows another outflow.
func TestOutflowSearchStartsAgainOnAnotherBranch(t *testing.T) {
	n, _ := lateRevert(t)
	c, head := n.inProcess(t, Options{}), n.head().Number
	_, err := c.Outcomes(t.Context(), head, head)
	require.NoError(t, err)
	n.rollback(head - 2)
	n.extend(payment{from: common.Address{1}, to: account(2), amount: 1, foreign: true})
	n.extend(payment{from: common.Address{1}, to: account(2), amount: 9, reverts: true})
	got, err := c.Outcomes(t.Context(), head, head)
	require.NoError(t, err)
	require.Equal(t, foreignHash(n, head-1, 0), got[0].Outflow)
}
