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

// answerWait is how long a peer that has just been started may take to answer at all.
const apiWait = 10 * time.Second

// Wait returns when a peer is ready for something: see allegro wait.
func (n *Net) Wait(ctx context.Context, name, what string, timeout time.Duration) error {
	_, err := n.await(ctx, name, what, timeout)
	return err
}

// await is [Net.Wait], and returns what the peer is then.
func (n *Net) await(ctx context.Context, name, what string, timeout time.Duration) (*api.Self, error) {
	deadline := time.Now().Add(timeout)
	self := new(api.Self)
	if done, err := n.awaitAPI(ctx, name, what, timeout, self); done || err != nil {
		return self, err
	}
	// The command knows how to say what is missing.
	return self, n.commandJSON(ctx, name, self, "wait", "--for", what, "--timeout", max(time.Until(deadline), time.Second).String())
}

// answered asks the process of a peer itself, without a program for each question, which would be most of
// what a small network costs at its start. It reports false if the peer did not come so far in time.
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

// openHome opens the home of a peer as its files have it, whatever the environment sets.
func (n *Net) openHome(name string) (*home.Home, error) {
	dir, err := n.Home(name)
	if err != nil {
		return nil, err
	}
	return home.Open(dir, func(string) (string, bool) { return "", false })
}
