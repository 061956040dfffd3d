package client

import (
	"crypto/sha256"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// allow sets the daily limit and asserts its unused part.
func (s *shop) allow(limit, wantLeft uint64) {
	s.t.Helper()
	s.cfg.DailyLimit = map[common.Address]uint256.Int{asset: *uint256.NewInt(limit)}
	_, left, err := s.allowance.Left(asset)
	require.NoError(s.t, err)
	require.Equal(s.t, wantLeft, left.Uint64())
}

func TestAllowanceHoldsForManyAtOnceAndOverACrash(t *testing.T) {
	s := newShop(t)
	s.allow(22, 22)
	for _, want := range []struct{ made, repeated int32 }{{4, 4}, {0, 8}} {
		var g sync.WaitGroup
		var made, repeated atomic.Int32
		for i := range 30 {
			g.Go(func() {
				switch _, before, err := s.allowance.Pay(t.Context(), fmt.Sprint(i/2), s.w.order(5)); {
				case err != nil:
					assert.Equal(t, &LimitError{asset, *uint256.NewInt(2)}, err)
				case before:
					repeated.Add(1)
				default:
					made.Add(1)
				}
			})
		}
		g.Wait()
		require.Equal(t, want.made, made.Load())
		require.Equal(t, want.repeated, repeated.Load())
		s.crash()
		s.allow(22, 2)
	}
	s.allow(10, 0)
	s.clock.Store(24*3600 - 1)
	s.allow(22, 2)
	s.clock.Add(1)
	s.allow(22, 22)
}

func TestAllowanceCountsPaymentsThatCanExecute(t *testing.T) {
	s := newShop(t)
	_, _, err := s.allowance.Pay(t.Context(), "a", s.w.order(1))
	require.ErrorAs(t, err, new(*LimitError), "without a limit nothing is paid")
	s.allow(1_000, 1_000)
	_, _, err = s.allowance.Pay(t.Context(), "a", s.w.order(0))
	require.Error(t, err)
	require.Empty(t, s.allowance.charges)

	id, _, err := s.allowance.Pay(t.Context(), "a", s.w.order(5))
	require.NoError(t, err)
	_, _, err = s.allowance.Pay(t.Context(), "a", s.w.order(6))
	require.ErrorIs(t, err, ErrKeyReused)
	s.allow(1_000, 995)
	s.block(paid(t, s.Client, id), false, true)
	s.allow(1_000, 1_000)
}

func TestAllowanceCountsItsRefundsOnce(t *testing.T) {
	s := newShop(t)
	s.addInvoice("A", 0)
	s.receive(1, 10, "A")
	s.allow(7, 7)
	_, _, err := s.allowance.Refund(t.Context(), RefundOrder{Invoice: "A"})
	require.ErrorAs(t, err, new(*LimitError))
	s.refund(RefundOrder{Invoice: "A", Amount: uint256.NewInt(4)}, false)
	s.allow(7, 7)
	for _, want := range []bool{false, true} {
		_, before, err := s.allowance.Refund(t.Context(), RefundOrder{Invoice: "A"})
		require.NoError(t, err)
		require.Equal(t, want, before)
		s.crash()
		s.allow(7, 1)
	}
}

// An unrelated sync stores one charge together with its payment, and another one without it.
func TestAllowanceCountsStoredPayments(t *testing.T) {
	s := newShop(t)
	s.allow(20, 20)
	_, err := s.allowance.reserve(common.Hash{1}, new(s.w.order(3)))
	require.NoError(t, err)
	var disk *vfs.MemFS
	s.journal.commit = func([]entry) error {
		err := s.commit(nil)
		disk = s.disk.CrashClone(vfs.CrashCloneCfg{})
		return err
	}
	_, _, err = s.allowance.Pay(t.Context(), "a", s.w.order(5))
	require.NoError(t, err)
	s.allow(20, 12)
	s.start(disk)
	s.allow(20, 15)
}

// A payment checks the earlier ones only once per second, or if it would otherwise be refused.
func TestAllowanceSweepsOnlyWhenNecessary(t *testing.T) {
	s := newShop(t)
	s.allow(12, 12)
	pay := func(key string, units uint64) (fastpay.ID, error) {
		id, _, err := s.allowance.Pay(t.Context(), key, s.w.order(units))
		return id, err
	}
	payAndFail := func(key string, units uint64) {
		id, err := pay(key, units)
		require.NoError(t, err)
		s.block(paid(t, s.Client, id), false, true)
		s.clock.Add(-1) // the block has advanced it
		s.planner.Pin(fastpay.Block{Number: s.height + 1, Time: 1_000}, nil, false, s.now())
	}
	payAndFail("a", 5)
	payAndFail("b", 5)
	require.Len(t, s.allowance.charges, 2)
	payAndFail("c", 5)
	require.Len(t, s.allowance.charges, 1, "the limit required a sweep")
	s.clock.Add(1)
	_, err := pay("d", 1)
	require.NoError(t, err)
	require.Len(t, s.allowance.charges, 1, "a second has passed")

	s.crash()
	s.cfg.DailyLimit = map[common.Address]uint256.Int{asset: *uint256.NewInt(1)}
	_, err = pay("e", 1)
	require.ErrorAs(t, err, new(*LimitError), "the first payment of a run counts the stored charges")
}

// After a restart, the allowance does not read the payments that an earlier run has seen finalized.
func TestAllowanceStoresThatAPaymentIsFinal(t *testing.T) {
	s := newShop(t)
	s.allow(20, 20)
	id, _, err := s.allowance.Pay(t.Context(), "a", s.w.order(5))
	require.NoError(t, err)
	s.block(paid(t, s.Client, id), true, true)
	s.allow(20, 15)
	require.NoError(t, s.commit(nil))
	s.crash()
	s.allow(20, 15)
	require.Zero(t, s.allowance.charges[sha256.Sum256([]byte("a"))].payment)
	s.clock.Add(24 * 3600)
	s.allow(20, 20)
}
