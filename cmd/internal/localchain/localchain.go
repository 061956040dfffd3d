// Package localchain implements allegro devchain: it serves a development chain, describes it, and funds its accounts.
package localchain

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
)

// Timeouts of the HTTP server, generous for any development machine.
const (
	headerTimeout = 10 * time.Second
	stopTimeout   = 5 * time.Second
)

// New creates or resumes a chain. As in a home directory, files that root creates in another user's directory are
// assigned to that user.
func New(cfg devchain.Config) (*devchain.Chain, error) {
	if cfg.Dir == "" {
		return devchain.New(cfg)
	}
	if err := home.MakeFolder(cfg.Dir); err != nil {
		return nil, fmt.Errorf("devchain: creating the data directory: %w", err)
	}
	chain, err := devchain.New(cfg)
	if err != nil {
		return nil, err
	}
	for _, path := range devchain.Files(cfg.Dir) {
		if err := home.Inherit(path); err != nil {
			return nil, errors.Join(err, chain.Close())
		}
	}
	return chain, nil
}

// Serve runs the chain and its HTTP server until ctx ends or either fails, and then closes both.
func Serve(ctx context.Context, chain *devchain.Chain, listener net.Listener) error {
	server := &http.Server{Handler: chain.Handler(), ReadHeaderTimeout: headerTimeout}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return chain.Run(ctx) })
	group.Go(func() error {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("devchain: serving: %w", err)
		}
		return nil
	})
	group.Go(func() error {
		<-ctx.Done()
		// Close the chain first: it owns the WebSocket connections, which the server no longer tracks.
		closed := chain.Close()
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer cancel()
		if err := server.Shutdown(limited); err != nil {
			return errors.Join(closed, fmt.Errorf("devchain: stopping the server: %w", err))
		}
		return closed
	})
	return group.Wait()
}

// Document describes a running chain and its addresses in JSON.
type Document struct {
	Schema           string      `json:"schema"`
	ChainID          string      `json:"chain_id"`
	HTTP             string      `json:"http"`
	WS               string      `json:"ws"`
	GenesisHash      common.Hash `json:"genesis_hash"`
	Height           string      `json:"height"` // at startup
	BlockTimeSeconds float64     `json:"block_time_seconds"`
	FinalityLag      uint64      `json:"finality_lag"` // blocks
	Fork             string      `json:"fork"`
	PID              int         `json:"pid"`

	// Validators lists the validators with a sub-block lane. It is empty from hardfork T4 on.
	Validators []Validator `json:"validators"`
}

// Validator holds the URLs of one validator's node.
type Validator struct {
	Key  netfile.Key `json:"key"`
	HTTP string      `json:"http"`
	WS   string      `json:"ws"`
}

// Describe describes an embedded chain that listens on addr.
func Describe(cfg devchain.Config, chain *devchain.Chain, addr net.Addr) Document {
	d := Document{
		Schema:           "allegro.devchain/v1",
		ChainID:          strconv.FormatUint(cfg.ChainID, 10),
		HTTP:             "http://" + addr.String(),
		WS:               "ws://" + addr.String(),
		GenesisHash:      chain.GenesisHash(),
		Height:           strconv.FormatUint(chain.Height(), 10),
		BlockTimeSeconds: cfg.BlockTime.Seconds(),
		FinalityLag:      cfg.FinalityLag,
		Fork:             string(cfg.Fork),
		PID:              os.Getpid(),
		Validators:       []Validator{},
	}
	for _, key := range cfg.Validators {
		path := devchain.ValidatorPath(key)
		d.Validators = append(d.Validators, Validator{key, d.HTTP + path, d.WS + path})
	}
	return d
}

// DescribeNode describes the Tempo node at url, which this process has started with the given block time.
func DescribeNode(ctx context.Context, url string, blockTime time.Duration) (*Document, error) {
	chain, err := tempo.Dial(ctx, url, tempo.Options{})
	if err != nil {
		return nil, err
	}
	defer chain.Close()
	id, err := chain.ChainID(ctx)
	if err != nil {
		return nil, err
	}
	genesis, err := chain.HeaderByNumber(ctx, 0)
	if err != nil {
		return nil, err
	}
	head, err := chain.Header(ctx, tempo.Latest)
	if err != nil {
		return nil, err
	}
	forks, _, err := chain.ForkSchedule(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the hardfork: %w", err)
	}
	return &Document{
		Schema: "allegro.devchain/v1", ChainID: strconv.FormatUint(id, 10), HTTP: url, WS: "ws" + strings.TrimPrefix(url, "http"),
		GenesisHash: genesis.Hash, Height: strconv.FormatUint(head.Number, 10), BlockTimeSeconds: blockTime.Seconds(),
		FinalityLag: 1, Fork: strings.ToLower(forks.Active), PID: os.Getpid(), Validators: []Validator{},
	}, nil
}
