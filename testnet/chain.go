package testnet

import (
	"context"
	"crypto/ecdsa"
	"encoding/binary"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet/internal/lanes"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// startChain starts the embedded chain or dials the configured one, creates the network file and funds accounts.
func (n *Network) startChain(ctx context.Context) error {
	if len(n.cfg.ChainURLs) == 0 {
		if err := n.initRules(devchain.DefaultConfig().ChainID); err != nil {
			return err
		}
		cfg := n.chainConfig()
		chain, err := devchain.New(cfg)
		if err != nil {
			return err
		}
		n.Chain = chain
		if err := n.openVault(ctx, cfg.FinalityLag); err != nil {
			return errors.Join(err, chain.Close())
		}
		ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
		n.stopChain = stop
		go func() { n.chainDone <- chain.Run(ctx) }()
		return nil
	}
	nodes, err := DialNodes(ctx, n.cfg.ChainURLs)
	if err != nil {
		return err
	}
	defer nodes.Close()
	if err := n.initRules(nodes.ChainID); err != nil {
		return err
	}
	if err := n.checkLane(ctx, nodes.nodes[0]); err != nil {
		return err
	}
	if n.cfg.Funded {
		return nil
	}
	grants := n.grants()
	for i := range n.cfg.Validators {
		grants = append(grants, Grant{Token: common.Address(n.file.Fees.FeeToken), To: addressOf(n.cfg.accountKey("sponsor", ValidatorName(i))), Units: SponsorBalance})
	}
	if err := nodes.Fund(ctx, n.file, grants); err != nil {
		return err
	}
	return nodes.OpenVault(ctx, n.file, n.cfg.vaultCreator(), n.vaultHolders())
}

// Grants returns the initial balances of the clients' accounts. With [Config.Join], the caller must fund them.
func (c *Config) Grants() []Grant { return (&Network{cfg: *c}).grants() }

func (n *Network) grants() (all []Grant) {
	for _, h := range n.holders() {
		all = append(all, Grant{Token: Asset, To: addressOf(h.Key), Units: h.Units})
	}
	return all
}

// holders returns the clients' accounts with their initial balances.
func (n *Network) holders() (all []Holder) {
	for _, a := range n.cfg.Clients {
		all = append(all, Holder{n.clientKey(a.Name), a.Balance})
		for _, key := range n.cfg.MoreKeys(a.Name) {
			all = append(all, Holder{key, a.Balance})
		}
	}
	return all
}

// initRules creates the network file for a chain, and derives the rules from it.
func (n *Network) initRules(chainID uint64) (err error) {
	if n.file = n.cfg.Join; n.file == nil {
		n.file = n.cfg.file(chainID)
		if err := n.cfg.setTerms(n.file); err != nil {
			return err
		}
	}
	if n.file.Chain.ID != chainID {
		return fmt.Errorf("the network file is for chain %d, but the nodes follow chain %d", n.file.Chain.ID, chainID)
	}
	if n.rules, err = n.file.Rules(); err != nil {
		return err
	}
	n.committee, n.digest = n.rules.Committees()[0], n.file.Digest()
	if n.cfg.Join != nil {
		n.committee = n.rules.CommitteeAt(uint64(n.cfg.Now().Unix()))
	}
	n.chooseAccounts()
	return nil
}

// setTerms writes the fees and the vault into the file of a new network.
func (c *Config) setTerms(f *netfile.File) error {
	if !c.Fees.IsZero() {
		f.Committees[0].SetFees(c.Lane, c.Fees)
	}
	contract := lanes.Contract{Version: c.VaultVersion, Creator: func() (*ecdsa.PrivateKey, error) { return c.vaultCreator(), nil }}
	if c.Salt != "" {
		// Validators have the same keys in every network. Without a salt, networks on one chain would share a vault.
		seed := keySeed("vault", c.Salt)
		contract.Salt = binary.BigEndian.Uint32(seed[:])
	}
	return c.kind().Complete(f, contract)
}

func (c *Config) kind() lanes.Kind { return lanes.Of(c.Lane) }

// chainConfig returns the configuration of the embedded chain, including the initial balances.
func (n *Network) chainConfig() devchain.Config {
	cfg := devchain.DefaultConfig()
	cfg.BlockTime, cfg.Manual, cfg.Now, cfg.Fork = n.cfg.BlockTime, n.cfg.Manual, n.cfg.Now, n.cfg.kind().Fork
	fees := common.Address(n.file.Fees.FeeToken)
	cfg.Alloc = map[common.Address]map[common.Address]*uint256.Int{Asset: {}}
	if fees != Asset {
		cfg.Alloc[fees] = make(map[common.Address]*uint256.Int)
	}
	for _, g := range n.grants() {
		cfg.Alloc[g.Token][g.To] = uint256.NewInt(g.Units)
	}
	for i := range n.cfg.Validators {
		cfg.Alloc[fees][addressOf(n.cfg.accountKey("sponsor", ValidatorName(i)))] = uint256.NewInt(SponsorBalance)
	}
	if n.cfg.kind().OwnNodes {
		cfg.BaseFee = BaseFee
		for i := range n.cfg.Validators {
			cfg.Validators = append(cfg.Validators, nodeKey(ValidatorName(i)))
		}
	}
	if n.cfg.EditChain != nil {
		n.cfg.EditChain(&cfg)
	}
	return cfg
}

// ownNode returns the key of a peer's own chain node, which only validators with sub-block lanes have.
func (n *Network) ownNode(peer string) (key [32]byte, own bool) {
	for i := range n.cfg.Validators {
		if name := ValidatorName(i); name == peer && n.cfg.kind().OwnNodes {
			return nodeKey(name), true
		}
	}
	return key, false
}

// dialChain connects to a peer's chain node.
func (n *Network) dialChain(ctx context.Context, peer string, options tempo.Options) (*tempo.Chain, error) {
	if n.Chain != nil && n.cfg.DialEmbedded != nil {
		return n.cfg.DialEmbedded(peer, n.Chain, options), nil
	}
	key, own := n.ownNode(peer)
	if n.Chain != nil && own {
		return n.Chain.DialValidator(key, options)
	}
	if n.Chain != nil {
		return n.Chain.Dial(options), nil
	}
	n.mu.Lock()
	rawURL, known := n.nodes[peer]
	if !known {
		rawURL = n.cfg.ChainURLs[len(n.nodes)%len(n.cfg.ChainURLs)]
		n.nodes[peer] = rawURL
	}
	n.mu.Unlock()
	if own {
		rawURL += devchain.ValidatorPath(key)
	}
	return tempo.Dial(ctx, rawURL, options)
}

// ErrNoNode means that the configured chain lacks a node for each validator, which sub-block lanes require.
var ErrNoNode = errors.New("the chain has no node")

// checkLane checks that an external chain supports the network's lanes and has the nodes that they require.
func (n *Network) checkLane(ctx context.Context, chain *tempo.Chain) error {
	if err := validator.CheckLane(ctx, n.committee.LaneKind(), chain); err != nil {
		return err
	}
	if !n.cfg.kind().OwnNodes {
		return nil
	}
	var keys []string
	for i := range n.cfg.Validators {
		keys = append(keys, fmt.Sprintf("--validator 0x%x", nodeKey(ValidatorName(i))))
	}
	for i := range n.cfg.Validators {
		own, err := n.dialChain(ctx, ValidatorName(i), tempo.Options{Now: n.cfg.Now})
		if err != nil {
			return err
		}
		_, err = own.ChainID(ctx)
		own.Close()
		if err != nil {
			return fmt.Errorf("%w for %s: start it with allegro devchain --fork %s %s: %w", ErrNoNode, ValidatorName(i), devchain.T3, strings.Join(keys, " "), err)
		}
	}
	return nil
}

// ForChain sets the chain of a network file. Only development chains are known to execute in order of submission. On
// others, a payment is sent after its dependencies have executed.
func ForChain(f *netfile.File, chainID uint64, finality netfile.Finality) {
	f.Chain.ID, f.Chain.Finality = chainID, finality
	f.Chain.FIFO = chainID == devchain.DefaultConfig().ChainID
}

// Nodes are connections to the nodes of the chain on which a testnet settles. The caller must close them.
type Nodes struct {
	ChainID uint64
	nodes   []*tempo.Chain
	hosts   []string // for messages, because a URL may contain an access token
}

// DialNodes connects to nodes, and checks that they respond and follow the same chain.
func DialNodes(ctx context.Context, urls []string) (_ *Nodes, err error) {
	n := &Nodes{}
	defer func() {
		if err != nil {
			n.Close()
		}
	}()
	var genesis common.Hash
	for i, rawURL := range urls {
		node, err := tempo.Dial(ctx, rawURL, tempo.Options{})
		if err != nil {
			return nil, err
		}
		n.nodes, n.hosts = append(n.nodes, node), append(n.hosts, hostOf(rawURL))
		id, err := node.ChainID(ctx)
		if err != nil {
			return nil, fmt.Errorf("node at %s: %w", n.hosts[i], err)
		}
		first, err := node.HeaderByNumber(ctx, 0)
		if err != nil {
			return nil, fmt.Errorf("node at %s: %w", n.hosts[i], err)
		}
		if i == 0 {
			n.ChainID, genesis = id, first.Hash
		}
		if id != n.ChainID || first.Hash != genesis {
			return nil, fmt.Errorf("the nodes at %s and %s follow different chains, %d with genesis %s and %d with genesis %s: use nodes of one chain",
				n.hosts[0], n.hosts[i], n.ChainID, genesis, id, first.Hash)
		}
	}
	return n, nil
}

// Close closes the connections.
func (n *Nodes) Close() {
	for _, node := range n.nodes {
		node.Close()
	}
}

// JudgeBlockTime compares the chain's observed block time with the one that a network file will specify.
func (n *Nodes) JudgeBlockTime(ctx context.Context, named time.Duration) (health.Finding, error) {
	head, err := n.nodes[0].Header(ctx, tempo.Latest)
	if err != nil {
		return health.Finding{}, fmt.Errorf("node at %s: %w", n.hosts[0], err)
	}
	headers, err := n.nodes[0].HeadersUpTo(ctx, head.Number, health.BlocksOfPace)
	if err != nil {
		return health.Finding{}, fmt.Errorf("node at %s: %w", n.hosts[0], err)
	}
	var newest []health.Block
	for _, h := range headers {
		newest = append(newest, health.Block{Number: h.Number, Time: h.Time})
	}
	return health.BlockTime(newest, named, health.OK), nil
}

func hostOf(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil {
		return "unknown host"
	}
	return u.Host
}
