package signer_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/allegro-p2p/allegro/validator/signer"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	voteKey  = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	payerKey = crypto.ToECDSAUnsafe(crypto.Keccak256([]byte("payer")))
	identity = p2p.IdentityFromSeed("validator")
)

// fixture is the signer of a committee of one. Its clock shows 2,000.
type fixture struct {
	*signer.Client
	t         *testing.T
	committee *fastpay.Committee
	disk      *vfs.MemFS
	guard     *signer.Guard
	host      string
	stop      func()
}

func newFixture(t *testing.T) *fixture {
	c, err := fastpay.NewCommittee(1337, 1, 0, 1<<40, fastpay.PaymentLane, []fastpay.Member{{Key: [32]byte(voteKey[32:]), Weight: 1}})
	require.NoError(t, err)
	f := &fixture{t: t, committee: c, disk: vfs.NewCrashableMem()}
	store, err := replica.OpenStore("/data", f.disk)
	require.NoError(t, err)
	_, err = signer.NewGuard(voteKey, store, time.Now)
	require.ErrorContains(t, err, "record of this key's votes is missing")
	require.NoError(t, signer.Init(voteKey, store))
	require.NoError(t, store.Close())
	f.start()
	t.Cleanup(func() { f.stop() })
	return f
}

func (f *fixture) start() {
	store, err := replica.OpenStore("/data", f.disk)
	require.NoError(f.t, err)
	f.guard, err = signer.NewGuard(voteKey, store, func() time.Time { return time.Unix(2_000, 0) })
	require.NoError(f.t, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(f.t, err)
	own, err := p2p.IdentityOf(voteKey)
	require.NoError(f.t, err)
	f.host = fmt.Sprintf("/ip4/127.0.0.1/tcp/%d/p2p/", listener.Addr().(*net.TCPAddr).Port)
	f.Client, err = signer.NewClient(f.host+own.PeerID().String(), identity)
	require.NoError(f.t, err)
	ctx, cancel := context.WithCancel(f.t.Context())
	var serving sync.WaitGroup
	serving.Go(func() { assert.NoError(f.t, signer.Serve(ctx, listener, f.guard, identity.PeerID())) })
	f.stop = func() {
		f.Close()
		cancel()
		serving.Wait()
		assert.NoError(f.t, store.Close())
	}
}

// crash restarts the signer with only the synced data.
func (f *fixture) crash() {
	f.disk = f.disk.CrashClone(vfs.CrashCloneCfg{})
	f.stop()
	f.start()
}

func (f *fixture) payment(amount, restart, validBefore uint64) fastpay.Envelope {
	e := fastpay.Envelope{
		ChainID: 1337, CommitteeID: f.committee.ID(), Asset: common.Address{0x20, 0xc0}, Sender: crypto.PubkeyToAddress(payerKey.PublicKey),
		Recipient: common.Address{0xb0}, Amount: uint256.Int{amount}, MaxFee: uint256.Int{1}, Restart: restart, ValidBefore: validBefore,
	}
	e.Prev = e.Lane().Genesis()
	return e
}

// vote returns the signer's error, and verifies its signature.
func (f *fixture) vote(payments ...fastpay.Envelope) error {
	signature, err := f.SignPayments(f.t.Context(), f.committee, payments)
	if err == nil {
		_, err = fastpay.NewBatch(f.committee, 0, []fastpay.ID{payments[0].ID()}, signature)
	}
	return err
}

func TestSignerRefusesConflictingVotesAfterACrash(t *testing.T) {
	f := newFixture(t)
	first, rival := f.payment(1, 0, 1_000), f.payment(2, 0, 1_000)
	require.ErrorIs(t, f.vote(rival, first), signer.ErrRefused)
	require.NoError(t, f.vote(first), "a refused request leaves no record")
	f.crash()
	require.ErrorIs(t, f.vote(rival), signer.ErrRefused)
	require.ErrorIs(t, f.vote(f.payment(2, 999, 3_000)), signer.ErrRefused, "a restart before the expiry")
	require.NoError(t, f.vote(f.payment(2, 1_000, 3_000)))
	require.NoError(t, f.vote(first), "a repeated vote")
	require.ErrorIs(t, f.vote(rival), signer.ErrRefused)

	_, err := f.guard.SignPayments(t.Context(), f.committee, []fastpay.Envelope{f.payment(3, 3_000, 4_000)})
	require.ErrorContains(t, err, "has not expired by the signer's clock")
	rival.CommitteeID[0]++
	require.ErrorIs(t, f.vote(rival), signer.ErrRefused)
	_, err = f.SignBatch(t.Context(), f.committee.ID(), 1, common.Hash{})
	require.ErrorIs(t, err, signer.ErrRefused)
}

func TestConcurrentRivalsGetOneVote(t *testing.T) {
	f := newFixture(t)
	var requests sync.WaitGroup
	var votes atomic.Int32
	for amount := range uint64(32) {
		requests.Go(func() {
			if f.vote(f.payment(1+amount, 0, 3_000)) == nil {
				votes.Add(1)
			}
		})
	}
	requests.Wait()
	require.EqualValues(t, 1, votes.Load())
}

func TestSettlementCountsAsAVoteUnlessItsPaymentIsCertified(t *testing.T) {
	f := newFixture(t)
	settle := func(batch validator.SettlementBatch) error {
		_, err := f.SignSettlement(t.Context(), f.committee, batch)
		return err
	}
	first, rival := f.payment(1, 0, 3_000), f.payment(2, 0, 3_000)
	require.NoError(t, settle(validator.SettlementBatch{Payments: []fastpay.Envelope{first}}))
	require.ErrorIs(t, f.vote(rival), signer.ErrRefused)
	batch := validator.SettlementBatch{Payments: []fastpay.Envelope{rival}}
	require.ErrorIs(t, settle(batch), signer.ErrRefused)

	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{f.committee}, Assets: []fastpay.Asset{{Address: rival.Asset, MinAmount: uint256.Int{1}}},
		MaxFees: []uint256.Int{{1}}, MinSettle: 1, DefaultLife: 1, MaxLife: 1,
	})
	require.NoError(t, err)
	board, next := fastpay.NewBoard(rules, fastpay.DefaultBoardLimits()), rival
	for range 3 {
		tx, err := rules.SignTx(next, payerKey)
		require.NoError(t, err)
		require.NoError(t, board.AddTx(tx))
		next.Seq, next.Prev = next.Seq+1, tx.ID()
	}
	quorum, err := fastpay.SignBatch(f.committee, 0, []fastpay.ID{next.Prev}, voteKey)
	require.NoError(t, err)
	require.NoError(t, board.AddBatch(quorum))
	qc, between := board.Certification(rival.ID())
	require.Len(t, between, 1)
	batch.QCs = []*fastpay.QC{qc}
	require.ErrorIs(t, settle(batch), signer.ErrRefused, "nothing links the QC to the payment")
	batch.Between = []fastpay.Envelope{between[0].Envelope()}
	require.NoError(t, settle(batch))
}

func TestSignerSignsOneSuccessor(t *testing.T) {
	f := newFixture(t)
	for _, sign := range []func(*signer.Client, context.Context, common.Hash, common.Hash) ([]byte, error){
		(*signer.Client).SignSuccession, (*signer.Client).SignVaultSuccessor,
	} {
		for range 2 {
			_, err := sign(f.Client, t.Context(), f.committee.ID(), common.Hash{1})
			require.NoError(t, err)
			f.crash()
			_, err = sign(f.Client, t.Context(), f.committee.ID(), common.Hash{2})
			require.ErrorIs(t, err, signer.ErrRefused)
		}
	}
}

func TestBothSidesAreAuthenticated(t *testing.T) {
	f, stranger := newFixture(t), p2p.IdentityFromSeed("stranger")
	own, err := p2p.IdentityOf(voteKey)
	require.NoError(t, err)
	for _, c := range []struct {
		client, server p2p.Identity
		ok             bool
	}{{identity, own, true}, {stranger, own, false}, {identity, stranger, false}} {
		client, err := signer.NewClient(f.host+c.server.PeerID().String(), c.client)
		require.NoError(t, err)
		_, err = client.VaultKey(t.Context())
		require.Equal(t, c.ok, err == nil, "%v", err)
		client.Close()
	}
}
