package inspect

import (
	"cmp"
	"context"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
)

// awaitPeer connects to the home's peer, and waits up to timeout for it to start. Unlike a [cli.Session], it never
// starts a temporary peer.
func awaitPeer(ctx context.Context, h *home.Home, timeout time.Duration) (*api.Client, error) {
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client, err := cli.AwaitRunning(waiting, h)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), cli.NotRunningError(h, timeout))
	}
	return client, nil
}
