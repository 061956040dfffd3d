package dev

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet/bench"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// benchRunning implements --to: it pays from a home's account on the home's running network.
func benchRunning(ctx context.Context, cmd *cli.Command, cfg bench.Config, load bench.Load) (doc *bench.Document, err error) {
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return nil, err
	}
	contacts, err := h.Contacts()
	if err != nil {
		return nil, cli.Usage(err)
	}
	to, err := contacts.Resolve(cmd.String("to"))
	if err != nil {
		return nil, cli.Usagef("--to: %w", err)
	}
	file, err := h.Network()
	if err != nil {
		return nil, cli.Usage(err)
	}
	rules, err := file.Rules()
	if err != nil {
		return nil, cli.Usage(err)
	}
	asset := file.Assets[0]
	spend, err := netfile.ParseAmount(cmd.String("spend"), asset.Decimals)
	if err != nil {
		return nil, cli.Usagef("--spend: %w", err)
	}
	each := uint256.Int(asset.MinAmount)
	most := new(uint256.Int).Div(&spend, &each)
	if most.IsZero() {
		return nil, cli.Usagef("--spend %s: the smallest payment of %s is %s", cmd.String("spend"), asset.Symbol, netfile.FormatAmount(each, asset.Decimals))
	}
	load.Most = 1 << 30
	if most.IsUint64() {
		load.Most = int(min(most.Uint64(), uint64(load.Most)))
	}
	cfg.Validators, cfg.Clients, cfg.Accounts = len(file.Committees[0].Members), 0, 0
	err = cli.RunSession(ctx, cmd, func(s *cli.Session) error {
		fmt.Fprintf(cmd.Root().ErrWriter, "paying %s at most %s %s, in payments of %s\n", cmd.String("to"), cmd.String("spend"), asset.Symbol, netfile.FormatAmount(each, asset.Decimals))
		w := &peerWallet{s.Client, rules, asset.Decimals}
		order := client.Order{To: to, Asset: common.Address(asset.Address), Amount: each}
		var merr error
		doc, merr = bench.MeasureRunning(ctx, w, order, load, cfg)
		return merr
	})
	return doc, err
}

// peerWallet pays through the API of a running peer.
type peerWallet struct {
	peer     *api.Client
	rules    *fastpay.Rules
	decimals uint8
}

var _ bench.Wallet = (*peerWallet)(nil)

// Pay implements [bench.Wallet].
func (w *peerWallet) Pay(ctx context.Context, o client.Order) (fastpay.ID, error) {
	var doc document.Payment
	req := api.PayRequest{
		To: o.To.Hex(), Asset: o.Asset.Hex(), Amount: netfile.FormatAmount(o.Amount, w.decimals), Auto: o.Parents.Auto,
		Again: true, // the benchmark's payments are identical on purpose
	}
	err := w.peer.Post(ctx, api.RoutePayments, "", &req, &doc)
	return common.HexToHash(doc.TxID), err
}

// Wait implements [bench.Wallet].
func (w *peerWallet) Wait(ctx context.Context, id fastpay.ID, want fastpay.Stage) (fastpay.Stage, error) {
	var doc document.Payment
	err := w.peer.Get(ctx, api.RoutePayment, id.Hex(), url.Values{"wait": {string(want)}}, &doc)
	return cli.StageOf(&doc), err
}

// QC implements [bench.Wallet].
func (w *peerWallet) QC(id fastpay.ID) (*fastpay.QC, error) {
	var file fastpay.QCFile
	err := w.peer.Get(context.Background(), api.RouteQC, id.Hex(), nil, &file)
	if reply, ok := errors.AsType[*api.Error](err); ok && reply.Status == http.StatusConflict {
		return nil, fmt.Errorf("%w: %s", client.ErrNoQC, id)
	}
	if err != nil {
		return nil, err
	}
	data, err := json.Marshal(file)
	if err != nil {
		return nil, err
	}
	return w.rules.ParseQCFile(data)
}
