package processes

import (
	"context"
	"errors"
	"net/url"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// apiWait is the time within which a newly started peer must respond.
const apiWait = 10 * time.Second

// Wait waits until a peer meets a condition of allegro wait --for.
func (n *Net) Wait(ctx context.Context, name, what string, timeout time.Duration) error {
	_, err := n.await(ctx, name, what, timeout)
	return err
}

// await is like [Net.Wait], and also returns the peer's state.
func (n *Net) await(ctx context.Context, name, what string, timeout time.Duration) (*api.Self, error) {
	deadline := time.Now().Add(timeout)
	self := new(api.Self)
	if done, err := n.awaitAPI(ctx, name, what, timeout, self); done || err != nil {
		return self, err
	}
	// The command's error explains why the peer is not ready.
	return self, n.commandJSON(ctx, name, self, "wait", "--for", what, "--timeout", max(time.Until(deadline), time.Second).String())
}

// awaitAPI waits through the peer's control socket, because starting a program for each request would dominate the
// startup of a small network. It returns false if the peer did not meet the condition in time.
func (n *Net) awaitAPI(ctx context.Context, name, what string, timeout time.Duration, into *api.Self) (bool, error) {
	h, err := n.openHome(name)
	if err != nil {
		return false, err
	}
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		if running, err := h.Running(); err == nil {
			client := api.Dial(running.API)
			err := client.Get(waiting, api.RouteWait, "", url.Values{"for": {what}, "timeout": {timeout.String()}}, into)
			client.Close()
			if err == nil || !errors.Is(err, api.ErrUnreachable) {
				return err == nil, ctx.Err()
			}
		}
		if wake.Sleep(waiting, pollInterval) != nil {
			return false, ctx.Err()
		}
	}
}

// openHome opens a peer's home directory, ignoring settings in the environment.
func (n *Net) openHome(name string) (*home.Home, error) {
	dir, err := n.Home(name)
	if err != nil {
		return nil, err
	}
	return home.Open(dir, func(string) (string, bool) { return "", false })
}
