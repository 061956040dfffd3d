package tempo

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// listingEth adds eth_getHeaderByNumber to a fakeNode, and a list of transactions to its blocks.
type listingEth struct {
	eth          *fakeEth
	transactions int
	edit         func(*wireHeader) error // of a header without transactions

	blocks, headers int // calls
}

func (s *listingEth) GetBlockByNumber(tag string, _ bool) (*wireHeader, error) {
	s.blocks++
	h, err := s.eth.GetBlockByNumber(tag, false)
	if h != nil {
		h.Transactions = make([]common.Hash, s.transactions)
	}
	return h, err
}

func (s *listingEth) GetHeaderByHash(hash common.Hash) (*wireHeader, error) {
	s.headers++
	return s.eth.GetBlockByHash(hash, false)
}

func (s *listingEth) GetHeaderByNumber(tag string) (*wireHeader, error) {
	s.headers++
	h, err := s.eth.GetBlockByNumber(tag, false)
	if err == nil && s.edit != nil {
		err = s.edit(h)
	}
	return h, err
}

func TestHeadersOfLargeBlocksAreReadAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newFakeNode(t)
		eth := &listingEth{eth: &fakeEth{n}, transactions: 200}
		require.NoError(t, n.server.RegisterName("eth", eth))
		c := n.inProcess(t, Options{})
		readThree := func(what string, blocks, headers int) {
			t.Helper()
			eth.blocks, eth.headers = 0, 0
			for range 3 {
				want := n.extend()
				got, err := c.Header(t.Context(), Latest)
				require.NoError(t, err, what)
				require.Equal(t, want, got, what)
			}
			require.Equal(t, []int{blocks, headers}, []int{eth.blocks, eth.headers}, what)
		}
		readThree("small blocks", 3, 0)
		eth.transactions = 300
		readThree("large blocks", 1, 3)
		eth.edit = func(h *wireHeader) error { h.Hash = &common.Hash{}; return nil }
		readThree("incomplete headers", 3, 3)

		eth.edit = func(*wireHeader) error { return rpcError{code: codeUnknownMethod, message: "Method not found"} }
		readThree("the method is removed", 3, 1)
		time.Sleep(probePause)
		readThree("the method is still missing", 3, 1)

		eth.edit = func(h *wireHeader) error { h.Hash = &common.Hash{1}; return nil }
		time.Sleep(probePause)
		readThree("the method returns another hash", 3, 1)

		eth.edit = nil
		time.Sleep(probePause)
		readThree("the method is back", 1, 3)

		want := n.extend()
		found, err := c.headersByHash(t.Context(), []common.Hash{want.Hash})
		require.NoError(t, err)
		require.Equal(t, want, found[0].Header)
		require.Equal(t, 4, eth.headers, "the request by hash")
	})
}

func TestIgnoredProbeDelaysAReadBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, release := newFakeNode(t), make(chan struct{})
		defer close(release)
		eth := &listingEth{eth: &fakeEth{n}, transactions: 300, edit: func(*wireHeader) error { <-release; return nil }}
		require.NoError(t, n.server.RegisterName("eth", eth))
		want, start := n.extend(), time.Now()
		got, err := n.inProcess(t, Options{}).Header(t.Context(), Latest)
		require.NoError(t, err)
		require.Equal(t, want, got)
		require.Equal(t, time.Second, time.Since(start), "in virtual time")
	})
}
