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

// Check returns a home's network file, or the first problem that would keep its peer from starting. A missing network
// file is not a problem: the result is then nil. The account is opened if the configuration names a password file.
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
	return in.File, in.OpenAccount(context.Background(), h, func(common.Address) (string, error) { return password, nil }, false)
}

// openSpans returns the exporter for a peer's traces, or nil unless the environment enables it. It does not connect.
func openSpans(ctx context.Context, h *home.Home, version string) (*otlp.Export, error) {
	node := h.Config().Node
	return otlp.Open(ctx, otlp.Peer{Name: node.Name, Role: string(node.Role), Version: version})
}
