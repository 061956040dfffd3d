package settle

import (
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
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"
)

var asset = common.HexToAddress("0x20c0000000000000000000000000000000000001")

// fixture is the settler of a committee of one. It does not run: tests call its methods and advance its clock.
type fixture struct {
	*Settler
	t         *testing.T
	voteKey   ed25519.PrivateKey
	committee *fastpay.Committee
	node      *fakeNode
	registry  *prometheus.Registry
	now       time.Time
}

// newFixture returns a fixture for a kind of lane. It has not seen a block.
func newFixture(t *testing.T, kind fastpay.LaneKind) *fixture {
	t.Helper()
	s := &fixture{
		t: t, voteKey: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), registry: prometheus.NewRegistry(),
		node: &fakeNode{fees: 1_000_000, reason: tempo.ErrRefused}, now: time.Unix(1_000, 0),
	}
	member := fastpay.Member{Key: [32]byte(s.voteKey.Public().(ed25519.PublicKey)), Weight: 1}
	if kind == fastpay.SubBlockLane {
		member.NodeKey = [32]byte{1}
	}
	var err error
	s.committee, err = fastpay.NewCommittee(1337, 1, 0, 1<<40, kind, []fastpay.Member{member})
	require.NoError(t, err)
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{s.committee},
		Assets:     []fastpay.Asset{{Address: asset, MinAmount: *uint256.NewInt(1)}},
		MaxFees:    []uint256.Int{*uint256.NewInt(1_000)},
		MinSettle:  60, DefaultLife: 600, MaxLife: 86_400,
	})
	require.NoError(t, err)
	now := func() time.Time { return s.now }
	r, err := replica.New(replica.Config{Rules: rules, Limits: fastpay.DefaultBoardLimits(), Now: now})
	require.NoError(t, err)
	s.Settler, err = New(Config{
		Rules: rules, Replica: r, Now: now, Chain: s.node, Sender: s.node, Tokens: s.node, Registerer: s.registry,
		Sponsor: s.key("sponsor", 0), FeeToken: common.Address{0xfe}, InOrder: true, BlockTime: time.Minute, PerPayer: 100,
		Seat:      func(common.Hash) (Seat, bool) { return Seat{s.committee, 0}, true },
		Members:   func(common.Hash) []p2p.MemberInfo { return nil },
		GetRecord: func(byte, any) (bool, error) { return false, nil },
		CountRead: func(string, error) {},
	})
	require.NoError(t, err)
	return s
}

// newSettling returns a fixture for payment lanes, at block 1.
func newSettling(t *testing.T) *fixture {
	s := newFixture(t, fastpay.PaymentLane)
	s.cfg.Replica.Advance(fastpay.ChainView{Latest: at(1), Finalized: at(1)}, s.now)
	return s
}

func (s *fixture) key(use string, i int) *ecdsa.PrivateKey {
	return crypto.ToECDSAUnsafe(crypto.Keccak256(fmt.Appendf(nil, "%s %d", use, i)))
}

// tx returns a payer's payment in a slot. Different notes give different payments.
func (s *fixture) tx(payer int, seq uint64, note string, parents ...fastpay.ID) *fastpay.Tx {
	key := s.key("payer", payer)
	env := fastpay.Envelope{
		ChainID: 1337, CommitteeID: s.committee.ID(), Asset: asset, Sender: crypto.PubkeyToAddress(key.PublicKey), Seq: seq,
		Recipient: common.HexToAddress("0xb0b"), Amount: *uint256.NewInt(5), MaxFee: *uint256.NewInt(1_000), ValidBefore: 5_000,
		Parents: parents, Note: sha256.Sum256([]byte(note)),
	}
	env.Prev = env.Lane().Genesis()
	tx, err := s.cfg.Rules.SignTx(env, key)
	require.NoError(s.t, err)
	return tx
}

// lane returns a payer's payments in the first slots of its lane.
func (s *fixture) lane(payer, slots int) (txs []*fastpay.Tx) {
	s.t.Helper()
	txs = append(txs, s.tx(payer, 0, ""))
	for len(txs) < slots {
		txs = append(txs, s.next(payer, txs[len(txs)-1]))
	}
	return txs
}

// next returns a payer's payment that follows prev.
func (s *fixture) next(payer int, prev *fastpay.Tx) *fastpay.Tx {
	s.t.Helper()
	env := s.tx(payer, prev.Seq()+1, "").Envelope()
	env.Prev = prev.ID()
	tx, err := s.cfg.Rules.SignTx(env, s.key("payer", payer))
	require.NoError(s.t, err)
	return tx
}

// certify adds payments and their votes to the Board.
func (s *fixture) certify(txs ...*fastpay.Tx) {
	s.t.Helper()
	require.NoError(s.t, s.cfg.Replica.Update(func(b *fastpay.Board) {
		for _, tx := range txs {
			require.NoError(s.t, b.AddTx(tx))
			vote, err := fastpay.SignBatch(s.committee, 0, []fastpay.ID{tx.ID()}, s.voteKey)
			require.NoError(s.t, err)
			require.NoError(s.t, b.AddBatch(vote))
		}
	}))
}

func (s *fixture) stage(tx *fastpay.Tx) (stage fastpay.Stage) {
	s.cfg.Replica.Read(func(b *fastpay.Board) { stage = b.Stage(tx.ID()) })
	return stage
}

// pass advances the clock and settles the payments that are due.
func (s *fixture) pass(d time.Duration) {
	s.now = s.now.Add(d)
	s.settle(s.t.Context(), s.due())
}

// at returns the block at a height.
func at(number uint64) fastpay.Block {
	return fastpay.Block{Number: number, Hash: common.Hash{byte(number)}}
}

// outcomeOf returns the successful outcome of a payment at a height.
func outcomeOf(c *fastpay.Committee, tx *fastpay.Tx, height uint64) tx76.Outcome {
	env, lane := tx.Envelope(), tx.Lane()
	return tx76.Outcome{
		Sender: env.Sender, NonceKey: lane.NonceKey(c), Nonce: env.Seq, TxHash: common.Hash(tx.ID()), BlockNumber: height, Success: true, Plain: 1,
		Transfers: []tx76.MemoTransfer{{Token: env.Asset, From: env.Sender, To: env.Recipient, Amount: env.Amount, Memo: common.Hash(tx.ID())}},
	}
}

// metric returns the sum of the series of a counter or gauge.
func (s *fixture) metric(name string) (sum float64) {
	families, err := s.registry.Gather()
	require.NoError(s.t, err)
	i := slices.IndexFunc(families, func(f *dto.MetricFamily) bool { return f.GetName() == name })
	require.GreaterOrEqual(s.t, i, 0, "no metric %s", name)
	for _, m := range families[i].GetMetric() {
		sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
	}
	return sum
}

// fakeNode is a chain node that records transactions and can refuse them.
type fakeNode struct {
	fees         uint64 // every account's balance of the fee token
	err          error  // of every balance read
	balanceReads int    // successful ones
	refuse       int    // number of next transactions to refuse
	reason       error  // of those refusals
	onSend       func() // if not nil, is called for each request
	accepted     []*tx76.Transaction
}

func (n *fakeNode) BalanceAt(context.Context, uint64, common.Hash, common.Address, common.Address) (uint256.Int, error) {
	if n.err == nil {
		n.balanceReads++
	}
	return *uint256.NewInt(n.fees), n.err
}

func (n *fakeNode) HasToken(context.Context, common.Address) (bool, error) { return false, nil }

func (n *fakeNode) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	_, errs := n.SendAll(ctx, [][]byte{raw})
	return common.Hash{}, errs[0]
}

func (n *fakeNode) SendAll(_ context.Context, raws [][]byte) ([]common.Hash, []error) {
	if n.onSend != nil {
		n.onSend()
	}
	errs := make([]error, len(raws))
	for i, raw := range raws {
		if n.refuse > 0 {
			n.refuse--
			errs[i] = n.reason
			continue
		}
		tx, err := tx76.Decode(raw)
		if err != nil {
			errs[i] = err
			continue
		}
		n.accepted = append(n.accepted, tx)
	}
	return make([]common.Hash, len(raws)), errs
}

// took returns the slots of the transactions accepted since the last call.
func (n *fakeNode) took() (slots []uint64) {
	for _, tx := range n.accepted {
		slots = append(slots, tx.Nonce)
	}
	n.accepted = nil
	return slots
}
