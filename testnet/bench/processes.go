package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/ethereum/go-ethereum/common"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// quietMargin is the time by which the block time exceeds a run, if the chain is a process.
const quietMargin = 3 * time.Second

// startProcesses starts the validators and the chain as processes, and configures the wallets' network to join them.
func (n *Network) startProcesses(ctx context.Context, cfg *testnet.Config) (err error) {
	if !n.cfg.Settle {
		cfg.BlockTime = (n.cfg.longest + quietMargin).Truncate(time.Second)
	}
	spec := processes.Spec{
		Validators: cfg.Validators, Aggregators: cfg.Aggregators, BlockTime: cfg.BlockTime, Lane: cfg.Lane, Finality: cfg.Finality, EpochLength: 24 * time.Hour,
	}
	if err := spec.Validate(); err != nil {
		return fmt.Errorf("bench: %w", err)
	}
	if n.processes, err = processes.Init(ctx, filepath.Join(cfg.Dir, "processes"), n.cfg.Program, spec); err != nil {
		return err
	}
	file, err := n.processes.File()
	if err != nil {
		return err
	}
	cfg.EditFile(file)
	if err := n.writeToHomes(file); err != nil {
		return err
	}
	if err := n.fundWallets(cfg.Grants()); err != nil {
		return err
	}
	if err := n.processes.Up(ctx, readyTimeout); err != nil {
		return err
	}
	cfg.Join, cfg.ChainURLs, cfg.Funded = file, []string{n.processes.ChainURL()}, true
	cfg.Validators, cfg.Aggregators, cfg.Manual = 0, 0, false
	return nil
}

// writeToHomes replaces the network file of every process.
func (n *Network) writeToHomes(file *netfile.File) error {
	data, err := file.Encode()
	if err != nil {
		return err
	}
	paths := []string{n.processes.NetworkPath()}
	for _, name := range n.processes.Names() {
		home, err := n.processes.Home(name)
		if err != nil {
			return err
		}
		paths = append(paths, filepath.Join(home, filepath.Base(n.processes.NetworkPath())))
	}
	for _, path := range paths {
		if err := os.WriteFile(path, data, 0o644); err != nil {
			return fmt.Errorf("bench: %w", err)
		}
	}
	return nil
}

// fundWallets adds accounts to the chain's genesis allocation.
func (n *Network) fundWallets(grants []testnet.Grant) error {
	path := filepath.Join(n.processes.Dir(), "alloc.json")
	data, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("bench: %w", err)
	}
	var alloc map[common.Address]map[common.Address]string
	if err := json.Unmarshal(data, &alloc); err != nil {
		return fmt.Errorf("reading %s: %w", path, err)
	}
	for _, g := range grants {
		alloc[g.Token][g.To] = strconv.FormatUint(g.Units, 10)
	}
	if data, err = json.Marshal(alloc); err != nil {
		return fmt.Errorf("encoding %s: %w", path, err)
	}
	if err := os.WriteFile(path, data, 0o644); err != nil {
		return fmt.Errorf("bench: %w", err)
	}
	return nil
}

// remote is the metrics endpoint of a process.
type remote struct {
	ctx  context.Context
	name string
	url  string
	role p2p.Role
}

// Gather implements [prometheus.Gatherer].
func (r remote) Gather() ([]*dto.MetricFamily, error) {
	request, err := http.NewRequestWithContext(r.ctx, http.MethodGet, r.url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, errors.New(response.Status)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	byName, err := parser.TextToMetricFamilies(response.Body)
	var all []*dto.MetricFamily
	for _, f := range byName {
		all = append(all, f)
	}
	return all, err
}

// findRemotes looks up where the processes serve their metrics.
func (n *Network) findRemotes(ctx context.Context) error {
	rows, err := n.processes.Status(ctx)
	if err != nil {
		return err
	}
	for _, row := range rows {
		if row.Metrics != nil {
			n.remotes = append(n.remotes, remote{context.WithoutCancel(ctx), row.Name, *row.Metrics, p2p.Role(row.Role)})
		}
	}
	return nil
}
