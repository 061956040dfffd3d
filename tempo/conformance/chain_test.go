//go:build e2e

package conformance_test

import (
	"crypto/ecdsa"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/devnode/devnodetest"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/ethclient"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// finalityLag is how far the finalized block trails the latest. It is anvil's minimum.
const finalityLag = 2

// genesisTime is the start of every chain that is not live. It lies within the validity windows of the vectors, and far
// from the present, so that tests depend only on chain time.
var genesisTime = time.Unix(1_850_000_000, 0)

// kind is one implementation and configuration of a chain.
type kind struct {
	name      string
	fees      bool   // there is a base fee
	fork      string // the hardfork it behaves like
	contracts bool   // it runs contracts and has the precompiles that they need
	live      bool   // it produces blocks in real time, and its storage cannot be set
	open      func(t *testing.T) (url string)
}

// kinds lists the chains on which every case runs.
var kinds = []kind{
	{name: "devchain", fork: "T4", open: openDevchain(devchain.T4, 0)},
	{name: "devchain with fees", fork: "T4", fees: true, open: openDevchain(devchain.T4, 20_000_000_000)},
	{name: "devchain of today", fork: "T12", fees: true, contracts: true, open: openDevchain(devchain.T12, 0)}, // anvil supports hardforks only up to T4
	{name: "anvil T0", fork: "T0", open: openAnvil(anvil.Options{})},
	{name: "anvil T4", fork: "T4", contracts: true, open: openAnvil(anvil.Options{Hardfork: "t4"})},
	{name: "anvil with its own fees and order", fork: "T0", fees: true, open: openAnvil(anvil.Options{OwnFees: true})},
	{name: "Tempo's own node", fork: "T12", fees: true, contracts: true, live: true, open: openTempo},
}

// openDevchain starts a devchain behind a socket.
func openDevchain(fork devchain.Fork, baseFee uint64) func(*testing.T) string {
	return func(t *testing.T) string {
		cfg := devchain.DefaultConfig()
		cfg.Manual, cfg.DevRPC, cfg.Fork = true, true, fork
		cfg.FinalityLag, cfg.BaseFee, cfg.GenesisTime = finalityLag, baseFee, genesisTime
		cfg.Now = func() time.Time { return genesisTime } // only evm_mine advances the time
		chain, err := devchain.New(cfg)
		require.NoError(t, err)
		server := httptest.NewServer(chain.Handler())
		t.Cleanup(func() {
			require.NoError(t, chain.Close())
			server.Close()
		})
		return server.URL
	}
}

// person is an account with its key.
type person struct {
	key     *ecdsa.PrivateKey
	address common.Address
}

func newPerson(t *testing.T, name string) person {
	t.Helper()
	key, err := crypto.ToECDSA(crypto.Keccak256([]byte("conformance " + name)))
	require.NoError(t, err)
	return person{key: key, address: crypto.PubkeyToAddress(key.PublicKey)}
}

// chain is the chain of one case, which controls its block production.
type chain struct {
	kind
	t    *testing.T
	url  string
	node *tempo.Chain      // Allegro's client
	rpc  *rpc.Client       // for calls that package tempo does not offer
	eth  *ethclient.Client // the same connection
	id   uint64

	read    uint64      // the last block of a live chain whose transactions were read
	funding []tx76.Call // transfers for the next block of a live chain

	alice, bob, carol, sponsor person
}

// everywhere runs a case on every kind of chain. Alice has 15 dollars in pathUSD,
// Bob has 5, Carol nothing, and the sponsor has 100 in AlphaUSD.
func everywhere(t *testing.T, run func(t *testing.T, c *chain)) { among(t, kinds, run) }

// among runs a case on the given kinds of chain.
func among(t *testing.T, some []kind, run func(t *testing.T, c *chain)) {
	require.NotEmpty(t, some, "no such chain")
	for _, k := range some {
		if k.live && !devnodetest.Found() {
			continue // TestTempo reports the skip
		}
		t.Run(k.name, func(t *testing.T) { run(t, k.start(t)) })
	}
}

// kindsWith returns the kinds of chain that satisfy a predicate, and named the kind with a name.
func kindsWith(holds func(kind) bool) []kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool { return !holds(k) })
}

func named(name string) []kind { return kindsWith(func(k kind) bool { return k.name == name }) }

// start starts a chain and funds the test accounts.
func (k kind) start(t *testing.T) *chain {
	c := &chain{
		kind: k, t: t, url: k.open(t),
		alice: newPerson(t, "Alice"), bob: newPerson(t, "Bob"), carol: newPerson(t, "Carol"), sponsor: newPerson(t, "sponsor"),
	}
	var err error
	c.node, err = tempo.Dial(t.Context(), c.url, tempo.Options{})
	require.NoError(t, err)
	t.Cleanup(c.node.Close)
	c.rpc, err = rpc.DialContext(t.Context(), "ws"+strings.TrimPrefix(c.url, "http"))
	require.NoError(t, err)
	t.Cleanup(c.rpc.Close)
	c.eth = ethclient.NewClient(c.rpc)
	c.id, err = c.node.ChainID(t.Context())
	require.NoError(t, err)
	c.give(tempo.PathUSD, c.alice.address, dollars(15))
	c.give(tempo.PathUSD, c.bob.address, dollars(5))
	c.give(tempo.AlphaUSD, c.sponsor.address, dollars(100))
	c.mine()
	return c
}

// dollars returns an amount in token units.
func dollars(n uint64) *uint256.Int { return uint256.NewInt(n * 1_000_000) }

// do sends a request that must succeed.
func (c *chain) do(into any, method string, args ...any) {
	c.t.Helper()
	require.NoError(c.t, c.rpc.CallContext(c.t.Context(), into, method, args...), method)
}

// set writes a storage slot, which takes effect with the next block at the latest. On a live chain it skips the case.
func (c *chain) set(contract common.Address, slot common.Hash, value *uint256.Int) {
	c.t.Helper()
	c.skipLive("it sets the chain's storage")
	var done bool
	c.do(&done, "anvil_setStorageAt", contract, slot, common.Hash(value.Bytes32()))
	require.True(c.t, done)
}

// skipLive skips the case on a live chain.
func (c *chain) skipLive(because string) {
	c.t.Helper()
	if c.live {
		c.t.Skipf("skipped: %s", because)
	}
}

// give raises a balance to an amount with the next block. If it does so by writing storage, the token's supply is not
// adjusted.
func (c *chain) give(token, who common.Address, amount *uint256.Int) {
	c.t.Helper()
	if !c.live {
		c.set(token, balanceSlot(who), amount)
		return
	}
	has := c.account(token, person{address: who}).Balance
	require.False(c.t, amount.Lt(&has), "a live chain cannot lower a balance")
	c.funding = append(c.funding, call(token, tempo.EncodeTransfer(who, new(uint256.Int).Sub(amount, &has))))
}

// balanceSlot returns the slot of an account's balance in every token.
func balanceSlot(who common.Address) common.Hash {
	return entry(common.BytesToHash(who[:]), uint256.NewInt(9).Bytes32())
}

// nonceSlot returns the slot of a 2D nonce in the nonce precompile.
func nonceSlot(who common.Address, key *uint256.Int) common.Hash {
	return entry(key.Bytes32(), entry(common.BytesToHash(who[:]), common.Hash{}))
}

// entry returns the slot of a mapping's entry.
func entry(key, mapping common.Hash) common.Hash { return crypto.Keccak256Hash(key[:], mapping[:]) }

// mine produces a block one second after the previous one. On a live chain it waits for a block.
func (c *chain) mine() tempo.Header {
	c.t.Helper()
	if c.live {
		return c.await()
	}
	return c.mineAt(c.head().Time + 1)
}

// devKey is the key of the first account that development chains fund.
const devKey = "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"

// await waits until a live chain has included the submitted transactions, and returns their block, or the latest block
// if there were none. If they were spread over several blocks, it skips the case, because that is not an error of the
// chain.
func (c *chain) await() tempo.Header {
	c.t.Helper()
	if len(c.funding) > 0 {
		key, err := crypto.HexToECDSA(devKey)
		require.NoError(c.t, err)
		from := person{key: key, address: crypto.PubkeyToAddress(key.PublicKey)}
		nonce, err := c.eth.NonceAt(c.t.Context(), from.address, nil)
		require.NoError(c.t, err)
		tx := draft(nonce, c.funding...)
		tx.NonceKey.Clear()
		tx.Gas, tx.FeeToken, c.funding = uint64(1+len(c.funding))*tx.Gas, &tempo.PathUSD, nil
		hash := c.send(c.sign(tx, from))
		defer func() { c.requireStatus(hash, types.ReceiptStatusSuccessful) }()
	}
	latest := c.head()
	next := latest.Number + 2 // the block after latest may already have been started
	require.Eventually(c.t, func() bool {
		head, err := c.node.Header(c.t.Context(), tempo.Latest)
		latest = head
		return err == nil && head.Number >= next
	}, waitLimit, 5*time.Millisecond)
	made := latest
	for filled := false; c.read < latest.Number; {
		c.read++
		var block struct{ Transactions []common.Hash }
		c.do(&block, "eth_getBlockByNumber", hexutil.Uint64(c.read), false)
		if len(block.Transactions) == 0 {
			continue
		}
		if filled {
			c.t.Skip("skipped: a block began while the case submitted its transactions, try again")
		}
		var err error
		made, err = c.node.HeaderByNumber(c.t.Context(), c.read)
		require.NoError(c.t, err)
		filled = true
	}
	return made
}

// mineAt produces a block with the given timestamp. On a live chain it skips the case.
func (c *chain) mineAt(seconds uint64) tempo.Header {
	c.t.Helper()
	c.skipLive("it sets the chain's time")
	before := c.head()
	var zero string
	c.do(&zero, "evm_mine", hexutil.Uint64(seconds))
	require.Equal(c.t, "0x0", zero)
	head := c.head()
	require.Equal(c.t, before.Number+1, head.Number)
	require.Equal(c.t, before.Hash, head.Parent)
	require.Equal(c.t, seconds, head.Time)
	return head
}

// checkHash checks that a block's hash is that of its Ethereum header. Tempo's own node hashes additional fields.
func (c *chain) checkHash(block tempo.Header, header *types.Header) {
	c.t.Helper()
	if !c.live {
		require.Equal(c.t, block.Hash, header.Hash(), "block %d", block.Number)
	}
}

// final checks the finalized block that belongs to a latest block.
func (c *chain) final(latest, finalized tempo.Header) {
	c.t.Helper()
	if c.live { // a new block may have arrived between the two reads
		require.InDelta(c.t, latest.Number, finalized.Number, finalityLag)
	} else {
		require.Equal(c.t, latest.Number-finalityLag, finalized.Number)
	}
}

func (c *chain) head() tempo.Header {
	c.t.Helper()
	head, err := c.node.Header(c.t.Context(), tempo.Latest)
	require.NoError(c.t, err)
	return head
}

// account reads a person's lane for a token at the latest block.
func (c *chain) account(token common.Address, who person) tempo.Account {
	c.t.Helper()
	account, err := c.node.Account(c.t.Context(), c.head(), token, who.address, lane)
	require.NoError(c.t, err)
	return account
}

// outcome returns the outcome of a nonce in a person's lane, at the latest block.
func (c *chain) outcome(who person, nonce uint64) *tx76.Outcome {
	c.t.Helper()
	head := c.head()
	o, err := c.node.OutcomeAt(c.t.Context(), head.Number, head.Hash, who.address, lane, nonce)
	require.NoError(c.t, err)
	return o
}

// nextContract returns the address of the next contract that an account creates. The receipt is unreliable: Tempo's
// node derives contractAddress from the transaction's nonce, even if that is a 2D nonce.
func (c *chain) nextContract(creator person) common.Address {
	c.t.Helper()
	nonce, err := c.eth.NonceAt(c.t.Context(), creator.address, nil)
	require.NoError(c.t, err)
	return crypto.CreateAddress(creator.address, nonce)
}

// has checks a person's pathUSD balance, in units.
func (c *chain) has(who person, want *uint256.Int) {
	c.t.Helper()
	require.Equal(c.t, want.Dec(), c.balance(tempo.PathUSD, who))
}

// balance returns a person's balance in a token, in decimal.
func (c *chain) balance(token common.Address, who person) string {
	c.t.Helper()
	account := c.account(token, who)
	return account.Balance.Dec()
}

// nonce returns the next nonce of an account's key.
func (c *chain) nonce(who common.Address, key *uint256.Int) uint64 {
	c.t.Helper()
	head := c.head()
	n, err := c.node.NonceAt(c.t.Context(), head.Number, head.Hash, who, *key)
	require.NoError(c.t, err)
	return n
}

// view calls a contract at the latest block.
func (c *chain) view(to common.Address, input []byte) []byte {
	c.t.Helper()
	out, err := c.eth.CallContract(c.t.Context(), ethereum.CallMsg{To: &to, Data: input}, nil)
	require.NoError(c.t, err)
	return out
}

// TestTempo reports a missing Tempo node once, as a skip, for all cases.
func TestTempo(t *testing.T) { devnodetest.Path(t) }

func openAnvil(opts anvil.Options) func(*testing.T) string {
	return func(t *testing.T) string {
		opts.GenesisTime = genesisTime
		return anviltest.Start(t, opts).URL()
	}
}

// openTempo starts Tempo's own node, with enough time between blocks to submit several transactions.
func openTempo(t *testing.T) string { return devnodetest.Start(t, 500*time.Millisecond) }
