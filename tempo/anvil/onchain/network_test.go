//go:build e2e

package onchain_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"encoding/json"
	"flag"
	"net/http"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
	"github.com/allegro-p2p/allegro/tempo/devnode/devnodetest"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

const (
	blockTime = time.Second
	// life is the lifetime of a payment in seconds. It exceeds the longest chain halt that a payment must survive, with
	// a margin for slow machines.
	life = 60
	// limit is the timeout of a test.
	limit = 5 * time.Minute
)

// chain starts a chain for the duration of a test. It returns its URL, and whether blocks order transactions by
// arrival.
type chain func(t *testing.T) (url string, fifo bool)

func onAnvil(opts anvil.Options) chain {
	opts.BlockTime = blockTime
	return func(t *testing.T) (string, bool) {
		return anviltest.Start(t, opts).URL(), !opts.OwnFees
	}
}

// onTempo starts Tempo's own node.
func onTempo(t *testing.T) (string, bool) { return devnodetest.Start(t, blockTime), false }

// everywhere runs a case on anvil's latest hardfork and, if it is installed, on Tempo's own node.
func everywhere(t *testing.T, run func(t *testing.T, on chain)) {
	t.Parallel()
	chains := map[string]chain{"anvil": t4}
	if devnodetest.Found() {
		chains["Tempo's own node"] = onTempo
	}
	for name, on := range chains {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, on)
		})
	}
}

// TestTempo reports a missing Tempo node once, as a skip, for all cases.
func TestTempo(t *testing.T) { devnodetest.Path(t) }

// network is a test network with its own chain. Each validator reaches the chain through its own node.
type network struct {
	*testnet.Network
	t     *testing.T
	ctx   context.Context
	url   string // of the chain
	chain *tempo.Chain
	nodes map[string]*node
	vault common.Address // holds the clients' money; zero without a vault

	accounts map[string]*ecdsa.PrivateKey
	sponsors map[string]*ecdsa.PrivateKey
}

// TestMain raises the default parallelism above the number of processors, because the tests mostly wait for blocks.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "16"); err != nil {
		panic(err)
	}
	m.Run()
}

// start starts a chain and a network for the duration of a test, and waits until the network is ready.
func start(t *testing.T, on chain, change func(*testnet.Config)) *network {
	t.Helper()
	url, fifo := on(t)
	n := &network{
		t: t, url: url,
		nodes: make(map[string]*node), accounts: make(map[string]*ecdsa.PrivateKey), sponsors: make(map[string]*ecdsa.PrivateKey),
	}
	var cancel context.CancelFunc
	n.ctx, cancel = context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	n.chain = n.dial(n.url)

	cfg := testnet.DefaultConfig()
	cfg.ChainURLs, cfg.BlockTime, cfg.Dir = []string{n.url}, blockTime, t.TempDir()
	var file *netfile.File // its vault is set only after the edit
	cfg.EditFile = func(f *netfile.File) {
		file = f
		f.Limits.MinSettleSeconds, f.Limits.DefaultLifeSeconds = f.Chain.LeastSettleSeconds(), life
		f.Chain.FIFO = fifo
	}
	cfg.EditValidator = func(name string, c *validator.Config) {
		n.vault, n.sponsors[name] = common.Address(file.Chain.Vault), c.Settlement.Sponsor
		n.nodes[name] = newNode(t, n.url)
		chain := n.dial(n.nodes[name].url())
		follower, err := tempo.NewFollower(chain, tempo.FollowerConfig{Tokens: []common.Address{testnet.Asset}, MaxBackoff: time.Second})
		require.NoError(t, err)
		c.Chain, c.Follower = chain, follower
	}
	cfg.EditClient = func(name string, c *client.Config) { n.accounts[name] = c.Key }
	if change != nil {
		change(&cfg)
	}
	var err error
	n.Network, err = testnet.Start(n.ctx, cfg)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, n.Close()) })
	require.NoError(t, n.WaitReady(n.ctx))
	return n
}

// dial returns a client of a node.
func (n *network) dial(url string) *tempo.Chain {
	n.t.Helper()
	chain, err := tempo.Dial(n.t.Context(), url, tempo.Options{Vault: n.vault})
	require.NoError(n.t, err)
	n.t.Cleanup(chain.Close)
	return chain
}

// do calls an anvil-specific method.
func (n *network) do(method string, params ...any) {
	n.t.Helper()
	if params == nil {
		params = []any{}
	}
	body, err := json.Marshal(map[string]any{"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
	require.NoError(n.t, err)
	request, err := http.NewRequestWithContext(n.ctx, http.MethodPost, n.url, bytes.NewReader(body))
	require.NoError(n.t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(n.t, err)
	defer func() { assert.NoError(n.t, response.Body.Close()) }()
	var answer struct {
		Error json.RawMessage `json:"error"`
	}
	require.NoError(n.t, json.NewDecoder(response.Body).Decode(&answer))
	require.Empty(n.t, answer.Error, "%s: %s", method, answer.Error)
}

// halt pauses block production.
func (n *network) halt() { n.t.Helper(); n.do("evm_setIntervalMining", 0) }

// resume restarts block production.
func (n *network) resume() { n.t.Helper(); n.do("evm_setIntervalMining", int(blockTime/time.Second)) }

// faucetKey is the key of the first account that development chains fund.
const faucetKey = "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"

// setBalance sets an account's balance, in token units, by a transfer from or to the development account. It waits
// until every peer has that block.
func (n *network) setBalance(token common.Address, owner *ecdsa.PrivateKey, units uint64) {
	n.t.Helper()
	faucet, err := crypto.HexToECDSA(faucetKey)
	require.NoError(n.t, err)
	address := func(key *ecdsa.PrivateKey) common.Address { return crypto.PubkeyToAddress(key.PublicKey) }
	balance := func() (tempo.Header, uint64, error) {
		head, err := n.chain.Header(n.ctx, tempo.Latest)
		if err != nil {
			return head, 0, err
		}
		held, err := n.chain.BalanceAt(n.ctx, head.Number, head.Hash, token, address(owner))
		return head, held.Uint64(), err
	}
	head, held, err := balance()
	require.NoError(n.t, err)
	from, to, amount := faucet, owner, units-held
	if units < held {
		from, to, amount = owner, faucet, held-units
	}
	tx := n.transfer(token, address(to), amount)
	tx.NonceKey, tx.FeeToken, tx.Sponsored = *uint256.NewInt(99), &testnet.FeeToken, from == owner // nobody else uses the key
	tx.Nonce, err = n.chain.NonceAt(n.ctx, head.Number, head.Hash, address(from), tx.NonceKey)
	require.NoError(n.t, err)
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), from)
	require.NoError(n.t, err)
	if tx.Sponsored {
		require.NoError(n.t, tx.SignSponsor(address(from), faucet))
	}
	_, err = n.chain.Send(n.ctx, tx.Encode())
	require.NoError(n.t, err)
	n.until("the money", func() bool { head, held, err = balance(); return err == nil && held == units })
	for _, p := range n.Peers {
		n.wait(p, "the money", func(b *fastpay.Board) bool { return b.Latest().Number >= head.Number })
	}
}

func (n *network) validators() (out []*testnet.Peer) {
	for _, p := range n.Peers {
		if p.Validator != nil {
			out = append(out, p)
		}
	}
	return out
}

// address returns a client's account.
func (n *network) address(name string) common.Address {
	return crypto.PubkeyToAddress(n.accounts[name].PublicKey)
}

// order returns a payment order in whole dollars that may also spend incoming payments.
func (n *network) order(to string, dollars uint64) client.Order {
	return client.Order{
		To: n.address(to), Asset: testnet.Asset, Amount: *uint256.NewInt(dollars * testnet.Dollar), Parents: client.Parents{Auto: true},
	}
}

// pay makes a payment and waits until the payee holds its QC.
func (n *network) pay(from, to string, dollars uint64) fastpay.ID {
	n.t.Helper()
	id, err := n.Peer(from).Client.Pay(n.ctx, n.order(to, dollars))
	require.NoError(n.t, err)
	n.wait(n.Peer(to), "the QC", func(b *fastpay.Board) bool { _, held := b.QC(id); return held })
	return id
}

// wait waits for a condition on a peer's Board.
func (n *network) wait(p *testnet.Peer, what string, done func(*fastpay.Board) bool) {
	n.t.Helper()
	require.NoError(n.t, p.Replica.Wait(n.ctx, done), "%s waits for %s", p.Name, what)
}

// waitFinal waits until every peer has as final what the chain has now.
func (n *network) waitFinal() {
	n.t.Helper()
	head, err := n.chain.Header(n.ctx, tempo.Latest)
	require.NoError(n.t, err)
	for _, p := range n.Peers {
		n.wait(p, "finality", func(b *fastpay.Board) bool { return b.Finalized().Number >= head.Number })
	}
}

// waitStage waits until every peer shows a payment in a stage, and returns the evidence, which must be equal on all
// peers. Wallets that receive no update request it.
func (n *network) waitStage(id fastpay.ID, want fastpay.Stage) (evidence fastpay.StageEvidence) {
	n.t.Helper()
	for i, p := range n.Peers {
		if p.Client != nil {
			_, err := p.Client.Wait(n.ctx, id, fastpay.StageFinalized)
			require.NoError(n.t, err, "%s waits for the end of %s", p.Name, id)
		}
		var at fastpay.Stage
		err := p.Replica.Wait(n.ctx, func(b *fastpay.Board) bool { at = b.Stage(id); return at == want })
		require.NoError(n.t, err, "%s shows %s as %q, not %s", p.Name, id, at, want)
		var here fastpay.StageEvidence
		p.Replica.Read(func(b *fastpay.Board) { here, _ = b.StageEvidence(id) })
		if here.Cause == fastpay.CauseUnused {
			require.GreaterOrEqual(n.t, here.Block.Time, n.tx(id).Envelope().ValidBefore)
			here.Block = fastpay.Block{} // peers check at different blocks
		}
		if i == 0 {
			evidence = here
		}
		require.Equal(n.t, evidence, here, "the evidence of %s", p.Name)
	}
	return evidence
}

// subscribers returns the peers that receive a payment: all except the wallets of other accounts.
func (n *network) subscribers(id fastpay.ID) (out []*testnet.Peer) {
	n.t.Helper()
	env := n.tx(id).Envelope()
	for _, p := range n.Peers {
		if p.Client == nil || p.Client.Address() == env.Sender || p.Client.Address() == env.Recipient {
			out = append(out, p)
		}
	}
	return out
}

// requireCertifiedOnly requires that every subscriber shows a payment as certified and in no later stage.
func (n *network) requireCertifiedOnly(id fastpay.ID) {
	n.t.Helper()
	for _, p := range n.subscribers(id) {
		n.wait(p, "the QC", func(b *fastpay.Board) bool { return b.Proved(id) }) // the payee may receive it first
		p.Replica.Read(func(b *fastpay.Board) {
			require.Contains(n.t, []fastpay.Stage{fastpay.StageCertified, fastpay.StageQueuedOnchain}, b.Stage(id), p.Name)
		})
	}
}

// tx returns a payment from the first client that holds it.
func (n *network) tx(id fastpay.ID) (tx *fastpay.Tx) {
	n.t.Helper()
	for _, p := range n.Clients() {
		if tx == nil {
			p.Replica.Read(func(b *fastpay.Board) { tx, _ = b.Tx(id) })
		}
	}
	require.NotNil(n.t, tx, "no client holds %s", id)
	return tx
}

// requireRefused sends a payment to every validator, requires each to refuse it with the given code, and returns their
// messages.
func (n *network) requireRefused(want fastpay.Code, tx *fastpay.Tx) (texts []string) {
	n.t.Helper()
	for _, p := range n.validators() {
		results, err := n.Clients()[0].Node.Submit(n.ctx, p.Node.ID(), []fastpay.Payment{{Tx: tx}})
		require.NoError(n.t, err)
		require.NotNil(n.t, results[0].Reject, "%s voted", p.Name)
		require.Equal(n.t, want, results[0].Reject.Code, "%s says %q", p.Name, results[0].Reject.Text)
		texts = append(texts, results[0].Reject.Text)
	}
	return texts
}

// sign signs an envelope for one of the clients.
func (n *network) sign(name string, env fastpay.Envelope) *fastpay.Tx {
	n.t.Helper()
	rules, err := n.File().Rules()
	require.NoError(n.t, err)
	tx, err := rules.SignTx(env, n.accounts[name])
	require.NoError(n.t, err)
	return tx
}

// stranger returns an account outside the network that has fee tokens.
func (n *network) stranger() *ecdsa.PrivateKey {
	n.t.Helper()
	key, err := crypto.ToECDSA(crypto.Keccak256([]byte("stranger")))
	require.NoError(n.t, err)
	n.setBalance(testnet.FeeToken, key, 1_000*testnet.Dollar)
	return key
}

// sponsor makes a stranger sponsor and submit another account's transaction.
func (n *network) sponsor(by *ecdsa.PrivateKey, sender common.Address, tx *tx76.Transaction) common.Hash {
	n.t.Helper()
	tx.FeeToken = &testnet.FeeToken
	require.NoError(n.t, tx.SignSponsor(sender, by))
	hash, err := n.chain.Send(n.ctx, tx.Encode())
	require.NoError(n.t, err)
	return hash
}

// submit makes a stranger submit a payment.
func (n *network) submit(by *ecdsa.PrivateKey, id fastpay.ID) common.Hash {
	n.t.Helper()
	tx := n.tx(id)
	return n.sponsor(by, tx.Sender(), tx.Transaction(n.Committee()))
}

// transfer returns an unsigned transfer that bypasses the protocol.
func (n *network) transfer(token, to common.Address, units uint64) *tx76.Transaction {
	return &tx76.Transaction{
		ChainID: n.Committee().ChainID(), MaxFeePerGas: uint256.Int(n.File().Fees.MaxFeePerGas[0]), Gas: 1_000_000,
		Calls: []tx76.Call{{To: &token, Input: tempo.EncodeTransfer(to, uint256.NewInt(units))}},
	}
}

// foreign submits a client's transfer that bypasses the protocol.
func (n *network) foreign(by *ecdsa.PrivateKey, name string, nonceKey uint256.Int, to common.Address, dollars uint64) common.Hash {
	n.t.Helper()
	tx := n.transfer(testnet.Asset, to, dollars*testnet.Dollar)
	tx.NonceKey, tx.Sponsored = nonceKey, true
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), n.accounts[name])
	require.NoError(n.t, err)
	return n.sponsor(by, n.address(name), tx)
}

// balances checks the clients' balances, in dollars.
func (n *network) balances(want map[string]uint64) {
	n.t.Helper()
	for name, dollars := range want {
		held, _, err := n.Peer(name).Balance(n.ctx, n.address(name))
		require.NoError(n.t, err)
		require.Equal(n.t, dollars*testnet.Dollar, held.Uint64(), "balance of %s", name)
	}
}

// waitBalance waits until a client has the given on-chain balance, in dollars.
func (n *network) waitBalance(name string, dollars uint64) {
	n.t.Helper()
	n.until("the balance of "+name, func() bool {
		held, _, err := n.Peer(name).Balance(n.ctx, n.address(name))
		return err == nil && held.Uint64() == dollars*testnet.Dollar
	})
}

// metric sums a peer's series of one metric with the given result label, or all of them if result is empty.
func metric(t *testing.T, p *testnet.Peer, name, result string) (sum float64) {
	t.Helper()
	families, err := p.Registry.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() != name {
			continue
		}
		for _, m := range f.GetMetric() {
			if result == "" || len(m.GetLabel()) == 1 && m.GetLabel()[0].GetValue() == result {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

// home returns the validator that submits a client's payments in the given attempt.
func (n *network) home(name string, attempt uint64) *testnet.Peer {
	n.t.Helper()
	lane := fastpay.Lane{ChainID: n.Committee().ChainID(), Asset: testnet.Asset, Sender: n.address(name)}
	p := n.Peer(n.File().MemberName(n.Committee().ID(), lane.Home(n.Committee(), attempt)))
	require.NotNil(n.t, p)
	return p
}

// submissions returns the number of payments that all validators have submitted to their nodes.
func (n *network) submissions() (sum float64) {
	n.t.Helper()
	for _, p := range n.validators() {
		sum += submissions(n.t, p)
	}
	return sum
}

// submissions returns the number of payments that one validator has submitted to its node.
func submissions(t *testing.T, p *testnet.Peer) float64 {
	t.Helper()
	const name = "allegro_settle_submissions_total"
	return metric(t, p, name, "ok") + metric(t, p, name, "known")
}

// waitSubmissions waits until there have been at least that many submissions.
func (n *network) waitSubmissions(least float64) {
	n.t.Helper()
	n.until("submissions", func() bool { return n.submissions() >= least })
}

// until polls a condition that no Board signals.
func (n *network) until(what string, done func() bool) {
	n.t.Helper()
	require.Eventually(n.t, done, limit, 20*time.Millisecond, what)
}
