package daemon

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/otlp"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// Check reports the first fault in a home for which its peer would not start, and returns its
// network file. A home that has none yet is good: the file is nil then. The account is opened if
// the config names a file with its password.
func Check(h *home.Home) (*netfile.File, error) {
	in, err := h.Inputs(time.Now)
	if err != nil {
		return nil, err
	}
	if err := h.CheckLog(); err != nil {
		return nil, err
	}
	if h.Config().ServesAPI() {
		if _, err := h.Tokens(); err != nil {
			return nil, err
		}
	}
	spans, err := openSpans(context.Background(), h, "")
	if err != nil {
		return nil, err
	}
	spans.Close()
	if err := in.ReadNetwork(h); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if in.Account == nil {
		return in.File, nil
	}
	password, named, err := h.Password()
	if err != nil {
		return nil, err
	}
	if !named {
		_, err := h.AccountFile(*in.Account)
		return in.File, err
	}
	return in.File, in.OpenAccount(h, func(common.Address) (string, error) { return password, nil })
}

// openSpans returns the export of a peer's spans; nil unless the environment wants one. Nobody is
// called for it.
func openSpans(ctx context.Context, h *home.Home, version string) (*otlp.Export, error) {
	node := h.Config().Node
	return otlp.Open(ctx, otlp.Peer{Name: node.Name, Role: string(node.Role), Version: version})
}
