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

// New makes a chain. What root makes for it in the folder of another user belongs to that
// user, as it does in homes.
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

// Serve runs the chain and its server until ctx ends or one of them
// fails, and closes both.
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
		// WebSockets first: the server does not know about them any more.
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

// Document says where a chain listens and which one it is.
type Document struct {
	Schema           string      `json:"schema"`
	ChainID          string      `json:"chain_id"`
	HTTP             string      `json:"http"`
	WS               string      `json:"ws"`
	GenesisHash      common.Hash `json:"genesis_hash"`
	Height           string      `json:"height"` // of the latest block when it began to listen
	BlockTimeSeconds float64     `json:"block_time_seconds"`
	FinalityLag      uint64      `json:"finality_lag"` // blocks
	Fork             string      `json:"fork"`
	PID              int         `json:"pid"`

	// Validators are those with a sub-block lane, which no chain since T4 has.
	Validators []Validator `json:"validators"`
}

// Validator says where the node of a validator is.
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

// tempoDocument says where a node listens and which chain it is on.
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
