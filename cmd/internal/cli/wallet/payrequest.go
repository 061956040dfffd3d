package wallet

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// readRequest reads the payment request that a command line asks to pay, and refuses what
// the home's network file, account and the machine's clock speak against. The peer looks at
// it again, with the time of the chain.
func readRequest(cmd *cli.Command, h *home.Home, uri string) (*request.Request, error) {
	for _, name := range []string{"to", "asset", "note"} {
		if cmd.IsSet(name) {
			return nil, cli.Usagef("--%s cannot be combined with a payment request, which already specifies it: leave out --%s", name, name)
		}
	}
	r, err := request.Parse(uri)
	if err != nil {
		return nil, cli.WithHint(cli.Usage(err), requestHint(uri))
	}
	file, err := h.Network()
	if err != nil {
		return nil, cli.HomeError(err)
	}
	payer := request.Payer{Network: file.Digest(), Account: common.Address(h.Config().Client.Account), Clock: uint64(time.Now().Unix())}
	for _, a := range file.Assets {
		payer.Assets = append(payer.Assets, common.Address(a.Address))
	}
	if err := payer.Check(&r); errors.Is(err, request.ErrOtherNetwork) {
		return nil, cli.WithHint(cli.Usagef("%w (%s)", err, h.NetworkPath()), "pay from a home in the request's network, or get that network's file from the payee")
	} else if err != nil {
		return nil, cli.Usage(err)
	}
	if cmd.IsSet("amount") {
		return &r, checkAmount(file, &r, cmd.String("amount"))
	}
	return &r, nil
}

// requestHint is what to do about an argument that is no payment request: a shell takes what
// stands behind an & for another command, so that only the beginning has come.
func requestHint(arg string) string {
	if !strings.Contains(strings.ToLower(arg), "allegro:") {
		return "to pay an account, use --to ACCOUNT --amount AMOUNT"
	}
	return "copy the whole request again, and put it in quotes: 'allegro:0x…'"
}

// sameAmount refuses an amount that is not the one that a request asks for.
func checkAmount(file *netfile.File, r *request.Request, text string) error {
	asset, _ := file.AssetByAddress(r.Asset) // it was found before
	units, err := netfile.ParseAmount(text, asset.Decimals)
	if err != nil {
		return cli.Usagef("--amount: %w", err)
	}
	if units != r.Amount {
		return cli.Usagef("the payment request is for %s %s, but --amount is %s: leave out --amount to pay the requested amount",
			netfile.FormatAmount(r.Amount, asset.Decimals), asset.Symbol, text)
	}
	return nil
}

// meeting dials the peers that a request names while its payment is on its way: what is
// signed goes to whoever comes.
type peerDialer struct {
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu     sync.Mutex
	failed []string
}

// meet starts to dial peers through the home's own. End it with [meeting.end].
func dialPeers(ctx context.Context, peer *api.Client, addrs []string) *peerDialer {
	ctx, cancel := context.WithCancel(ctx)
	m := &peerDialer{cancel: cancel}
	for _, addr := range addrs {
		m.done.Go(func() {
			if err := peer.Post(ctx, api.RoutePeers, "", api.ConnectRequest{Address: addr}, new(document.Peers)); err != nil && ctx.Err() == nil {
				m.mu.Lock()
				defer m.mu.Unlock()
				m.failed = append(m.failed, err.Error())
			}
		})
	}
	return m
}

// end gives up what is still dialed.
func (m *peerDialer) stop() {
	m.cancel()
	m.done.Wait()
}

// explain adds to the error of a payment that has no quorum which peers of its request
// could not be reached.
func (m *peerDialer) annotate(err error, stage fastpay.Stage) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil || len(m.failed) == 0 || stage.Rank() >= fastpay.StageCertified.Rank() {
		return err
	}
	return fmt.Errorf("%w; could not reach peers named in the request: %s", err, strings.Join(m.failed, "; "))
}
