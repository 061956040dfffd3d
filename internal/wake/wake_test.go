package wake

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSignalMergesNotifications(t *testing.T) {
	s := NewSignal()
	s.Notify()
	s.Notify()
	require.Len(t, s, 1)
}

func TestBroadcastWakesOnlyEarlierWaiters(t *testing.T) {
	var b Broadcast
	b.Notify()
	first, second := b.Next(), b.Next()
	b.Notify()
	<-first
	<-second
	select {
	case <-b.Next():
		t.Fatal("a later waiter was woken")
	default:
	}
}

func TestWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		start, s := time.Now(), NewSignal()
		s.Notify()
		require.NoError(t, Wait(ctx, s, time.Hour))
		require.Zero(t, time.Since(start))
		require.NoError(t, Wait(ctx, s, time.Hour))
		require.Equal(t, time.Hour, time.Since(start))
		cancel()
		require.ErrorIs(t, Sleep(ctx, time.Hour), context.Canceled)
		require.Equal(t, time.Hour, time.Since(start))
	})
}
