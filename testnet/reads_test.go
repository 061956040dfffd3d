//go:build e2e

package testnet_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// countedNode is a peer's own node behind a counter of JSON-RPC requests. It counts the requests of a
// batch one by one. It offers no subscriptions, which would bypass the counter, so peers poll for heads.
type countedNode struct {
	node http.Handler

	mu    sync.Mutex // guards the fields below
	calls map[string]int
	logs  int // number of logs returned, including those in receipts
	// holding refuses all transactions with the error of a full pool.
	holding bool
	// refusals, if positive, ends holding after that many more requests with transactions.
	refusals int
}

// ServeHTTP implements [http.Handler].
func (n *countedNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	type request struct {
		ID     json.RawMessage `json:"id"`
		Method string          `json:"method"`
		Params []any           `json:"params"`
	}
	var batch []request
	if json.Unmarshal(body, &batch) != nil {
		batch = make([]request, 1)
		if err := json.Unmarshal(body, &batch[0]); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
	}
	n.mu.Lock()
	for _, req := range batch {
		if req.Method != send {
			n.calls[nameOfCall(req.Method, req.Params)]++
		}
	}
	refuse := n.holding && batch[0].Method == "eth_sendRawTransaction"
	if refuse && n.refusals > 0 {
		n.refusals--
		n.holding = n.refusals > 0
	}
	n.mu.Unlock()
	if refuse {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"jsonrpc":"2.0","id":%s,"error":{"code":-32003,"message":"txpool is full"}}`, batch[0].ID)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	answer := httptest.NewRecorder()
	n.node.ServeHTTP(answer, r)
	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	// A transaction counts once it is in the pool, so that the next block has it.
	n.mu.Lock()
	defer n.mu.Unlock()
	defer func() { _, _ = w.Write(answer.Body.Bytes()) }()
	n.logs += bytes.Count(answer.Body.Bytes(), []byte(`"logIndex"`))
	for _, req := range batch {
		if req.Method == send {
			n.calls[send]++
		}
	}
}

const (
	// headPoll is the request for the newest blocks, which peers send continuously.
	headPoll = "head poll"
	send     = "eth_sendRawTransaction"
	// sponsor is the request for the sponsor's balance.
	sponsor = "balance of the sponsor"
	// gasPaid is the request for the logs of the fees that the sponsor has paid.
	gasPaid = "gas of the sponsor"
)

// feeToken differs from the payments' token, so that reads for fees can be distinguished from reads for payments.
var feeToken = tempo.AlphaUSD

// nameOfCall returns the name under which a request is counted: its method, a head poll, or a read of the sponsor.
func nameOfCall(method string, params []any) string {
	if method == "eth_call" && len(params) > 0 {
		call, _ := params[0].(map[string]any)
		to, _ := call["to"].(string)
		if strings.EqualFold(to, feeToken.Hex()) {
			return sponsor
		}
	}
	if method == "eth_getLogs" && strings.Contains(strings.ToLower(fmt.Sprint(params)), strings.ToLower(tempo.FeeManager.Hex()[2:])) {
		return gasPaid
	}
	if (method == "eth_getHeaderByNumber" || method == "eth_getBlockByNumber") && len(params) > 0 && (params[0] == "latest" || params[0] == "finalized") {
		return headPoll
	}
	return method
}

func (n *countedNode) hold(yes bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.holding = yes
}

// reads returns the requests since the last call, except head polls and the requests for settlement: transactions and
// reads of the sponsor.
func (n *countedNode) reads() map[string]int {
	n.mu.Lock()
	defer n.mu.Unlock()
	reads := maps.Clone(n.calls)
	delete(reads, headPoll)
	delete(reads, send)
	delete(reads, sponsor)
	delete(reads, gasPaid)
	n.calls = map[string]int{send: n.calls[send], sponsor: n.calls[sponsor], gasPaid: n.calls[gasPaid]}
	n.logs = 0
	return reads
}

func (n *countedNode) sends() int { return n.count(send) }

// count returns the number of requests of a kind that reads omits.
func (n *countedNode) count(what string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.calls[what]
}

// countedNet is a network in virtual time in which the test mines the blocks and each peer has a counted node.
type countedNet struct {
	*virtual
	t     *testing.T
	ctx   context.Context
	chain *devchain.Chain
	nodes []*countedNode // of the peers, in their order
	names []string       // of the clients
}

// payers is the number of accounts that pay in a ring.
const payers = 6

// startCounted starts a network in a synctest bubble. The caller closes it. change may set the chain's
// Alloc, to which the network's accounts are added.
func startCounted(t *testing.T, ctx context.Context, change ...func(*devchain.Config)) *countedNet {
	t.Helper()
	c := &countedNet{t: t, ctx: ctx}
	c.virtual = startVirtual(t, 1, func(cfg *testnet.Config) {
		// Nothing is resubmitted unless a block is late.
		cfg.BlockTime, cfg.Manual, cfg.Aggregators = time.Minute, true, 0
		cfg.Clients = testnet.SceneAccounts(payers - 1)
		cfg.EditFile = func(f *netfile.File) { f.Fees.FeeToken = netfile.Address(feeToken) }
		cfg.EditChain = func(chain *devchain.Config) {
			accounts := chain.Alloc
			accounts[testnet.Asset][crypto.PubkeyToAddress(testnet.FaucetHolder().Key.PublicKey)] = uint256.NewInt(testnet.Dollar)
			chain.Fork, chain.FinalityLag, chain.Alloc = devchain.T4, 0, nil
			for _, f := range change {
				f(chain)
			}
			maps.Copy(accounts[testnet.Asset], chain.Alloc[testnet.Asset])
			chain.Alloc = accounts
		}
		cfg.DialEmbedded = func(_ string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
			node := &countedNode{node: chain.Handler(), calls: make(map[string]int)}
			c.nodes = append(c.nodes, node)
			return tempo.NewInProcess(node, rpc.DialInProc(rpc.NewServer()), options)
		}
	})
	c.chain = c.Chain
	for _, p := range c.Clients() {
		c.names = append(c.names, p.Name)
	}
	require.NoError(t, c.WaitReady(ctx))
	return c
}

// eventually waits in virtual time for a condition, and then until all peers are idle.
func (c *countedNet) eventually(what string, done func() bool) {
	c.t.Helper()
	require.Eventually(c.t, done, time.Minute, 10*time.Millisecond, what)
	synctest.Wait()
}

// hold makes the nodes refuse or accept transactions. It never switches during a validator's submissions. A node would
// otherwise get a payment before its predecessor, the block would drop it, and the validator would wait two block times
// before resubmitting it.
func (c *countedNet) hold(yes bool) {
	synctest.Wait()
	for _, node := range c.nodes {
		node.hold(yes)
	}
}

// forget resets all counts except those of transactions.
func (c *countedNet) forget() {
	for _, node := range c.nodes {
		node.reads()
		node.mu.Lock()
		delete(node.calls, sponsor)
		node.mu.Unlock()
	}
}

// mine mines a block, and waits until every peer has finished the reads that it causes and the validators have pinned
// it.
func (c *countedNet) mine() {
	c.t.Helper()
	// A payment that arrives after the block causes its reads at the next one.
	c.eventually("the same payments everywhere", c.same)
	_, err := c.chain.Mine()
	require.NoError(c.t, err)
	height := c.chain.Height()
	for _, p := range c.Peers {
		waitBoard(c.t, c.ctx, p, "a block", func(b *fastpay.Board) bool { return b.Finalized().Number >= height })
		if p.Validator != nil {
			c.eventually("a pinned block", func() bool {
				return metric(c.t, p, "allegro_validator_pinned_height", nil) >= float64(height)
			})
		}
		c.eventually("an answered question", func() bool { return !c.asks(p) })
	}
}

// same reports whether all validators hold the same number of payments, and each wallet holds as many of its own as
// they do.
func (c *countedNet) same() bool {
	total := -1
	own := make(map[common.Address]int)
	for _, p := range c.Peers {
		same := true
		p.Replica.Read(func(b *fastpay.Board) {
			switch {
			case p.Client != nil:
				same = len(b.Account(p.Client.Address(), math.MaxInt)) == own[p.Client.Address()]
			case total < 0:
				total = b.Len()
				for _, wallet := range c.Clients() {
					own[wallet.Client.Address()] = len(b.Account(wallet.Client.Address(), math.MaxInt))
				}
			default:
				same = b.Len() == total
			}
		})
		if !same {
			return false
		}
	}
	return true
}

// asks reports whether a peer's Board still needs a lane to be read.
func (c *countedNet) asks(p *testnet.Peer) (open bool) {
	p.Replica.Read(func(b *fastpay.Board) { open = len(b.Questions(1)) > 0 })
	return open
}

// round makes clients pay one unit to their neighbours in the ring, waits until each payee has the QC, and returns the
// last payment.
func (c *countedNet) round(names ...string) (last fastpay.ID) {
	c.t.Helper()
	clients := c.Clients()
	for i, from := range clients {
		to := clients[(i+1)%len(clients)]
		for _, name := range names {
			if name == from.Name {
				id, err := from.Client.Pay(c.ctx, client.Order{To: to.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(1)})
				require.NoError(c.t, err)
				requireStage(c.t, c.ctx, to, id, fastpay.StageCertified)
				last = id
			}
		}
	}
	return last
}

// sends returns the number of transactions that all nodes received.
func (c *countedNet) sends() (n int) {
	for _, node := range c.nodes {
		n += node.sends()
	}
	return n
}

// validatorReads checks each validator's requests since the last call, and discards those of the wallets.
func (c *countedNet) validatorReads(what string, want map[string]int) {
	c.t.Helper()
	for i, p := range c.Peers {
		if reads := c.nodes[i].reads(); p.Validator != nil {
			require.Equal(c.t, want, reads, "%s: reads of %s", what, p.Name)
		}
	}
}

// everyPeersReads checks each peer's requests since the last call.
func (c *countedNet) everyPeersReads(what string, want map[string]int) {
	c.t.Helper()
	c.readsByRole(what, want, want)
}

// readsByRole is like everyPeersReads, with different requests for wallets and validators.
func (c *countedNet) readsByRole(what string, validators, wallets map[string]int) {
	c.t.Helper()
	for i, p := range c.Peers {
		want := validators
		if p.Client != nil {
			want = wallets
		}
		require.Equal(c.t, want, c.nodes[i].reads(), "%s: reads of %s", what, p.Name)
	}
}

// policyLogs returns the number of requests for policy changes that the newest block causes: one for the registry and
// one for the tokens, each only if the bloom filter happens to match.
func (c *countedNet) policyLogs() (questions int) {
	c.t.Helper()
	var header struct {
		LogsBloom types.Bloom `json:"logsBloom"`
	}
	node := c.chain.Client()
	defer node.Close()
	require.NoError(c.t, node.CallContext(c.ctx, &header, "eth_getBlockByNumber", "latest", false))
	if header.LogsBloom.Test(tempo.PolicyRegistry.Bytes()) {
		questions++
	}
	if header.LogsBloom.Test(tempo.TopicTransferPolicyUpdate.Bytes()) || header.LogsBloom.Test(tempo.TopicPauseStateUpdate.Bytes()) {
		questions++
	}
	return questions
}

// give makes the development account pay a client in the next block.
func (c *countedNet) give(name string, units uint64) {
	c.t.Helper()
	tx := &tx76.Transaction{
		ChainID: c.Committee().ChainID(), Gas: 1_000_000,
		Calls: []tx76.Call{{To: &testnet.Asset, Input: tempo.EncodeTransfer(c.Peer(name).Client.Address(), uint256.NewInt(units))}},
	}
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), testnet.FaucetHolder().Key)
	require.NoError(c.t, err)
	node := c.chain.Dial(tempo.Options{})
	defer node.Close()
	_, err = node.Send(c.ctx, tx.Encode())
	require.NoError(c.t, err)
	c.mine()
}

// Validators keep the state of more accounts than they can list in a query for logs, and notice transfers to them.
func TestReadsWithManyAccounts(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		c := startCounted(t, ctx)
		defer c.close(t)
		c.mine()
		c.settleRound()
		for _, p := range c.validators() {
			for i := range 4096 {
				_, _, err := p.Account(ctx, common.Address{1, byte(i), byte(i >> 8)})
				require.NoError(t, err)
			}
		}
		c.mine()
		payer, payee := c.Clients()[0], c.Clients()[1]
		before, _, err := payer.Account(ctx, payer.Client.Address())
		require.NoError(t, err)
		c.give(payer.Name, 7)

		c.forget()
		id, err := payer.Client.Pay(ctx, client.Order{To: payee.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(before.Balance.Uint64() + 7)})
		require.NoError(t, err)
		requireStage(t, ctx, payee, id, fastpay.StageCertified)
		c.validatorReads("a payment of the whole balance", map[string]int{})
	})
}

// This test counts every request to the peers' nodes. Certifying any number of payments needs none, once the lane is
// known at the pinned block and the token's policy is known for the pair of accounts. No block makes a peer read an
// account again.
func TestReadsPerPayment(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		c := startCounted(t, ctx)
		defer c.close(t)
		c.mine()
		c.forget()
		none := map[string]int{}

		// A new lane is read, and the token's policy is checked for a new pair. At most once a minute, peers also check
		// whether the chain supports receive policies.
		c.round(c.names...)
		c.validatorReads("first payments", map[string]int{"eth_call": 2*payers + payers + 1})
		c.round(c.names...) // now the wallets know the lanes that paid them too
		c.validatorReads("second payments", none)

		// One more payment, and then 102, between known accounts.
		c.round(c.names[0])
		c.everyPeersReads("1 payment", none)
		const rounds = 17
		for range rounds {
			c.round(c.names...)
		}
		c.everyPeersReads("102 payments", none)
		const paid = (2+rounds)*payers + 1
		c.eventually("settlement", func() bool { return c.sends() >= paid })
		require.Equal(t, paid, c.sends(), "each payment is handed to one node once")

		// The block that executes them is read once, through its logs: used nonces, transfers to the known accounts,
		// and the payers' transfers with their memos. The logs determine each account's new state, so no account is
		// read again.
		c.mine()
		c.everyPeersReads("a block of payments", map[string]int{"eth_getLogs": 3 + c.policyLogs()})
		c.hold(true)
		c.round(c.names...)
		c.validatorReads("payments after a block that touched all accounts", none)

		// While payments wait, an unrelated block costs a wallet only one read of the nonces of its own lane and its
		// payer's lane. Validators have already read them for their votes.
		c.mine()
		c.readsByRole("a first block under open payments", none, map[string]int{"eth_call": 2})
		c.mine()
		c.everyPeersReads("a block that touches no account", none)
		c.round(c.names...)
		c.validatorReads("payments after a block that touched no account", none)

		// A block in which a third party pays one account is also read once, by the peers that know the account.
		c.give(c.names[0], 1)
		c.validatorReads("a block that touches one account", map[string]int{"eth_getLogs": 2})
		last := c.round(c.names...)
		c.validatorReads("payments after a block that touched one account", none)

		// Validators submit the refused payments again, and one block executes them all.
		c.hold(false)
		const held = 3 * payers
		c.eventually("submission of the held payments", func() bool { return c.sends() >= paid+held })
		c.mine()
		require.Equal(t, fastpay.StageFinalized, stage(c.Peers[0], last), "settlement of the held payments")
		// A validator reads its sponsor's balance at most once per block, for any number of payments.
		blocks, looked := int(c.chain.Height()), 0
		for i, p := range c.Peers {
			reads := c.nodes[i].count(sponsor)
			looked += reads
			require.LessOrEqual(t, c.nodes[i].count(gasPaid), blocks, "reads of the gas that the sponsor of %s has paid", p.Name)
			require.LessOrEqual(t, reads, blocks, "reads of the sponsor's balance at %s", p.Name)
			require.True(t, reads == 0 || p.Validator != nil, "%s sponsors nothing", p.Name)
		}
		require.Positive(t, looked)
	})
}

// A node that stops refusing in the middle of a lane receives a payment before its predecessor, and drops it with the
// next block. The validator sends it again after that block, not two block times later.
func TestPaymentAboveAGapIsResent(t *testing.T) {
	t.Parallel()
	for refusals := 3; refusals <= 8; refusals++ { // moves the gap through the lanes
		t.Run(fmt.Sprint(refusals), func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				c := startCounted(t, ctx)
				defer c.close(t)
				c.mine()
				c.hold(true)
				c.round(c.names...)
				c.round(c.names...)
				last := c.round(c.names...)
				for _, n := range c.nodes {
					n.mu.Lock()
					n.refusals = refusals
					n.mu.Unlock()
				}
				time.Sleep(15 * time.Second) // several attempts without a block, in virtual time
				for range 6 {
					c.chain.Mine()
					time.Sleep(2 * time.Second)
				}
				require.Equal(t, fastpay.StageFinalized, stage(c.Peers[0], last))
			})
		})
	}
}

// A payee must not leave the lanes that arrive during a read until the next block.
func TestManyNewPayersAreAcceptedBeforeTheBlock(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		var keys []*ecdsa.PrivateKey
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.Manual, cfg.MoreAccounts = true, 80
			keys = cfg.MoreKeys("alice")
			cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		})
		defer v.close(t)
		bob := v.Peer("bob")
		for _, key := range keys {
			order := client.Order{From: crypto.PubkeyToAddress(key.PublicKey), To: bob.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(1)}
			_, err := v.Peer("alice").Client.Pay(ctx, order)
			require.NoError(t, err)
		}
		require.Eventually(t, func() bool {
			return metric(t, bob, "allegro_orders_total", nil) == float64(len(keys))
		}, 3*time.Second, 100*time.Millisecond)
	})
}
