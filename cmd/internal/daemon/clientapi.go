package daemon

import (
	"context"
	"fmt"
	"net"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/internal/walletapi"
)

// listenClientAPI opens the port of a client's HTTP API; nil if that is not served.
func (d *Daemon) listenClientAPI(ctx context.Context) (net.Listener, error) {
	if d.clientAPI == nil {
		return nil, nil
	}
	address := d.home.Config().API.Listen
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("the HTTP API cannot be served on %s, choose another address with api.listen: %w", address, err)
	}
	if at, ok := listener.Addr().(*net.TCPAddr); ok && !at.IP.IsLoopback() {
		logger.Warnw("other machines can reach the HTTP API, and its tokens travel unencrypted: use a proxy with TLS or a tunnel", "listen", address)
	}
	d.apiURL = aggregator.URL(listener.Addr())
	return listener, nil
}

// buildClientAPI makes a client's HTTP API. A peer that one command has started for the moment has none.
func (d *Daemon) buildClientAPI() (err error) {
	if !d.home.Config().ServesAPI() || d.opts.Momentary {
		return nil
	}
	cfg := d.clientAPIConfig()
	if cfg.Tokens, err = d.home.Tokens(); err == nil {
		d.clientAPI, err = walletapi.New(cfg)
	}
	return err
}

func (d *Daemon) clientAPIConfig() walletapi.Config {
	return walletapi.Config{
		Client: d.client, File: d.File, Hosts: d.home.Config().API.Hosts, Now: d.opts.Now, Registerer: d.registry,
		Describe: walletapi.Describer{Invoice: d.invoiceDocument, WholeInvoice: d.wholeInvoiceDocument, Order: d.orderDocument, Payment: d.payment},
	}
}
