package client

import (
	"context"
	"crypto/ecdsa"
	"os"
	"reflect"
	"sync"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// A failed sync may leave the payment on disk. Pay's error says so and names the payment, which the next start sends.
func TestPaymentOnDiskAfterAFailureGoesOn(t *testing.T) {
	w := newWorld(t, 1)
	disk, mem := &unsyncable{}, vfs.NewMem()
	store := w.store(errorfs.Wrap(mem, disk))
	c := w.client(store)
	w.showBlock(c, 1, 1_000)
	disk.broken.Store(true)
	_, failure := c.Pay(t.Context(), w.order(5))
	require.ErrorContains(t, failure, "it may be on disk")
	_ = store.Close()

	store = w.store(mem)
	defer func() { require.NoError(t, store.Close()) }()
	c = w.client(store)
	resumed := c.sender.Unfinished()
	require.Len(t, resumed, 1, "the write reached this disk, only its sync failed")
	require.ErrorContains(t, failure, resumed[0].Tx.ID().Hex())
}

// Concurrent payments of one wallet get consecutive slots, share syncs, and all survive a restart.
func TestManyPayAtOnce(t *testing.T) {
	const accounts, each = 5, 20
	w := newWorld(t, 1)
	syncs, mem := &syncCounter{}, vfs.NewCrashableMem()
	store := w.store(errorfs.Wrap(mem, syncs))
	cfg := w.config(store)
	payers := []common.Address{crypto.PubkeyToAddress(cfg.Key.PublicKey)}
	for i := 1; i < accounts; i++ {
		cfg.Accounts = append(cfg.Accounts, w.account(i))
		payers = append(payers, crypto.PubkeyToAddress(w.account(i).PublicKey))
	}
	c, err := New(cfg)
	require.NoError(t, err)
	c.guard.source = noHistory{}
	t.Cleanup(func() { require.NoError(t, c.node.Close()) })
	w.showBlock(c, 1, 1_000)
	before := syncs.count()
	var g sync.WaitGroup
	for _, from := range payers {
		for range each {
			g.Go(func() {
				order := w.order(1)
				order.From = from
				_, err := c.Pay(t.Context(), order)
				require.NoError(t, err)
			})
		}
	}
	g.Wait()
	require.Less(t, syncs.count()-before, accounts*each)

	left := w.store(mem.CrashClone(vfs.CrashCloneCfg{}))
	require.NoError(t, store.Close())
	defer func() { require.NoError(t, left.Close()) }()
	again := w.client(left)
	for _, from := range payers {
		prev := fastpay.Lane{ChainID: 1337, Asset: asset, Sender: from}.Genesis()
		slots := 0
		for _, p := range again.sender.Unfinished() {
			if p.Tx.Sender() == from {
				env := p.Tx.Envelope()
				require.Equal(t, prev, env.Prev)
				require.EqualValues(t, slots, env.Seq)
				prev, slots = p.Tx.ID(), slots+1
			}
		}
		require.Equal(t, each, slots)
	}
}

// An order from an unknown account is rejected before anything is signed.
func TestOnlyOwnAccountsPay(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	cfg := w.config(store)
	cfg.Accounts = []*ecdsa.PrivateKey{cfg.Key} // a duplicate
	c, err := New(cfg)
	require.NoError(t, err)
	c.guard.source = noHistory{}
	t.Cleanup(func() { require.NoError(t, c.node.Close()) })
	w.showBlock(c, 1, 1_000)
	order := w.order(1)
	order.From = common.Address{7}
	_, err = c.Pay(t.Context(), order)
	require.ErrorIs(t, err, ErrUnknownAccount)
	order.From = c.Address()
	_, err = c.Pay(t.Context(), order)
	require.NoError(t, err)
}

// The comment of an alias lists its fields, because go doc does not show them.
func TestAliasesShowTheirFields(t *testing.T) {
	source, err := os.ReadFile("pay.go")
	require.NoError(t, err)
	for _, alias := range []any{Order{}, Parents{}} {
		want := ""
		for _, f := range reflect.VisibleFields(reflect.TypeOf(alias)) {
			want += `//\t\t` + f.Name + ` .*\n`
		}
		require.Regexp(t, want+`//\t}\ntype `+reflect.TypeOf(alias).Name()+" = ", string(source))
	}
}

// syncCounter counts the syncs of the write-ahead log.
type syncCounter struct {
	mu sync.Mutex
	n  int
}

func (s *syncCounter) MaybeError(op errorfs.Op) error {
	switch op.Kind {
	case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.n++
	}
	return nil
}

func (s *syncCounter) String() string { return "syncs" }

func (s *syncCounter) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.n
}

func TestCanceledCallDoesNotPay(t *testing.T) {
	w := newWorld(t, 1)
	c := startOn(t, w, vfs.NewMem())
	first, err := c.Pay(t.Context(), w.order(1))
	require.NoError(t, err)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for range 1_000 { // a select chooses at random between a free lock and an ended context
		_, err := c.Pay(canceled, w.order(1))
		require.ErrorIs(t, err, context.Canceled)
	}
	second, err := c.Pay(t.Context(), w.order(1))
	require.NoError(t, err)
	tx, _ := c.replica.Tx(second)
	require.Equal(t, first, tx.Envelope().Prev)
}
