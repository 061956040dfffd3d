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
	"github.com/holiman/uint256"
)

// readRequest parses a payment request and checks it against the home's network file and account and the local clock.
// The peer checks it again with chain time.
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

// requestHint returns advice for an argument that is not a valid payment request. The usual cause is a missing pair of
// quotes: the shell cuts the URI at the first "&".
func requestHint(arg string) string {
	if !strings.Contains(strings.ToLower(arg), "allegro:") {
		return "to pay an account, use --to ACCOUNT --amount AMOUNT"
	}
	return "copy the whole request again, and put it in quotes: 'allegro:0x…'"
}

// checkAmount returns an error if --amount is invalid or exceeds the requested amount.
func checkAmount(file *netfile.File, r *request.Request, text string) error {
	asset, _ := file.AssetByAddress(r.Asset) // Payer.Check has verified the asset
	units, err := netfile.ParseAmount(text, asset.Decimals)
	if err != nil {
		return cli.Usagef("--amount: %w", err)
	}
	if minimum := uint256.Int(asset.MinAmount); units.Gt(&r.Amount) && units.Gt(&minimum) {
		return cli.Usagef("the payment request is for %s %s, but --amount is %s: without --amount, the command pays only the remainder",
			netfile.FormatAmount(r.Amount, asset.Decimals), asset.Symbol, text)
	}
	return nil
}

// peerDialer connects to the peers that a payment request names, concurrently with the payment. The payment is sent to
// each as it connects.
type peerDialer struct {
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu     sync.Mutex
	failed []string
}

// dialPeers makes the home's peer dial addrs in the background. Call [peerDialer.stop] when done.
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

// stop cancels the remaining attempts and waits for them.
func (m *peerDialer) stop() {
	m.cancel()
	m.done.Wait()
}

// annotate adds the failed connections to the error of a payment that has no quorum.
func (m *peerDialer) annotate(err error, stage fastpay.Stage) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil || len(m.failed) == 0 || stage.Rank() >= fastpay.StageCertified.Rank() {
		return err
	}
	return fmt.Errorf("%w; could not reach peers named in the request: %s", err, strings.Join(m.failed, "; "))
}
