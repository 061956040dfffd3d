package processes

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
)

// CPUProfile samples a running peer for the whole seconds of a duration, and returns the profile in pprof's format.
func (n *Net) CPUProfile(ctx context.Context, name string, d time.Duration) ([]byte, error) {
	h, err := n.openHome(name)
	if err != nil {
		return nil, err
	}
	running, err := h.Running()
	if err != nil {
		return nil, err
	}
	client := api.Dial(running.API)
	defer client.Close()
	return client.Raw(ctx, api.RouteProfile, "cpu", url.Values{"seconds": {strconv.Itoa(int(d / time.Second))}})
}
