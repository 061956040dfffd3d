package simulator

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/internal/narrow"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// policies are the acceptance policies of the wallets.
var policies = map[string]acceptance.Policy{
	"default":   nil,
	"certified": {{At: fastpay.StageCertified}},
	"limited":   {{At: fastpay.StageCertified, Total: uint256.NewInt(limitedTotal), MaxDepth: new(0)}},
	"finalized": {{At: fastpay.StageFinalized}},
}

const (
	limitedTotal = 3 * dollar
	walletGas    = 100 * dollar
	// keptReceipts is the history of Tempo's smallest node, in blocks.
	keptReceipts = 64
)

// otherAsset is a second token of the network, with a minimum amount of a cent. The wallets do not use it.
var otherAsset = tempo.BetaUSD

// patron is the development account. It pays the gas of the simulator's own transactions, and it is the issuer.
var patron = testnet.FaucetHolder().Key

func newWorld(p *plan, progress func()) *world {
	w := &world{
		plan: p, began: time.Now(), progress: progress, links: p2ptest.NewNet(p.roundTrip),
		starting: make(chan struct{}, 1), started: make(chan *host), changing: make(chan struct{}, 1), feeToken: devchain.Tokens()[1],
		hosts: make(map[string]*host), names: make(map[common.Address]string), partitions: make(map[int][][]string),
		chain: newLedger(), payments: newPayments(), result: result{counts: make(map[string]int)},
	}
	w.ctx, w.stop = context.WithCancel(context.Background())
	if p.gasInAsset {
		w.feeToken = testnet.Asset
	}
	for _, name := range p.validators() {
		w.addValidator(name)
	}
	for i := range p.wallets {
		w.addHost(p.wallets[i].name, p2p.RoleClient).wallet = newWallet(&p.wallets[i])
	}
	if p.aggregator {
		w.addHost(testnet.AggregatorName(0), p2p.RoleAggregator)
	}
	for i := range 2 {
		w.accomplices = append(w.accomplices, w.newAccount(fmt.Sprintf("mallory-%d", i+1)))
		w.bystanders = append(w.bystanders, w.newAccount(fmt.Sprintf("bystander-%d", i+1)))
	}
	w.foreigner = w.newAccount("foreigner")
	w.names[addressOf(patron)] = "patron"
	return w
}

// newAccount derives an account from its name and the seed.
func (w *world) newAccount(name string) *ecdsa.PrivateKey {
	key := crypto.ToECDSAUnsafe(crypto.Keccak256(fmt.Append(nil, "account", w.seed, name)))
	w.names[addressOf(key)] = name
	return key
}

func (w *world) newVoteKey(name string) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(crypto.Keccak256(fmt.Append(nil, "vote key", w.seed, name)))
}

func (w *world) addValidator(name string) *host {
	h := w.addHost(name, p2p.RoleValidator)
	h.voteKey, h.account, h.approver = w.newVoteKey(name), w.newAccount(name), w.newAccount(name+"-approver")
	return h
}

func addressOf(key *ecdsa.PrivateKey) common.Address { return crypto.PubkeyToAddress(key.PublicKey) }

// start starts the chain and the peers, and waits until they are ready.
func (w *world) start() (err error) {
	if w.network, err = testnet.Start(w.ctx, w.config()); err != nil {
		return err
	}
	w.node = w.network.Chain.Client()
	if w.rules, err = w.network.File().Rules(); err != nil {
		return err
	}
	w.locked(func() {
		w.addEpoch(w.rules.Committees()[0], nil)
		err = w.readBlocks()
	})
	if err != nil {
		return err
	}
	for _, p := range w.network.Peers {
		w.adopt(w.hosts[p.Name], p)
	}
	if w.hasPolicies() {
		w.transact(patron, invoke(tempo.PolicyRegistry, "createPolicy(address,uint8)", word(addressOf(patron)), number(1)),
			invoke(testnet.Asset, "changeTransferPolicyId(uint64)", number(blacklist)))
	}
	for _, key := range w.accomplices {
		if w.inVault() {
			w.depositBlindly(key, accompliceBalance)
		}
	}
	w.mineBlock()
	w.tasks.Go(w.mine)
	ctx, cancel := context.WithTimeout(w.ctx, time.Minute)
	defer cancel()
	return w.network.WaitReady(ctx)
}

// depositBlindly deposits an account's money, without the checks of a wallet.
func (w *world) depositBlindly(key *ecdsa.PrivateKey, units uint64) {
	contract, amount := w.vault(), uint256.NewInt(units)
	w.transact(key, tx76.Call{To: &testnet.Asset, Input: tempo.EncodeApprove(contract, amount)},
		tx76.Call{To: &contract, Input: vault.EncodeDeposit(testnet.Asset, amount.ToBig())})
}

const accompliceBalance = 10 * dollar

func (w *world) vault() common.Address { return common.Address(w.network.File().Chain.Vault) }

func (w *world) config() testnet.Config {
	cfg := testnet.DefaultConfig()
	cfg.Dir, cfg.Seed, cfg.Manual, cfg.BlockTime = "/net", w.seed, true, w.blockTime
	cfg.Lane, cfg.VaultVersion, cfg.Validators, cfg.Clients, cfg.Aggregators = w.lane, w.vaultVersion, len(w.weights), nil, 0
	for _, wallet := range w.wallets {
		cfg.Clients = append(cfg.Clients, testnet.Account{Name: wallet.name, Balance: wallet.balance})
	}
	if w.aggregator {
		cfg.Aggregators = 1
	}
	if w.fees {
		cfg.Fees = netfile.DefaultFees(w.lane)
	}
	for i, grant := range cfg.Grants() {
		w.hosts[w.wallets[i].name].wallet.address, w.names[grant.To] = grant.To, w.wallets[i].name
	}
	cfg.FS = func(name string) vfs.FS { return w.host(name).disk.mount() }
	cfg.Place = w.place
	cfg.Addresses = func(name string) []string { return []string{w.links.Host(name).Addr()} }
	cfg.DialEmbedded, cfg.EditFile, cfg.EditChain = w.dial, w.editFile, w.editChain
	cfg.EditPeer = func(name string, c *peer.Config) {
		c.File, c.Node.Listen = cmp.Or(w.host(name).file.Load(), c.File), []string{w.links.Host(name).Listen()}
		skew := w.host(name).boot().skew
		c.Now = func() time.Time { return time.Now().Add(skew) }
	}
	cfg.EditValidator = func(name string, c *validator.Config) {
		h := w.host(name)
		c.Board = w.board
		if w.has(abuseKind.name) {
			c.Limits.Pool = abusedPool
		}
		c.Signer = w.newSigner(h)
		c.Settlement.Sponsor, c.Settlement.Budget, h.boot().store = h.account, w.budget, c.Store
	}
	cfg.EditAggregator = func(_ string, c *aggregator.Config) { c.Limits = w.lean(c.Limits) }
	cfg.EditClient = func(name string, c *client.Config) {
		h := w.host(name)
		c.Board = w.lean(w.board)
		if w.narrows() {
			c.Follower = narrow.Often(c.Follower.(*peer.Follower))
		}
		c.Policy, c.Deliverer, h.boot().store = policies[h.wallet.policy], w.newReceiver(h), c.Store
		if h.boot().key = c.Key; h.wallet.frugal {
			first := c.Rules.Committees()[0]
			c.MaxFee, c.SelfSettlement.MaxFeePerHour = new(first.Fees().Base), client.SelfSettleFee(c.Rules, first)
		}
	}
	return cfg
}

func (w *world) editFile(f *netfile.File) {
	f.Chain.FIFO, f.Fees.FeeToken = w.fifo, netfile.Address(w.feeToken)
	f.Limits = netfile.Limits{
		MinSettleSeconds: w.minSettle, DefaultLifeSeconds: w.defaultLife, MaxLifeSeconds: w.maxLife, SponsoredPerPayerPerHour: w.perPayer,
	}
	if w.has(kindForeigner) {
		other := f.Assets[0]
		other.Symbol, other.Address, other.MinAmount = "other", netfile.Address(otherAsset), netfile.Amount{cent}
		f.Assets = append(f.Assets, other)
	}
	for i, name := range w.validators() {
		if w.inSubBlocks() {
			w.hosts[name].nodeKey = f.Committees[0].Members[i].NodeKey
		}
		f.Committees[0].Members[i] = w.seat(w.hosts[name], w.hosts[name].voteKey, w.weights[i])
	}
}

// seat returns a validator's entry in a committee.
func (w *world) seat(h *host, key ed25519.PrivateKey, weight uint64) netfile.Member {
	m := netfile.Member{
		Name: h.name, Key: netfile.Key(key.Public().(ed25519.PublicKey)), Weight: weight, NodeKey: h.nodeKey,
		Sponsor: netfile.Address(addressOf(h.account)), Addresses: []string{w.links.Host(h.name).Addr()},
	}
	if w.inVault() {
		var err error
		m.NodeKey, err = testnet.VaultMember(key)
		w.must(err)
	}
	return m
}

func (w *world) editChain(c *devchain.Config) {
	c.Fork, c.FinalityLag = w.fork, w.finalityLag
	if w.has(kindPruning) {
		c.KeepReceipts = keptReceipts
	}
	grant := func(token, to common.Address, units uint64) {
		sum := uint256.NewInt(units)
		if before := c.Alloc[token][to]; before != nil {
			sum.Add(sum, before)
		}
		if c.Alloc[token] == nil {
			c.Alloc[token] = make(map[common.Address]*uint256.Int)
		}
		c.Alloc[token][to] = sum
	}
	for _, h := range w.order {
		switch {
		case h.role == p2p.RoleValidator:
			grant(w.feeToken, addressOf(h.account), w.sponsorBalance)
		case h.wallet != nil && w.hasOwnGas(h):
			grant(w.feeToken, h.wallet.address, walletGas)
		}
		if h.wallet != nil && w.inVault() && h.wallet.hasGas {
			grant(testnet.Asset, h.wallet.address, 10*dollar) // for deposits
		}
	}
	for _, key := range w.accomplices {
		grant(testnet.Asset, addressOf(key), accompliceBalance)
	}
	grant(otherAsset, addressOf(w.foreigner), 100*dollar)
	for token, accounts := range c.Alloc {
		for owner, units := range accounts {
			w.chain.balances[holding{token, owner}] = int64(units.Uint64())
		}
	}
}

// hasOwnGas reports whether a wallet has money for gas that its payments cannot use up.
func (w *world) hasOwnGas(h *host) bool { return h.wallet.hasGas && (w.inVault() || !w.gasInAsset) }

// canSettle reports whether a wallet can pay for settling any number of payments.
func (w *world) canSettle(h *host) bool {
	return w.hasOwnGas(h) && !h.wallet.frugal && !w.inSubBlocks()
}
