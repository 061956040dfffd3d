package validator

import (
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// journal opens the journal in a store.
func (w *fixture) journal(store *replica.Store) *journal {
	w.t.Helper()
	r, err := replica.New(replica.Config{Rules: w.rules, Limits: fastpay.DefaultBoardLimits(), Store: store})
	require.NoError(w.t, err)
	return newJournal(store, r, w.rules, func(common.Hash) pace { return pace{} })
}

// votes records and syncs votes for payments.
func (w *fixture) votes(j *journal, txs ...*fastpay.Tx) []ballot {
	w.t.Helper()
	var promises []*fastpay.Promise
	require.NoError(w.t, j.replica.Update(func(b *fastpay.Board) {
		for _, tx := range txs {
			promises = append(promises, &fastpay.Promise{Tx: tx, Height: 1})
			fastpay.NewLedger(b, w.committee).Record(promises[len(promises)-1])
		}
	}))
	ballots, err := j.append(promises, time.Now())
	require.NoError(w.t, err)
	return ballots
}

// Exactly the appended votes and their dependencies survive a power cut.
func TestJournalKeepsVotesOverACrash(t *testing.T) {
	w := newFixture(t)
	fs := vfs.NewCrashableMem()
	j := w.journal(w.store(fs))
	parent, a, b := w.tx(8, 0, ""), w.tx(0, 0, ""), w.tx(1, 3, "")
	require.NoError(t, j.replica.Update(func(board *fastpay.Board) {
		require.NoError(t, board.AddQC(fastpay.NewQC(w.committee, parent, []*fastpay.Certificate{w.batch(parent.ID()).Certificate(0)})))
	}))
	ballots := w.votes(j, a, b)
	require.Len(t, ballots, 1)
	j = w.journal(w.store(fs.CrashClone(vfs.CrashCloneCfg{})))
	got := j.replica.TakePromises()
	require.Len(t, got, 2)
	require.Equal(t, []fastpay.ID{a.ID(), b.ID()}, []fastpay.ID{got[0].Tx.ID(), got[1].Tx.ID()})
	for _, id := range ballots[0].ids {
		known, err := j.has(id, ballots[0].root)
		require.NoError(t, err)
		require.True(t, known)
		known, err = j.has(id, id)
		require.NoError(t, err)
		require.False(t, known, "no vote was given under that root")
	}
	j.replica.Read(func(board *fastpay.Board) { require.True(t, board.Proved(parent.ID())) })
}

// A stored vote without a signature is signed once the validator may sign again, unless its payment has expired.
func TestUnsignedVotesAreSignedOnceOpen(t *testing.T) {
	w := newFixture(t)
	store := w.store(vfs.NewMem())
	live, signed := w.tx(0, 0, ""), w.tx(1, 0, "")
	w.votes(w.journal(store), live, signed)
	before := w.validator(store)
	j := before.journal
	require.NoError(t, before.replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddBatch(w.batch(signed.ID()))) }))
	require.NoError(t, before.replica.Commit(nil), "the received batch is stored")

	e := w.openEngine(w.validator(store))
	w.serveReads(e)
	require.Len(t, e.outbox, 1)
	require.Equal(t, live.ID(), e.outbox[0].Tx.ID())

	require.NoError(t, j.setGuard(guardRecord{Number: 1, Time: live.Envelope().ValidBefore}))
	e = w.openEngine(w.validator(store))
	require.Empty(t, e.outbox)
}

// The payments that arrive during recovery fill the pool, and do not displace a stored vote.
func TestUnsignedVoteOutlastsAFullPool(t *testing.T) {
	w := newFixture(t)
	store, stored := w.store(vfs.NewMem()), w.tx(0, 0, "")
	w.votes(w.journal(store), stored)
	v := w.validator(store)
	v.engine.pool.limit = 2
	for payer := range 2 {
		w.submit(v.engine, w.tx(1+payer, 0, ""))
	}
	e := w.openEngine(v)
	w.serveReads(e)
	require.Len(t, e.outbox, 3)
	require.Equal(t, stored.ID(), e.outbox[0].Tx.ID())
}

// After a restart, a conflicting payment for a slot with a stored vote is refused.
func TestVoteOnRecordDecidesTheSlot(t *testing.T) {
	w := newFixture(t)
	store := w.store(vfs.NewMem())
	voted, other := w.tx(0, 0, ""), w.tx(0, 0, "other")
	w.votes(w.journal(store), voted)
	e := w.openEngine(w.validator(store))
	e.outbox = nil
	res, ok := w.submit(e, other)
	require.True(t, ok)
	require.ErrorIs(t, res.Reject, fastpay.Equivocation)
	require.Empty(t, e.outbox)
}

// A node with a different genesis or pinned block is refused. A node that is unreachable or behind is waited for.
func TestStoreIsTiedToItsChain(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	genesis := w.chain.block(0, 0)
	pinned := w.chain.block(5, 0)
	guard := &guardRecord{Genesis: genesis.Hash, Number: 5, Hash: pinned.Hash}
	require.NoError(t, v.checkChain(t.Context(), nil), "a new store takes any chain")
	require.NoError(t, v.checkChain(t.Context(), guard))
	w.chain.block(5, 1)
	require.ErrorIs(t, v.checkChain(t.Context(), guard), ErrOtherChain)
	delete(w.chain.headers, 5)
	require.NoError(t, v.checkChain(t.Context(), guard), "the node is behind")
	w.chain.block(0, 1)
	require.ErrorIs(t, v.checkChain(t.Context(), guard), ErrOtherChain)
	w.chain.err = tempo.ErrUnreachable
	err := v.checkChain(t.Context(), guard)
	require.ErrorIs(t, err, tempo.ErrUnreachable)
	require.NotErrorIs(t, err, ErrOtherChain)
}

// After a restart nothing is pinned until the node has finalized the last pinned block, and it must be the same block.
func TestHeightsNeverGoBack(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	pinned := w.chain.block(5, 0)
	floor := func() { v.floor = &guardRecord{Number: 5, Hash: pinned.Hash} }
	floor()
	for _, tc := range []struct {
		final tempo.Header
		want  bool
	}{{w.chain.block(4, 0), false}, {pinned, true}, {w.chain.block(4, 0), true}} {
		ok, err := v.reached(t.Context(), tc.final)
		require.NoError(t, err)
		require.Equal(t, tc.want, ok, "block %d", tc.final.Number)
	}
	floor()
	w.chain.err = tempo.ErrUnreachable
	ok, err := v.reached(t.Context(), w.chain.block(6, 0))
	require.NoError(t, err)
	require.False(t, ok, "it cannot be checked now")
	w.chain.err = nil
	w.chain.block(5, 1)
	_, err = v.reached(t.Context(), w.chain.block(6, 0))
	require.ErrorIs(t, err, ErrOtherChain)
}

// The guard record reads back as stored. A new store has none.
func TestGuardRecordSurvives(t *testing.T) {
	w := newFixture(t)
	j := w.journal(w.store(vfs.NewMem()))
	got, err := j.guard()
	require.NoError(t, err)
	require.Nil(t, got)
	want := guardRecord{Genesis: fastpay.ID{1}, Number: 7, Hash: fastpay.ID{2}, Parent: fastpay.ID{3}, Time: 9}
	require.NoError(t, j.setGuard(want))
	got, err = j.guard()
	require.NoError(t, err)
	require.Equal(t, want, *got)
}

// The pool evicts the oldest payment, limits each lane, and finds payments by their predecessor and their parents.
func TestPoolIsBounded(t *testing.T) {
	w := newFixture(t)
	p := newPool(10)
	var txs []*fastpay.Tx
	for i := range 12 {
		txs = append(txs, w.tx(i, 0, ""))
		require.Equal(t, i >= 10, p.add(txs[i]))
		require.False(t, p.add(txs[i]), "it is there already")
	}
	require.Equal(t, txs[2:], p.all())
	p.remove(txs[5])
	p.remove(txs[5])
	require.Equal(t, 9, p.len())
	child, next, later := w.tx(20, 0, "", txs[6].ID(), txs[7].ID()), w.tx(7, 1, ""), w.tx(7, 2, "")
	for _, tx := range []*fastpay.Tx{child, next, later} {
		p.add(tx)
	}
	require.Empty(t, p.waitingFor(txs[5]))
	require.ElementsMatch(t, []*fastpay.Tx{child, next}, p.waitingFor(txs[7]))
	p.remove(next)
	require.ElementsMatch(t, []*fastpay.Tx{child, later}, p.waitingFor(txs[7]), "the payment in between may be certified")

	p = newPool(1000)
	for i := range maxPoolLane + 5 {
		require.Equal(t, i >= maxPoolLane, p.add(w.tx(0, uint64(i), fmt.Sprint(i))))
	}
	require.Equal(t, maxPoolLane, p.len())
	require.False(t, p.add(w.tx(1, 0, "")), "another lane has room")
}

// New refuses an incomplete configuration, and the error names the field.
func TestConfigNamesMissingFields(t *testing.T) {
	w := newFixture(t)
	good := w.config(w.store(vfs.NewMem()))
	require.NoError(t, good.Validate())
	for _, tc := range []struct {
		want string
		edit func(*Config)
	}{
		{"Config.Rules", func(c *Config) { c.Rules = nil }},
		{"Config.Signer", func(c *Config) { c.Signer = nil }},
		{"Config.Store", func(c *Config) { c.Store = nil }},
		{"Config.Chain", func(c *Config) { c.Chain = nil }},
		{"Config.Follower", func(c *Config) { c.Follower = nil }},
		{"Config.Now", func(c *Config) { c.Now = nil }},
		{"Config.Jitter", func(c *Config) { c.Jitter = nil }},
		{"Settlement.Sponsor", func(c *Config) { c.Settlement.Sponsor = nil }},
		{"Settlement.BlockTime", func(c *Config) { c.Settlement.BlockTime = 0 }},
		{"Settlement.PerPayer", func(c *Config) { c.Settlement.PerPayer = 0 }},
		{"Limits", func(c *Config) { c.Limits.Intake = 0 }},
		{"Limits", func(c *Config) { c.Limits.Pool = -1 }},
		{"Limits", func(c *Config) { c.Limits.Readers = 0 }},
		{"not in any committee", func(c *Config) { c.Signer = NewKeySigner(make([]byte, 64)) }},
	} {
		cfg := good
		tc.edit(&cfg)
		require.ErrorContains(t, cfg.Validate(), tc.want)
		_, err := New(cfg)
		require.Error(t, err)
	}
}

// The signer computes the hello's digest itself, so that a remote signer can refuse other messages.
func TestSignerHashesItself(t *testing.T) {
	w := newFixture(t)
	requester, responder, nonce := []byte("requester"), []byte("responder"), [32]byte{7}
	signature, err := w.signer.SignHello(t.Context(), w.committee.ID(), requester, responder, nonce)
	require.NoError(t, err)
	key, digest := w.signer.Key(), fastpay.HelloDigest(w.committee.ID(), requester, responder, nonce)
	require.True(t, ed25519.Verify(key[:], digest[:], signature))
}

func TestPublicChainsHaveABudgetByDefault(t *testing.T) {
	require.NotZero(t, DefaultBudget(netfile.Chain{ID: 4217}))
	require.Zero(t, DefaultBudget(netfile.Chain{ID: 31337}))
}

func TestVaultRequiresCapabilities(t *testing.T) {
	w := newFixture(t)
	var c capabilities
	require.ErrorContains(t, c.resolveVault(&Config{Signer: struct{ Signer }{w.signer}}), "SignVaultVotes")
	require.ErrorContains(t, c.resolveVault(&Config{Signer: w.signer, Chain: w.chain}), "ViewAt")
}
