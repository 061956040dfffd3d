package tempo

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// limited returns one client for each kind of connection to a node that accepts at most the given number of calls per
// request.
func limited(t *testing.T, n *fakeNode, most int) map[string]*Chain {
	n.server.SetBatchLimits(most, 1<<20)
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Upgrade") != "" {
			n.server.WebsocketHandler(nil).ServeHTTP(w, r)
			return
		}
		n.server.ServeHTTP(w, r)
	})
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	clients := map[string]*Chain{
		"connection": New(rpc.DialInProc(n.server), Options{}),
		"in process": NewInProcess(handler, rpc.DialInProc(n.server), Options{}),
	}
	for _, scheme := range []string{"http", "ws"} {
		c, err := Dial(t.Context(), scheme+"://"+server.Listener.Addr().String(), Options{})
		require.NoError(t, err)
		clients[scheme] = c
	}
	for _, c := range clients {
		t.Cleanup(c.Close)
	}
	return clients
}

// Reading many lanes gives the same results as reading each alone, in far fewer requests, even if the node accepts only
// small batches.
func TestAccounts(t *testing.T) {
	n := newFakeNode(t)
	for i := range byte(60) {
		n.extend(payment{from: account(i % 30), to: account(40), amount: uint64(i)}, payment{from: account(i % 30), to: account(41), amount: 1, reverts: i%7 == 0})
	}
	n.finalize(60)
	var lanes []tx76.Lane
	for i := range byte(50) {
		lanes = append(lanes, tx76.Lane{Owner: account(i), NonceKey: laneKey})
	}
	var owners []common.Address
	for _, lane := range lanes {
		owners = append(owners, lane.Owner)
	}
	single := n.inProcess(t, Options{})
	block := n.head()
	var want []Account // the results of single reads
	for _, lane := range lanes {
		a, err := single.Account(t.Context(), block, token, lane.Owner, laneKey)
		require.NoError(t, err)
		want = append(want, a)
	}
	lanes = append(lanes, tx76.Lane{Owner: account(1)})
	for _, most := range []int{1, 7, 1000} {
		for name, c := range limited(t, n, most) {
			t.Run(name, func(t *testing.T) {
				accounts, errs := c.Accounts(t.Context(), block, token, lanes)
				balances, nonces, last, _ := c.AccountsAt(t.Context(), block.Number, block.Hash, token, lanes)
				read, err := c.NoncesAt(t.Context(), block.Number, block.Hash, lanes[:50])
				require.NoError(t, err)
				held, err := c.BalancesAt(t.Context(), block.Number, block.Hash, token, owners)
				require.NoError(t, err)
				for i, want := range want {
					require.Equal(t, want.Balance, held[i])
					require.NoError(t, errs[i])
					require.Equal(t, want, accounts[i])
					require.Equal(t, want, Account{Balance: balances[i], Nonce: nonces[i], Last: last[i]})
					require.Equal(t, want.Nonce, read[i])
				}
				require.ErrorIs(t, errs[50], errProtocolNonce)
			})
		}
	}
}

// Outcomes share one search, and a missing one does not affect the others.
func TestOutcomesAt(t *testing.T) {
	n := newFakeNode(t)
	for i := range byte(40) {
		n.extend(payment{from: account(i % 4), to: account(9), amount: 1})
	}
	n.extendBy(2000)
	n.finalize(100)
	c := n.inProcess(t, Options{})
	var slots []tx76.Slot
	for _, o := range n.outcomes(1, 40) {
		slots = append(slots, o.Slot())
	}
	gone := tx76.Slot{Lane: tx76.Lane{Owner: account(7), NonceKey: laneKey}, Nonce: 3}
	slots = append(slots, gone, slots[0])
	head := n.head()
	outcomes, errs := c.OutcomesAt(t.Context(), head.Number, head.Hash, slots)
	require.LessOrEqual(t, n.count("eth_getLogs"), 3, "as many as one search takes")
	for i, slot := range slots {
		if slot == gone {
			require.ErrorIs(t, errs[i], ErrUnavailable)
			require.Nil(t, outcomes[i])
			continue
		}
		require.NoError(t, errs[i])
		require.Equal(t, n.outcomes(1, 40)[i%41], *outcomes[i])
	}
}

// Each transaction gets its own result, and the node receives them in order.
func TestSendAll(t *testing.T) {
	for _, most := range []int{1, 7, 1000} {
		n := newFakeNode(t)
		for name, c := range limited(t, n, most) {
			t.Run(name, func(t *testing.T) {
				var raws [][]byte
				var want []hexutil.Bytes
				for i := range 250 {
					raws = append(raws, []byte{0x76, byte(i), byte(i >> 8)})
				}
				calls := 0
				n.script(func() {
					n.sent = nil
					n.fail = func(method string) error {
						n.mu.Lock()
						defer n.mu.Unlock()
						calls++
						switch calls % 10 {
						case 3:
							return rpcError{code: -32000, message: "already known"}
						case 7:
							return rpcError{code: -32003, message: "insufficient fee token balance"}
						}
						return nil
					}
				})
				hashes, errs := c.SendAll(t.Context(), raws)
				require.Len(t, errs, len(raws))
				for i, raw := range raws {
					require.Equal(t, crypto.Keccak256Hash(raw), hashes[i])
					switch (i + 1) % 10 {
					case 3:
						require.ErrorIs(t, errs[i], ErrCheckNonce)
					case 7:
						require.ErrorIs(t, errs[i], ErrRefused)
					default:
						require.NoError(t, errs[i])
						want = append(want, raw)
					}
				}
				n.script(func() { require.Equal(t, want, n.sent) })
			})
		}
	}
}

// After a request without a response, the remaining transactions are not sent.
func TestSendAllToANodeThatFails(t *testing.T) {
	n := newFakeNode(t)
	n.fail = func(string) error {
		n.mu.Lock()
		defer n.mu.Unlock()
		if len(n.sent) == maxBatch-1 {
			return rpcError{code: codeLimitExceeded, message: "too many requests"}
		}
		return nil
	}
	raws := make([][]byte, 3*maxBatch)
	for i := range raws {
		raws[i] = []byte{0x76, byte(i), byte(i >> 8)}
	}
	_, errs := n.inProcess(t, Options{}).SendAll(t.Context(), raws)
	for i, err := range errs {
		require.Equal(t, i >= maxBatch-1, errors.Is(err, ErrUnreachable), "%d: %v", i, err)
	}
	require.Equal(t, maxBatch, n.count("eth_sendRawTransaction"))
	_, errs = n.inProcess(t, Options{}).SendAll(t.Context(), nil)
	require.Empty(t, errs)
}
