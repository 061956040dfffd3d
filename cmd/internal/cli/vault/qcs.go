package vault

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/daemon"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
)

// homeQCs reads QCs from the home's running peer, or else from its store. It contacts no other peer. A read error is
// not fatal, because the QCs on the command line may suffice; close reports it.
type homeQCs struct {
	client *vaultClient
	opened bool
	peer   *api.Client
	stored *daemon.Stored
	err    error
}

func (v *vaultClient) homeQCs() *homeQCs { return &homeQCs{client: v} }

// get implements [vault.QCSource].
func (h *homeQCs) get(ctx context.Context, id fastpay.ID) (qc *fastpay.QC) {
	if h.err == nil {
		qc, h.err = h.read(ctx, id)
	}
	return qc
}

func (h *homeQCs) read(ctx context.Context, id fastpay.ID) (_ *fastpay.QC, err error) {
	own, rules := h.client.home, h.client.rules
	if !h.opened {
		h.opened = true
		if h.peer, err = cli.DialRunning(ctx, own); err == nil && h.peer == nil && own.Config().Node.Role == p2p.RoleClient {
			h.stored, err = daemon.OpenStored(own, rules, home.CommandName(os.Args))
		}
	}
	switch {
	case h.stored != nil:
		return h.stored.QC(id), nil
	case h.peer == nil:
		return nil, err
	}
	var file json.RawMessage
	err = h.peer.Get(ctx, api.RouteQC, id.String(), url.Values{"held": {"true"}}, &file)
	if answer, ok := errors.AsType[*api.Error](err); ok && answer.Code == api.CodeNotFound {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return rules.ParseQCFile(file)
}

func (h *homeQCs) close() {
	if h.peer != nil {
		h.peer.Close()
	}
	if h.stored != nil {
		h.err = errors.Join(h.err, h.stored.Close())
	}
	if h.err != nil {
		fmt.Fprintf(h.client.cmd.Root().ErrWriter, "allegro: could not read all QCs in home %s: %s\n", h.client.home.Dir(), format.Printable(h.err.Error()))
	}
}
