//go:build e2e

package home

import (
	"context"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p"
)

// A long-running peer waits for a short-lived command, but not for another long-running peer.
func TestPeerWaitsForACommand(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	command, err := h.Lock("allegro pay")
	require.NoError(t, err)
	require.NoError(t, h.Override("log.format", "json", "--log-format"))
	waited := 0
	peer, err := h.LockForPeer(t.Context(), "allegro client run", func(holder Holder) {
		waited++
		if holder.PID != os.Getpid() || holder.Command != "allegro pay" {
			t.Errorf("waits for %s", holder)
		}
		if wanted, err := h.HasWaiter(); !wanted || err != nil {
			t.Errorf("the command does not see that a peer waits: %v", err)
		}
		for key, text := range map[string]string{"log.level": "debug", "log.format": "text"} {
			if _, err := h.Set(key, text); err != nil {
				t.Error(err)
			}
		}
		if err := command.Free(); err != nil {
			t.Error(err)
		}
	})
	if err != nil || waited != 1 {
		t.Fatalf("waited for %d commands: %v", waited, err)
	}
	if got := h.Config().Log; got != (Log{"debug", LogJSON, ""}) {
		t.Errorf("the edit or the flag was not applied: %+v", got)
	}
	if wanted, err := h.HasWaiter(); wanted || err != nil {
		t.Errorf("a peer still waits: %v", err)
	}
	nobody := func(holder Holder) { t.Errorf("waits for %s", holder) }
	_, err = h.LockForPeer(t.Context(), "allegro client run", nobody)
	wantError(t, err, ErrInUse, "is in use by pid", "(allegro client run, since")
	_, err = h.Lock("allegro pay")
	wantError(t, err, ErrInUse, "(allegro client run, since")
	require.NoError(t, peer.Free())

	// The wait can be cancelled.
	if command, err = h.Lock("allegro pay"); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	_, err = h.LockForPeer(ctx, "allegro client run", func(Holder) { stop() })
	wantError(t, err, context.Canceled)
	if err := command.Free(); err != nil {
		t.Error(err)
	}
}
