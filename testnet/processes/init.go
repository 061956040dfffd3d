package processes

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/devnode"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/internal/lanes"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
)

// identity is the JSON output of allegro init.
type identity struct {
	Name         string      `json:"name"`
	PeerID       string      `json:"peer_id"`
	ValidatorKey *string     `json:"validator_key"`
	VaultKey     netfile.Key `json:"vault_key"`
	Account      *string     `json:"account"`
	Addresses    []string    `json:"addresses"`
}

// Init creates a testnet in a new or empty directory: home directories with their own keys and currently free ports,
// one network file and one genesis allocation. It starts nothing. If it fails, it removes the files that it created.
func Init(ctx context.Context, dir, program string, spec Spec) (_ *Net, err error) {
	if err := spec.Validate(); err != nil {
		return nil, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, fmt.Errorf("testnet directory: %w", err)
	}
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		if _, err := Open(dir, program); errors.Is(err, ErrNoNet) {
			return nil, fmt.Errorf("%s is not empty: choose a new directory", dir)
		}
		return nil, fmt.Errorf("%s is not empty: choose a new directory, or reset its testnet with allegro testnet reset", dir)
	}
	chainID := devchain.DefaultConfig().ChainID
	if spec.Tempo != "" {
		chainID = devnode.ChainID
	}
	if len(spec.ChainURLs) > 0 {
		nodes, err := testnet.DialNodes(ctx, spec.ChainURLs)
		if err != nil {
			return nil, err
		}
		nodes.Close()
		chainID = nodes.ChainID
	}
	n := &Net{dir: dir, program: program, state: state{Version: stateVersion, Spec: spec}}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.remove())
		}
	}()
	folder := dir
	if n.ownChain() {
		folder = filepath.Join(dir, chainName)
	}
	if err := home.MakeFolder(folder); err != nil {
		return nil, fmt.Errorf("testnet directory: %w", err)
	}
	return n, n.populate(ctx, chainID)
}

// populate fills an empty directory.
func (n *Net) populate(ctx context.Context, chainID uint64) error {
	peers := n.state.Spec.peers()
	ports, err := freePorts(1 + portsPerPeer*len(peers))
	if err != nil {
		return err
	}
	if n.ownChain() {
		n.state.ChainAddr, n.state.Fork = onLoopback(ports[0]), n.state.Spec.kind().Fork
	}
	if n.state.Spec.kind().OwnNodes {
		if err := n.makeNodeKeys(); err != nil {
			return err
		}
	}
	identities := make([]identity, len(peers))
	g, ctx := errgroup.WithContext(ctx)
	for i, m := range peers {
		g.Go(func() error {
			return n.makeHome(ctx, m, n.nodeURL(i, m.Name), portsOf(ports, i), &identities[i])
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	if err := n.writeNetwork(chainID, peers, identities); err != nil {
		return err
	}
	if err := n.writeAlloc(peers, identities); err != nil {
		return err
	}
	if err := n.setPage(peers, ports); err != nil {
		return err
	}
	if err := n.writeTargets(peers, ports); err != nil {
		return err
	}
	return n.save()
}

// save writes testnet.json.
func (n *Net) save() error {
	data, err := json.MarshalIndent(n.state, "", "  ")
	if err != nil {
		return fmt.Errorf("encoding %s: %w", stateName, err)
	}
	return n.write(filepath.Join(n.dir, stateName), data)
}

// makeNodeKeys generates the public keys of the validators' chain nodes, which the development chain simulates.
func (n *Net) makeNodeKeys() error {
	n.state.NodeKeys = make(map[string]netfile.Key)
	for i := range n.state.Spec.Validators {
		public, _, err := ed25519.GenerateKey(nil)
		if err != nil {
			return fmt.Errorf("generating a node key: %w", err)
		}
		n.state.NodeKeys[testnet.ValidatorName(i)] = netfile.Key(public)
	}
	return nil
}

// makeHome creates one peer's home directory. Clients do not listen, like wallets behind NAT.
func (n *Net) makeHome(ctx context.Context, m peerSpec, nodeURL string, ports peerPorts, id *identity) error {
	// Without --light-kdf, the previous release takes a second for every password, even a random one.
	args := []string{"init", "--role", string(m.Role), "--name", m.Name, "--light-kdf", "--chain", nodeURL, "--metrics", onLoopback(ports.metrics)}
	if m.Role != p2p.RoleClient {
		args = append(args,
			"--listen", fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", ports.p2p),
			"--listen", fmt.Sprintf("/ip4/127.0.0.1/udp/%d/quic-v1", ports.p2p), "--browser")
	}
	if m.Role == p2p.RoleAggregator {
		args = append(args, "--http", onLoopback(ports.http))
	}
	return n.commandJSON(ctx, m.Name, id, args...)
}

// setPage makes the clients' payment requests link to the first aggregator's page, if there is one.
func (n *Net) setPage(peers []peerSpec, ports []int) error {
	first := slices.IndexFunc(peers, func(m peerSpec) bool { return m.Role == p2p.RoleAggregator })
	if first < 0 {
		return nil
	}
	for _, c := range n.state.Spec.Clients {
		h, err := n.openHome(c.Name)
		if err != nil {
			return err
		}
		if _, err := h.Set("client.page", "http://"+onLoopback(portsOf(ports, first).http)); err != nil {
			return err
		}
	}
	return nil
}

// writeNetwork writes the network file and the clients' contacts into every home directory.
func (n *Net) writeNetwork(chainID uint64, peers []peerSpec, identities []identity) error {
	file := testnet.NewFile(n.state.Spec.Lane, n.state.Spec.BlockTime)
	testnet.ForChain(file, chainID, n.state.Spec.Finality)
	testnet.SetMaxLife(file, n.state.Spec.MaxLife)
	committee := testnet.NewCommittee(n.state.Spec.Lane)
	committee.End = uint64(time.Now().Add(n.state.Spec.EpochLength).Unix())
	accounts := make(map[string]common.Address)
	for i, m := range peers {
		switch m.Role {
		case p2p.RoleValidator:
			entry := netfile.Member{Name: m.Name, Weight: 1, Addresses: identities[i].Addresses}
			if err := entry.Key.UnmarshalText([]byte(*identities[i].ValidatorKey)); err != nil {
				return fmt.Errorf("vote key of %s: %w", m.Name, err)
			}
			entry.NodeKey = n.state.Spec.kind().NodeKey(n.state.NodeKeys[m.Name], identities[i].VaultKey)
			if err := entry.Sponsor.UnmarshalText([]byte(*identities[i].Account)); err != nil {
				return fmt.Errorf("sponsor of %s: %w", m.Name, err)
			}
			committee.Members = append(committee.Members, entry)
		case p2p.RoleClient:
			accounts[m.Name] = common.HexToAddress(*identities[i].Account)
		}
	}
	committee.SetFees(n.state.Spec.Lane, n.state.Spec.Fees())
	file.Committees = []netfile.Committee{committee}
	if err := n.state.Spec.kind().Complete(file, lanes.Contract{Version: n.state.Spec.VaultVersion, Creator: n.newVaultCreator}); err != nil {
		return err
	}
	data, err := file.Encode()
	if err != nil {
		return err
	}
	if err := n.write(n.NetworkPath(), data); err != nil {
		return err
	}
	names, err := contacts.New(accounts).Encode()
	if err != nil {
		return err
	}
	for _, m := range peers {
		if err := n.write(filepath.Join(n.dir, m.Name, networkName), data); err != nil {
			return err
		}
		if err := n.write(filepath.Join(n.dir, m.Name, contacts.FileName), names); err != nil {
			return err
		}
	}
	return nil
}

// writeAlloc writes the initial balances of clients and sponsors.
func (n *Net) writeAlloc(peers []peerSpec, identities []identity) error {
	held := make(map[string]string)
	for i, m := range peers {
		switch m.Role {
		case p2p.RoleClient:
			for _, c := range n.state.Spec.Clients {
				if c.Name == m.Name {
					held[*identities[i].Account] = fmt.Sprint(c.Balance)
				}
			}
		case p2p.RoleValidator:
			held[*identities[i].Account] = fmt.Sprint(uint64(testnet.SponsorBalance))
		}
	}
	data, err := json.MarshalIndent(map[string]map[string]string{testnet.Asset.Hex(): held}, "", "  ") // the asset is also the fee token
	if err != nil {
		return fmt.Errorf("encoding %s: %w", allocName, err)
	}
	return n.write(filepath.Join(n.dir, allocName), data)
}

func (n *Net) write(path string, data []byte) error {
	if err := errors.Join(os.WriteFile(path, data, 0o644), home.Inherit(path)); err != nil {
		return fmt.Errorf("testnet: %w", err)
	}
	return nil
}

// Reset recreates the testnet with the same peers, new keys, a new committee and a new chain.
func (n *Net) Reset(ctx context.Context) error {
	if err := n.Down(ctx); err != nil {
		return err
	}
	if err := n.remove(); err != nil {
		return err
	}
	fresh, err := Init(ctx, n.dir, n.program, n.state.Spec)
	if err != nil {
		return err
	}
	*n = *fresh
	return nil
}

// remove deletes the testnet's files, and its directory if that is then empty.
func (n *Net) remove() error {
	var errs []error
	for _, name := range append(n.Names(), chainName, networkName, allocName, targetsName, stateName) {
		errs = append(errs, os.RemoveAll(filepath.Join(n.dir, name)))
	}
	if entries, err := os.ReadDir(n.dir); err == nil && len(entries) == 0 {
		errs = append(errs, os.Remove(n.dir))
	}
	return errors.Join(errs...)
}
