package archive_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/disktest"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// remember stores a plan for an unused key.
func (r *run) remember(key byte, tx *fastpay.Tx) fastpay.ID {
	r.w.t.Helper()
	p := &archive.Planned{Order: common.Hash{9}, Envelope: tx.Envelope()}
	kept, err := r.Remember(common.Hash{key}, nil, p)
	require.NoError(r.w.t, err)
	require.True(r.w.t, kept)
	return p.Envelope.ID()
}

// plannedFor returns a key's plan, or nil.
func (r *run) plannedFor(key byte) *archive.Planned {
	r.w.t.Helper()
	p, err := r.Planned(common.Hash{key})
	require.NoError(r.w.t, err)
	return p
}

// A plan is on disk before Remember returns.
func TestPlanOfAKeySurvivesACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		require.Nil(t, r.plannedFor(1))
		r.remember(1, w.tx(0))
		r.crash()
		r = w.start()
		defer r.stop()
		require.Equal(t, &archive.Planned{Order: common.Hash{9}, Envelope: w.tx(0).Envelope()}, r.plannedFor(1))
	})
}

// Replacing a plan requires the current one, and no two keys share a payment.
func TestAKeyIsTakenOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		defer r.stop()
		r.remember(1, w.tx(0))
		first := r.plannedFor(1)
		other := &archive.Planned{Envelope: w.tx(1).Envelope()}
		for _, before := range []*archive.Planned{nil, other} {
			kept, err := r.Remember(common.Hash{1}, before, other)
			require.NoError(t, err)
			require.False(t, kept)
			require.Equal(t, first, r.plannedFor(1))
		}
		alike := r.remember(2, w.tx(0))
		require.NotEqual(t, first.Envelope.ID(), alike)
		require.Equal(t, first.Envelope.ValidBefore-1, r.plannedFor(2).Envelope.ValidBefore)

		kept, err := r.Remember(common.Hash{1}, first, other)
		require.NoError(t, err)
		require.True(t, kept)
		require.Equal(t, other, r.plannedFor(1))
		require.Equal(t, w.tx(0).ID(), r.remember(3, w.tx(0)), "no key owns the payment any more")
	})
}

// Unsubmitted plans are dropped by age and by number, oldest first. Submitted ones are dropped with their payment.
// Metrics count all of them.
func TestKeysGoWithTheArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.retention.Time, w.limits.Open = time.Hour, 2
		r := w.start()
		paid := w.tx(0)
		r.remember(0, paid)
		r.pay(paid)
		r.certify(paid)
		for i := 1; i <= 3; i++ {
			time.Sleep(time.Second)
			r.remember(byte(i), w.tx(i))
		}
		time.Sleep(2 * time.Minute) // retention runs every minute
		synctest.Wait()
		require.NotNil(t, r.plannedFor(0), "it was submitted")
		require.Nil(t, r.plannedFor(1), "the oldest of three")
		require.NotNil(t, r.plannedFor(2))
		require.EqualValues(t, 1, r.metric("allegro_archive_keys_dropped_total"))
		r.stop()

		r = w.start() // recounts the plans
		defer r.stop()
		time.Sleep(10 * time.Minute)
		r.remember(4, w.tx(4))
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		require.Nil(t, r.plannedFor(2))
		require.NotNil(t, r.plannedFor(3))
		time.Sleep(50 * time.Minute)
		synctest.Wait()
		require.Nil(t, r.plannedFor(3), "it is too old")
		require.NotNil(t, r.plannedFor(4))

		r.block(2, 2, paid)
		require.NotNil(t, r.plannedFor(0))
		time.Sleep(62 * time.Minute)
		synctest.Wait()
		require.False(t, r.has(paid))
		require.Nil(t, r.plannedFor(0))
		require.EqualValues(t, 4, r.metric("allegro_archive_keys_dropped_total"))
	})
}

// A plan that waits for the disk delays neither queries nor other plans, and is not returned before it is durable.
func TestPlansShareTheirSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		disk := disktest.Wrap(w.disk)
		w.disk = disk
		r := w.start()
		r.remember(1, w.tx(0))

		release, returned := disk.Hold(), make(chan bool, 3)
		for _, key := range []byte{2, 3} {
			go func() {
				kept, err := r.Remember(common.Hash{key}, nil, &archive.Planned{Envelope: w.tx(int(key)).Envelope()})
				returned <- kept && err == nil
			}()
		}
		synctest.Wait()
		go func() {
			p, err := r.Planned(common.Hash{2})
			returned <- p != nil && err == nil
		}()
		assert.NotNil(t, r.plannedFor(1))
		synctest.Wait()
		assert.Zero(t, len(returned), "no call may return before the sync")
		release()
		require.Equal(t, []bool{true, true, true}, []bool{<-returned, <-returned, <-returned})
	})
}
