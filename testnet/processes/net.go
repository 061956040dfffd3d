package processes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/internal/lanes"
)

// Spec describes a network.
type Spec struct {
	Validators  int               `json:"validators"`
	Clients     []testnet.Account `json:"clients"`
	Aggregators int               `json:"aggregators"`
	BlockTime   time.Duration     `json:"block_time_nanos"`
	Lane        netfile.Lane      `json:"lane"`
	// ChainURLs are the nodes of an external chain, to which peers are assigned round-robin. BlockTime must be that
	// chain's. If it is empty, the network runs its own development chain.
	ChainURLs []string `json:"chain_urls,omitempty"`
	// Tempo is the path of Tempo's node program, to run the network's own chain. Empty selects the embedded chain.
	Tempo string `json:"tempo,omitempty"`
	// Finality selects the blocks that count as final.
	Finality netfile.Finality `json:"finality"`
	// EpochLength is the length of the first epoch, unless the operators choose another committee earlier.
	EpochLength time.Duration `json:"epoch_length_nanos"`
	// MaxLife is the maximum lifetime of a payment, and therefore the minimum delay of a committee change. 0 selects
	// the default of [testnet.NewFile].
	MaxLife time.Duration `json:"max_life_nanos,omitempty"`
	// VaultVersion is the version of the contract that [Init] chooses if Lane is a vault; 0 selects the newest.
	VaultVersion vault.Version `json:"vault_version,omitempty"`
	// Fee makes validators require [netfile.DefaultFees].
	Fee bool `json:"fee,omitempty"`
}

// Fees returns the fees of the first committee.
func (s *Spec) Fees() fastpay.Fees {
	if !s.Fee {
		return fastpay.Fees{}
	}
	return netfile.DefaultFees(s.Lane)
}

func (s *Spec) kind() lanes.Kind { return lanes.Of(s.Lane) }

// maxPeers bounds the peers of each role, because each is a process.
const maxPeers = 20

// Validate returns an error for the first invalid field.
func (s *Spec) Validate() error {
	laneErr := lanes.Check(s.Lane, s.VaultVersion, s.Fee)
	switch {
	case s.Validators < 1 || s.Validators > maxPeers:
		return fmt.Errorf("%d validators: must be between 1 and %d", s.Validators, maxPeers)
	case len(s.Clients) > maxPeers || s.Aggregators < 0 || s.Aggregators > maxPeers:
		return fmt.Errorf("%d clients and %d aggregators: each must be between 0 and %d", len(s.Clients), s.Aggregators, maxPeers)
	case testnet.CheckBlockTime(s.BlockTime) != nil:
		return testnet.CheckBlockTime(s.BlockTime)
	case laneErr != nil:
		return laneErr
	case s.kind().OwnNodes && (len(s.ChainURLs) > 0 || s.Tempo != ""):
		return errors.New("sub-block lanes require a chain before T4 with a node for each validator: use the embedded chain")
	case s.Finality != netfile.Finalized && s.Finality != netfile.Latest:
		return fmt.Errorf("finality %q: use %s or %s", s.Finality, netfile.Finalized, netfile.Latest)
	case s.MaxLife%time.Second != 0 || s.MaxLife < 0:
		return fmt.Errorf("max life %s: use whole seconds", s.MaxLife)
	case s.EpochLength < time.Minute:
		return fmt.Errorf("epoch length %s: use at least a minute", s.EpochLength)
	}
	seen := make(map[string]string)
	for _, m := range s.peers() {
		if m.Name == "" || m.Name == chainName || strings.ContainsAny(m.Name, "/\\. \t\n") {
			return fmt.Errorf("%q is not a valid peer name", m.Name)
		}
		if other, taken := seen[contacts.Key(m.Name)]; taken {
			return fmt.Errorf("the peer names %s and %s collide: rename one of them", other, m.Name)
		}
		seen[contacts.Key(m.Name)] = m.Name
	}
	return nil
}

type peerSpec struct {
	Name string
	Role p2p.Role
}

// peers returns the validators, then the clients, then the aggregators.
func (s *Spec) peers() []peerSpec {
	var out []peerSpec
	for i := range s.Validators {
		out = append(out, peerSpec{testnet.ValidatorName(i), p2p.RoleValidator})
	}
	for _, c := range s.Clients {
		out = append(out, peerSpec{c.Name, p2p.RoleClient})
	}
	for i := range s.Aggregators {
		out = append(out, peerSpec{testnet.AggregatorName(i), p2p.RoleAggregator})
	}
	return out
}

// Net is a testnet in a directory. Its methods are not safe for concurrent use.
type Net struct {
	dir     string // absolute
	program string // the allegro binary
	state   state
}

// state is testnet.json.
type state struct {
	Version   int    `json:"version"`
	Spec      Spec   `json:"spec"`
	ChainAddr string `json:"chain_address,omitempty"` // HOST:PORT of the JSON-RPC of the network's own chain
	Funded    bool   `json:"funded,omitempty"`        // the development account has funded the accounts
	// Fork is the hardfork of the network's own chain. Files of earlier versions omit it, which means T4, or T3 with
	// sub-block lanes.
	Fork devchain.Fork `json:"fork,omitempty"`
	// NodeKeys are the keys of the validators' chain nodes by name, with sub-block lanes.
	NodeKeys map[string]netfile.Key `json:"node_keys,omitempty"`
	// VaultMaker is the key of the account that deploys the vault, if there is one. VaultOpen means that the vault is
	// deployed and holds the clients' money.
	VaultMaker string `json:"vault_maker_key,omitempty"`
	VaultOpen  bool   `json:"vault_open,omitempty"`
}

const (
	stateVersion = 2
	stateName    = "testnet.json"
	networkName  = "network.toml"
	allocName    = "alloc.json"
	targetsName  = "prometheus.json"
	chainName    = "chain"
)

// ErrNoNet means that a directory contains no testnet.
var ErrNoNet = errors.New("contains no testnet: create one with allegro testnet init")

// Open returns the testnet in a directory. program is the allegro binary to run.
func Open(dir, program string) (*Net, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("testnet directory: %w", err)
	}
	data, err := os.ReadFile(filepath.Join(dir, stateName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s %w", dir, ErrNoNet)
	}
	if err != nil {
		return nil, fmt.Errorf("testnet: %w", err)
	}
	n := &Net{dir: dir, program: program}
	if err := json.Unmarshal(data, &n.state); err != nil || n.state.Version != stateVersion {
		return nil, fmt.Errorf("%s is not a version %d file: create a new testnet in another directory", filepath.Join(dir, stateName), stateVersion)
	}
	return n, nil
}

// Dir returns the testnet's directory.
func (n *Net) Dir() string { return n.dir }

// Names returns the names of the validators, then the clients, then the aggregators.
func (n *Net) Names() []string {
	var out []string
	for _, m := range n.state.Spec.peers() {
		out = append(out, m.Name)
	}
	return out
}

// Home returns a peer's home directory. For an unknown peer, the error lists the valid names.
func (n *Net) Home(name string) (string, error) {
	if !slices.Contains(n.Names(), name) {
		return "", fmt.Errorf("there is no peer %q: this testnet has %s", name, strings.Join(n.Names(), ", "))
	}
	return filepath.Join(n.dir, name), nil
}

// NetworkPath returns the path of the network file.
func (n *Net) NetworkPath() string { return filepath.Join(n.dir, networkName) }

// ChainURL returns the JSON-RPC URL of the network's own chain, or of the first node of an external chain.
func (n *Net) ChainURL() string {
	if !n.ownChain() {
		return n.state.Spec.ChainURLs[0]
	}
	return "http://" + n.state.ChainAddr
}

// nodeURL returns the JSON-RPC URL of the i-th peer's node. With sub-block lanes, the network's own chain has a node
// for each validator.
func (n *Net) nodeURL(i int, name string) string {
	if urls := n.state.Spec.ChainURLs; len(urls) > 0 {
		return urls[i%len(urls)]
	}
	if key, own := n.state.NodeKeys[name]; own {
		return n.ChainURL() + devchain.ValidatorPath(key)
	}
	return n.ChainURL()
}

// ownChain reports whether the network runs its own chain.
func (n *Net) ownChain() bool { return len(n.state.Spec.ChainURLs) == 0 }

// allocated reports whether the genesis block funds the accounts.
func (n *Net) allocated() bool { return n.ownChain() && n.state.Spec.Tempo == "" }

// CommandError describes a failed allegro command.
type CommandError struct {
	Args   []string
	Code   int    // exit code, or -1 if a signal ended it
	Stderr string // trimmed
}

// Error returns the command, its exit code and its standard error.
func (e *CommandError) Error() string {
	return fmt.Sprintf("allegro %s ended with exit code %d: %s", redact(e.Args), e.Code, e.Stderr)
}

// redact formats a command for an error. It omits the chain node's URL, which may contain an access token.
func redact(args []string) string {
	args = slices.Clone(args)
	for i := 1; i < len(args); i++ {
		if args[i-1] == "--chain" {
			args[i] = "URL"
		}
	}
	return strings.Join(args, " ")
}

// Command runs an allegro command in a peer's home directory and returns its standard output. The error is a
// [*CommandError] if the command failed.
func (n *Net) Command(ctx context.Context, name string, args ...string) ([]byte, error) {
	home, err := n.Home(name)
	if err != nil {
		return nil, err
	}
	return run(ctx, n.program, home, args...)
}

func run(ctx context.Context, program, home string, args ...string) ([]byte, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = homeEnv(home)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("allegro %s: %w", redact(args), ctx.Err())
	case errors.As(err, &exit):
		return stdout.Bytes(), &CommandError{args, exit.ExitCode(), strings.TrimSpace(stderr.String())}
	case err != nil:
		return nil, fmt.Errorf("running allegro %s: %w", redact(args), err)
	}
	return stdout.Bytes(), nil
}

// homeEnv returns this process's environment with ALLEGRO_HOME set, and without the settings that would override every
// peer's configuration.
func homeEnv(home string) []string {
	var env []string
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "ALLEGRO_") || strings.HasPrefix(v, "ALLEGRO_TEST") {
			env = append(env, v)
		}
	}
	return append(env, "ALLEGRO_HOME="+home)
}

// commandJSON runs a command and decodes its JSON output.
func (n *Net) commandJSON(ctx context.Context, name string, into any, args ...string) error {
	out, err := n.Command(ctx, name, append(args, "-o", "json")...)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(out, into); err != nil {
		return fmt.Errorf("reading the output of allegro %s: %w", redact(args), err)
	}
	return nil
}
