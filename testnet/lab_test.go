package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"flag"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"
)

// TestMain runs more parallel tests than there are processors, because some only wait for blocks. -parallel overrides
// that.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	m.Run()
}

// inBubble runs a test once in virtual time.
func inBubble(t *testing.T, run func(t *testing.T, ctx context.Context)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
		defer cancel()
		run(t, ctx)
	})
}

// rules returns the network's rules.
func (v *virtual) rules(t *testing.T) *fastpay.Rules {
	t.Helper()
	rules, err := v.File().Rules()
	require.NoError(t, err)
	return rules
}

// validators returns the running validators.
func (v *virtual) validators() []*testnet.Peer {
	var out []*testnet.Peer
	for _, p := range v.Peers {
		if p.Validator != nil {
			out = append(out, p)
		}
	}
	return out
}

// manualPayer is a payer without a wallet, which signs any payment for a test.
type manualPayer struct {
	key     *ecdsa.PrivateKey
	address common.Address
	rules   *fastpay.Rules
	net     *virtual
}

// manualPayer returns a payer with a client's account. Stop the client's wallet if it would pay too.
func (v *virtual) manualPayer(t *testing.T, name string) *manualPayer {
	t.Helper()
	key := v.accounts[name]
	require.NotNil(t, key, "there is no client %s", name)
	return &manualPayer{key, crypto.PubkeyToAddress(key.PublicKey), v.rules(t), v}
}

func (h *manualPayer) lane() fastpay.Lane {
	return fastpay.Lane{ChainID: h.rules.ChainID(), Asset: testnet.Asset, Sender: h.address}
}

// envelope returns the lane's first payment, with the default lifetime.
func (h *manualPayer) envelope(to common.Address, dollars uint64) fastpay.Envelope {
	return fastpay.Envelope{
		ChainID: h.rules.ChainID(), CommitteeID: h.net.Committee().ID(), Asset: testnet.Asset, Sender: h.address,
		Prev: h.lane().Genesis(), Recipient: to, Amount: *uint256.NewInt(dollars * testnet.Dollar),
		MaxFee: h.rules.MaxFee(), ValidBefore: uint64(time.Now().Unix()) + h.rules.DefaultLife(),
	}
}

// after returns a payment in the slot after tx.
func (h *manualPayer) after(tx *fastpay.Tx, to common.Address, dollars uint64) fastpay.Envelope {
	env := h.envelope(to, dollars)
	env.Seq, env.Prev, env.Restart = tx.Seq()+1, tx.ID(), tx.Envelope().Restart
	return env
}

func (h *manualPayer) sign(t *testing.T, env fastpay.Envelope) *fastpay.Tx {
	t.Helper()
	if h.rules.LaneKind() == fastpay.VaultLane {
		env.MaxFee.Clear() // a vault payment has no gas price
	}
	tx, err := h.rules.SignTx(env, h.key)
	require.NoError(t, err)
	return tx
}

// stranger is a network node without a role, which sends the requests of a test.
type stranger struct {
	*p2p.Node
	received *p2ptest.Recorder
	net      *virtual
}

// stranger runs a node on its own host and waits until it is ready.
func (v *virtual) stranger(t *testing.T, ctx context.Context, name string, change func(*p2p.Config, *p2ptest.Recorder)) *stranger {
	t.Helper()
	s := &stranger{received: &p2ptest.Recorder{}, net: v}
	cfg := p2p.DefaultConfig(p2p.RoleClient)
	cfg.Version, cfg.Rules, cfg.Jitter = "stranger", v.rules(t), func() float64 { return 0.5 }
	cfg.NetworkDigest, cfg.Committee = v.File().Digest(), v.Committee().ID()
	for _, m := range v.File().Committees[0].Members {
		cfg.Members = append(cfg.Members, p2p.Member{Key: slices.Clone(m.Key[:]), Name: m.Name, Addrs: m.Addresses})
	}
	cfg.Sink, cfg.Responder = s.received, s.received
	v.net.Host(name).Configure(&cfg)
	if change != nil {
		change(&cfg, s.received)
	}
	var err error
	s.Node, err = p2p.New(cfg)
	require.NoError(t, err)
	v.closers = append(v.closers, p2ptest.Run(s.Node))
	_, err = s.WaitReady(ctx, v.Committee().ID())
	require.NoError(t, err)
	return s
}

// submit submits a payment with its parents' QCs to one validator.
func (s *stranger) submit(t *testing.T, ctx context.Context, to string, tx *fastpay.Tx, parents ...*fastpay.QC) p2p.SubmitResult {
	t.Helper()
	results, err := s.Submit(ctx, s.net.Peer(to).Node.ID(), []fastpay.Payment{{Tx: tx, Parents: parents}})
	require.NoError(t, err, "submitting to %s", to)
	return results[0]
}

// refused submits a payment to one validator and requires a refusal with a code.
func (s *stranger) refused(t *testing.T, ctx context.Context, to string, want fastpay.Code, tx *fastpay.Tx, parents ...*fastpay.QC) *fastpay.Reject {
	t.Helper()
	res := s.submit(t, ctx, to, tx, parents...)
	require.NotNil(t, res.Reject, "%s voted, want %s", to, want)
	require.Equal(t, want, res.Reject.Code, "%s says %q", to, res.Reject.Text)
	require.NotEmpty(t, res.Reject.Text)
	return res.Reject
}

// waitBoard waits until a peer's Board satisfies a condition.
func waitBoard(t *testing.T, ctx context.Context, p *testnet.Peer, what string, done func(*fastpay.Board) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	require.NoError(t, p.Replica.Wait(ctx, done), "%s waits for %s", p.Name, what)
}

// waitStage waits until a peer sees a payment in exactly a stage.
func waitStage(t *testing.T, ctx context.Context, p *testnet.Peer, id fastpay.ID, want fastpay.Stage) {
	t.Helper()
	var at fastpay.Stage
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	err := p.Replica.Wait(ctx, func(b *fastpay.Board) bool {
		at = b.Stage(id)
		return at == want
	})
	require.NoError(t, err, "%s sees %s in stage %q, want %s", p.Name, id, at, want)
}

// findStage is waitStage for a peer that may not be a party to the payment. A wallet receives only its own payments, so
// it polls.
func findStage(t *testing.T, ctx context.Context, p *testnet.Peer, id fastpay.ID, want fastpay.Stage) {
	t.Helper()
	defer pollPayment(ctx, p, id)()
	waitStage(t, ctx, p, id, want)
}

// pollPayment makes a wallet poll for a payment until it is in a terminal stage or stop is called. Other roles receive
// all payments anyway.
func pollPayment(ctx context.Context, p *testnet.Peer, id fastpay.ID) (stop func()) {
	if p.Client == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() {
		_, err := p.Client.Wait(ctx, id, fastpay.StageFinalized)
		done <- err
	}()
	return func() {
		cancel()
		<-done // the wallet's results are on its Board
	}
}

// outcome returns the block that used a payment's slot, as a peer sees it.
func outcome(t *testing.T, p *testnet.Peer, id fastpay.ID) (block uint64) {
	t.Helper()
	p.Replica.Read(func(b *fastpay.Board) {
		o, ok := b.Outcome(id)
		require.True(t, ok, "%s knows no outcome of %s", p.Name, id)
		block = o.BlockNumber
	})
	return block
}

// waitBlocks waits until a peer has seen n more heights.
func waitBlocks(t *testing.T, ctx context.Context, p *testnet.Peer, n uint64) {
	t.Helper()
	var from uint64
	waitBoard(t, ctx, p, "its first block", func(b *fastpay.Board) bool { // a restarted peer has none yet
		from = b.Latest().Number
		return b.Latest() != fastpay.Block{}
	})
	waitBoard(t, ctx, p, "blocks", func(b *fastpay.Board) bool { return b.Latest().Number >= from+n })
}

// requireBalances checks balances, in token units, at a peer's node.
func (v *virtual) requireBalances(t *testing.T, ctx context.Context, p *testnet.Peer, want map[string]uint64) {
	t.Helper()
	for name, units := range want {
		have, _, err := p.Balance(ctx, crypto.PubkeyToAddress(v.accounts[name].PublicKey))
		require.NoError(t, err)
		require.Equal(t, units, have.Uint64(), "balance of %s", name)
	}
}

// requireSound checks the invariants that no attack may break: every validator signs, all nodes have the same finalized
// blocks, and only the guilty are convicted.
func (v *virtual) requireSound(t *testing.T, guilty ...common.Address) {
	t.Helper()
	for _, p := range v.Peers {
		if p.Validator != nil {
			require.NoError(t, p.Validator.Halted(), "%s has halted", p.Name)
		}
		require.Zero(t, metric(t, p, "allegro_head_conflicts_total", nil), p.Name)
		p.Replica.Read(func(b *fastpay.Board) {
			for _, e := range b.Evidence() {
				a, _ := e.Payments()
				require.Equal(t, fastpay.PayerEvidence, e.Kind(), "%s convicts a validator", p.Name)
				require.Contains(t, guilty, a.Sender(), "%s convicts an honest payer", p.Name)
			}
		})
	}
}

// metric returns the sum of a peer's series that have the name and include the labels.
func metric(t *testing.T, p *testnet.Peer, name string, labels prometheus.Labels) (sum float64) {
	t.Helper()
	families, err := p.Registry.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() != name {
			continue
		}
		for _, m := range f.GetMetric() {
			if !hasLabels(m, labels) {
				continue
			}
			sum += m.GetCounter().GetValue() + m.GetGauge().GetValue() + m.GetHistogram().GetSampleSum()
		}
	}
	return sum
}

func hasLabels(m *dto.Metric, want prometheus.Labels) bool {
	have := make(map[string]string)
	for _, l := range m.GetLabel() {
		have[l.GetName()] = l.GetValue()
	}
	for name, value := range want {
		if have[name] != value {
			return false
		}
	}
	return true
}

// syncIDs returns a sync request for payments.
func syncIDs(ids ...fastpay.ID) p2p.SyncRequest {
	return p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: ids}
}

// home returns the validator that submits a payer's payments in a turn.
func (v *virtual) home(t *testing.T, payer *manualPayer, attempt uint64) *testnet.Peer {
	t.Helper()
	index := payer.lane().Home(v.Committee(), attempt)
	p := v.Peer(v.File().MemberName(v.Committee().ID(), index))
	require.NotNil(t, p)
	return p
}

// submissions returns the number of payments that a validator has submitted to its node.
func submissions(t *testing.T, p *testnet.Peer) float64 {
	t.Helper()
	return metric(t, p, "allegro_settle_submissions_total", prometheus.Labels{"result": "ok"}) +
		metric(t, p, "allegro_settle_submissions_total", prometheus.Labels{"result": "known"})
}

// payCents makes an honest payment and waits for its QC at the payee.
func payCents(t *testing.T, ctx context.Context, from, to *testnet.Peer, cents uint64) fastpay.ID {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	id := payNow(t, ctx, from, to, cents)
	requireStage(t, ctx, to, id, fastpay.StageCertified)
	return id
}

// payNow makes a payment of cents and does not wait for it.
func payNow(t *testing.T, ctx context.Context, from, to *testnet.Peer, cents uint64) fastpay.ID {
	t.Helper()
	id, err := from.Client.Pay(ctx, orderOf(to, cents))
	require.NoError(t, err)
	return id
}

// orderOf returns a payment order of cents.
func orderOf(to *testnet.Peer, cents uint64) client.Order {
	return client.Order{
		To: to.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(cents * testnet.Dollar / 100),
		Parents: client.Parents{Auto: true},
	}
}
