package validator

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

var asset = common.HexToAddress("0x20c0000000000000000000000000000000000001")

// fixture is a committee of one. Its validator does not run: tests call its components.
type fixture struct {
	t         *testing.T
	rules     *fastpay.Rules
	committee *fastpay.Committee
	signer    *KeySigner
	chain     *fakeChain
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	return newFixtureAmong(t, 1)
}

// newFixtureAmong returns a fixture whose committee has a number of validators.
func newFixtureAmong(t *testing.T, validators int) *fixture {
	t.Helper()
	seed := sha256.Sum256([]byte("member"))
	w := &fixture{t: t, signer: NewKeySigner(ed25519.NewKeyFromSeed(seed[:])), chain: &fakeChain{headers: make(map[uint64]tempo.Header)}}
	var err error
	members := []fastpay.Member{{Key: w.signer.Key(), Weight: 1}}
	for i := 1; i < validators; i++ {
		seed := sha256.Sum256(fmt.Appendf(nil, "member %d", i))
		members = append(members, fastpay.Member{Key: NewKeySigner(ed25519.NewKeyFromSeed(seed[:])).Key(), Weight: 1})
	}
	slices.SortFunc(members, func(a, b fastpay.Member) int { return bytes.Compare(a.Key[:], b.Key[:]) })
	w.committee, err = fastpay.NewCommittee(1337, 1, 0, 1<<40, fastpay.PaymentLane, members)
	require.NoError(t, err)
	w.rules, err = fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{w.committee},
		Assets:     []fastpay.Asset{{Address: asset, MinAmount: *uint256.NewInt(1)}},
		MaxFees:    []uint256.Int{*uint256.NewInt(1_000)},
		MinSettle:  60, DefaultLife: 600, MaxLife: 86_400,
	})
	require.NoError(t, err)
	return w
}

func (w *fixture) key(use string, i int) *ecdsa.PrivateKey {
	seed := sha256.Sum256(fmt.Appendf(nil, "%s %d", use, i))
	key, err := crypto.ToECDSA(seed[:])
	require.NoError(w.t, err)
	return key
}

// tx returns a payer's payment in a slot. Different notes give different payments.
func (w *fixture) tx(payer int, seq uint64, note string, parents ...fastpay.ID) *fastpay.Tx {
	w.t.Helper()
	key := w.key("payer", payer)
	env := fastpay.Envelope{
		ChainID: 1337, CommitteeID: w.committee.ID(), Asset: asset, Sender: crypto.PubkeyToAddress(key.PublicKey), Seq: seq,
		Recipient: common.HexToAddress("0xb0b"), Amount: *uint256.NewInt(5), MaxFee: *uint256.NewInt(1_000), ValidBefore: 5_000,
		Parents: parents, Note: sha256.Sum256([]byte(note)),
	}
	slices.SortFunc(env.Parents, fastpay.ID.Cmp)
	env.Prev = env.Lane().Genesis()
	tx, err := w.rules.SignTx(env, key)
	require.NoError(w.t, err)
	return tx
}

// batch returns the validator's signed votes.
func (w *fixture) batch(ids ...fastpay.ID) *fastpay.Batch {
	w.t.Helper()
	root, err := fastpay.BatchRoot(ids)
	require.NoError(w.t, err)
	signature, err := w.signer.SignBatch(w.t.Context(), w.committee.ID(), len(ids), root)
	require.NoError(w.t, err)
	b, err := fastpay.NewBatch(w.committee, 0, ids, signature)
	require.NoError(w.t, err)
	return b
}

// store opens a store that is closed when the test ends.
func (w *fixture) store(fs vfs.FS) *replica.Store {
	w.t.Helper()
	s, err := replica.OpenStore("/data", fs)
	require.NoError(w.t, err)
	w.t.Cleanup(func() { require.NoError(w.t, s.Close()) })
	return s
}

// config returns a complete configuration whose node does not listen.
func (w *fixture) config(store *replica.Store) Config {
	node := p2p.DefaultConfig(p2p.RoleValidator)
	node.Identity, node.Version, node.Committee = p2p.IdentityFromSeed("validator"), "test", w.committee.ID()
	return Config{
		Rules: w.rules, Signer: w.signer, Node: node, Store: store, Chain: w.chain, Follower: w.chain,
		Settlement: Settlement{Sponsor: w.key("sponsor", 0), BlockTime: time.Second, PerPayer: 2},
		Limits:     DefaultLimits(), Now: time.Now, Jitter: func() float64 { return 0 },
	}
}

// validator returns a validator that is not running.
func (w *fixture) validator(store *replica.Store) *Validator {
	w.t.Helper()
	v, err := New(w.config(store))
	require.NoError(w.t, err)
	w.t.Cleanup(func() { require.NoError(w.t, v.node.Close()) })
	return v
}

// fakeChain is a chain node with a set of headers. Its follower reports nothing.
type fakeChain struct {
	broke   bool // no account has money
	headers map[uint64]tempo.Header
	err     error // of every request

	schedule tempo.ForkSchedule // empty if the node does not report it
}

// block adds a block whose hash depends on a fork.
func (c *fakeChain) block(number uint64, fork byte) tempo.Header {
	h := tempo.Header{Number: number, Hash: common.Hash{fork, byte(number)}, Time: 1_000 + number}
	c.headers[number] = h
	return h
}

func (c *fakeChain) HeaderByNumber(_ context.Context, number uint64) (tempo.Header, error) {
	h, ok := c.headers[number]
	if c.err == nil && !ok {
		return h, tempo.ErrUnavailable
	}
	return h, c.err
}

func (c *fakeChain) Account(context.Context, tempo.Header, common.Address, common.Address, uint256.Int) (tempo.Account, error) {
	if c.broke {
		return tempo.Account{}, c.err
	}
	return tempo.Account{Balance: *uint256.NewInt(100)}, c.err
}

func (c *fakeChain) CanTransfer(context.Context, tempo.Header, common.Address, common.Address, common.Address, common.Hash) error {
	return c.err
}

func (c *fakeChain) BalanceAt(context.Context, uint64, common.Hash, common.Address, common.Address) (uint256.Int, error) {
	return *uint256.NewInt(1_000_000), c.err
}

func (c *fakeChain) ForkSchedule(context.Context) (tempo.ForkSchedule, bool, error) {
	return c.schedule, c.schedule.Active != "", c.err
}

func (c *fakeChain) Send(context.Context, []byte) (common.Hash, error) {
	return common.Hash{}, c.err
}

func (c *fakeChain) NonceAt(context.Context, uint64, common.Hash, common.Address, uint256.Int) (uint64, error) {
	return 0, c.err
}

func (c *fakeChain) OutcomeAt(context.Context, uint64, common.Hash, common.Address, uint256.Int, uint64) (*tx76.Outcome, error) {
	return nil, tempo.ErrUnavailable
}

func (c *fakeChain) Run(ctx context.Context, _ func(tempo.Update) error) error {
	<-ctx.Done()
	return ctx.Err()
}

// serveReads performs the engine's reads until it requests no more.
func (w *fixture) serveReads(e *engine) {
	w.t.Helper()
	for {
		select {
		case job := <-e.reads:
			e.takeReads(e.read(w.t.Context(), job))
		default:
			return
		}
	}
}

// counter returns the sum of a counter's series.
func counter(t *testing.T, registry *prometheus.Registry, name string) (sum float64) {
	t.Helper()
	families, err := registry.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() == name {
			for _, m := range f.GetMetric() {
				sum += m.GetCounter().GetValue()
			}
		}
	}
	return sum
}
