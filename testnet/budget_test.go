//go:build e2e

package testnet_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// costs has a value for each of costNames.
type costs [len(costNames)]float64

var costNames = [...]string{"allocations", "KiB allocated", "bytes stored", "syncs", "messages", "signature checks", "chain calls"}

// TestBudgets limits the work of all peers for one payment, from its order until the payee's program has its final message.
// go test -v prints the current costs. The budgets leave room for the order of goroutines, which changes the costs by a few
// percent. Lower a budget when a change saves work.
//
// The test is not parallel, because allocations are counted for the whole process.
func TestBudgets(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))  // the sizes of batches must not depend on the machine
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection empties pools and caches
	for _, tc := range []struct {
		lane        netfile.Lane
		atOnce      int
		down        int // validators: 0 or 1
		aggregators int
		dependent   bool // see [meteredNet.pay]
		budget      costs
	}{
		{netfile.PaymentLane, 1, 0, 0, false, costs{9_900, 730, 10_500, 8, 25, 19.9, 7.4}},
		{netfile.PaymentLane, 64, 0, 0, false, costs{790, 125, 8_400, 0.32, 0.7, 6, 1.3}},
		{netfile.PaymentLane, 64, 1, 0, false, costs{1_030, 158, 8_400, 0.32, 0.55, 5, 1.45}},
		{netfile.PaymentLane, 1, 0, 1, false, costs{13_700, 980, 18_500, 12, 67, 30.9, 8.3}},
		{netfile.PaymentLane, 64, 0, 1, false, costs{1_100, 172, 18_000, 0.43, 1.25, 7.1, 1.3}},
		{netfile.VaultLane, 1, 0, 0, false, costs{11_300, 860, 10_500, 9, 25, 19.9, 6.7}},
		{netfile.VaultLane, 64, 0, 0, false, costs{835, 146, 8_800, 0.34, 0.7, 6, 0.2}},
		{netfile.PaymentLane, 64, 0, 0, true, costs{1_080, 168, 9_800, 0.37, 0.75, 6.3, 1.9}},
		{netfile.VaultLane, 64, 0, 0, true, costs{1_370, 228, 9_800, 0.41, 0.75, 6.3, 0.3}},
	} {
		name := fmt.Sprintf("%s, %d at once, %d down, %d aggregators, dependent %t", tc.lane, tc.atOnce, tc.down, tc.aggregators, tc.dependent)
		t.Run(name, func(t *testing.T) {
			runtime.GC()
			inBubble(t, func(t *testing.T, ctx context.Context) {
				const rounds = 16
				n := startMetered(t, ctx, tc.lane, tc.atOnce, tc.aggregators)
				defer n.close(t)
				n.dependent = tc.dependent
				if tc.down > 0 {
					require.NoError(t, n.Remove("grace"))
				}
				n.payRounds(t, ctx, 2) // an account's first payments cost more
				before := n.costs(t)
				payments := n.payRounds(t, ctx, rounds)
				for i, total := range n.costs(t) {
					each := (total - before[i]) / float64(payments)
					t.Logf("%s: %.2f", costNames[i], each)
					assert.Positive(t, each, "%s are not counted", costNames[i])
					assert.LessOrEqual(t, each, tc.budget[i], "%s per payment", costNames[i])
				}
			})
		})
	}
}

// meteredNet has four validators, and counts the work for payments from Alice's accounts to Bob.
type meteredNet struct {
	*virtual
	payers, relays  []common.Address // further accounts of Alice and of Bob
	dependent       bool
	accepted, final chan struct{} // the payees' messages
	stored, syncs   atomic.Int64  // of all write-ahead logs
	calls           atomic.Int64  // to the chain's nodes
	dialed          atomic.Int64  // connections to those nodes
}

func startMetered(t *testing.T, ctx context.Context, lane netfile.Lane, payers, aggregators int) *meteredNet {
	const enough = 1 << 20 // the elements take no memory
	n := &meteredNet{accepted: make(chan struct{}, enough), final: make(chan struct{}, enough)}
	n.virtual = startReady(t, ctx, 1, func(cfg *testnet.Config) {
		cfg.Validators, cfg.Aggregators, cfg.Lane, cfg.BlockTime = 4, aggregators, lane, time.Second
		cfg.Clients, cfg.MoreAccounts = cfg.Clients[:2], payers
		for _, key := range cfg.MoreKeys("alice") {
			n.payers = append(n.payers, crypto.PubkeyToAddress(key.PublicKey))
		}
		for _, key := range cfg.MoreKeys("bob") {
			n.relays = append(n.relays, crypto.PubkeyToAddress(key.PublicKey))
		}
		cfg.FS = func(string) vfs.FS { return meteredDisk{vfs.NewMem(), n} }
		cfg.EditClient = func(_ string, c *client.Config) {
			c.Policy, c.Deliverer = acceptance.Policy{{At: fastpay.StageCertified}}, n
		}
		cfg.DialEmbedded = func(_ string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
			return tempo.NewInProcess(n.countCalls(chain.Handler()), chain.Client(), options)
		}
	})
	return n
}

// countCalls counts JSON-RPC calls without decoding them, which would dominate the allocations.
//
// Each peer's calls have a slightly different latency, so that peers read a block one after the other. They share pools of
// large buffers, and the allocations would otherwise depend on how many peers happen to hold one at once.
func (n *meteredNet) countCalls(node http.Handler) http.Handler {
	latency := time.Microsecond + time.Duration(n.dialed.Add(1))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(latency)
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		n.calls.Add(int64(bytes.Count(body, []byte(`"method"`))))
		r.Body = io.NopCloser(bytes.NewReader(body))
		node.ServeHTTP(w, r)
	})
}

// Deliver implements [orders.Deliverer].
func (n *meteredNet) Deliver(_ context.Context, _ fastpay.ID, m orders.Message) error {
	switch m.Kind {
	case orders.KindAccepted:
		n.accepted <- struct{}{}
	case orders.KindFinal:
		n.final <- struct{}{}
	}
	return nil
}

// payRounds makes all payers pay at once in each round, and returns the number of payments when all are final.
func (n *meteredNet) payRounds(t *testing.T, ctx context.Context, rounds int) int {
	await := func(messages chan struct{}, count int) {
		for range count {
			select {
			case <-messages:
			case <-ctx.Done():
				t.Fatal("a message is missing")
			}
		}
		synctest.Wait()
	}
	perRound := len(n.payers)
	if n.dependent {
		perRound *= 2
	}
	for range rounds {
		var paying errgroup.Group
		for i := range n.payers {
			paying.Go(func() error { return n.pay(ctx, i) })
		}
		require.NoError(t, paying.Wait())
		await(n.accepted, perRound)
	}
	await(n.final, rounds*perRound)
	return rounds * perRound
}

// pay makes a payer pay Bob. With dependent payments it pays its relay instead, which cites the QC to pay Alice.
func (n *meteredNet) pay(ctx context.Context, payer int) error {
	alice, bob := n.Peer("alice").Client, n.Peer("bob").Client
	order := client.Order{From: n.payers[payer], To: bob.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(1)}
	if !n.dependent {
		_, err := alice.Pay(ctx, order)
		return err
	}
	order.To = n.relays[payer]
	parent, err := alice.Pay(ctx, order)
	if err != nil {
		return err
	}
	if _, err := bob.Wait(ctx, parent, fastpay.StageCertified); err != nil {
		return err
	}
	order.From, order.To, order.Parents = order.To, alice.Address(), client.Parents{IDs: []fastpay.ID{parent}}
	_, err = bob.Pay(ctx, order)
	return err
}

// costs returns the totals so far.
func (n *meteredNet) costs(t *testing.T) costs {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	var messages, checks float64
	for _, p := range n.Peers {
		for _, name := range []string{"allegro_gossip_messages_total", "allegro_submit_requests_total", "allegro_sync_requests_total"} {
			messages += metric(t, p, name, nil)
		}
		checks += metric(t, p, "allegro_signature_checks_total", nil)
	}
	return costs{
		float64(memory.Mallocs), float64(memory.TotalAlloc) / 1024, float64(n.stored.Load()), float64(n.syncs.Load()),
		messages, checks, float64(n.calls.Load()),
	}
}

// meteredDisk counts the writes to a store's write-ahead logs.
type meteredDisk struct {
	vfs.FS
	net *meteredNet
}

func (d meteredDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return meteredLog{f, d.net}, nil
}

func (d meteredDisk) ReuseForWrite(old, name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := d.Remove(old); err != nil {
		return nil, err
	}
	return d.Create(name, category)
}

// meteredLog discards its data, which only a restart would read.
type meteredLog struct {
	vfs.File
	net *meteredNet
}

func (f meteredLog) Write(data []byte) (int, error) {
	f.net.stored.Add(int64(len(data)))
	return len(data), nil
}

func (f meteredLog) SyncData() error {
	f.net.syncs.Add(1)
	return nil
}
