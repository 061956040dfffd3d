package notes

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/notekeeper"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

const (
	chainID   = 1337
	roundTrip = 10 * time.Millisecond
)

var (
	asset               = common.HexToAddress("0x20c0000000000000000000000000000000000001")
	alice, bob, mallory = account("alice"), account("bob"), account("mallory")
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func account(name string) *ecdsa.PrivateKey {
	return must(crypto.ToECDSA(crypto.Keccak256([]byte(name))))
}

func address(key *ecdsa.PrivateKey) common.Address { return crypto.PubkeyToAddress(key.PublicKey) }

// fullPeer handles a wallet's notes requests.
type fullPeer func(context.Context, *p2p.NotesRequest) (p2p.NotesResponse, error)

func unsupported(context.Context, *p2p.NotesRequest) (p2p.NotesResponse, error) {
	return p2p.NotesResponse{}, p2p.ErrUnsupported
}

func dead(ctx context.Context, _ *p2p.NotesRequest) (p2p.NotesResponse, error) {
	_ = wake.Sleep(ctx, 5*time.Second)
	return p2p.NotesResponse{}, context.DeadlineExceeded
}

func always(res p2p.NotesResponse) fullPeer {
	return func(context.Context, *p2p.NotesRequest) (p2p.NotesResponse, error) { return res, nil }
}

// world holds the payments that keepers know. Mallory's payments get no vote.
type world struct {
	*testing.T
	rules    *fastpay.Rules
	payments sync.Map
}

// inWorld runs a test in virtual time.
func inWorld(t *testing.T, run func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		member := fastpay.Member{Key: [32]byte(ed25519.NewKeyFromSeed(make([]byte, 32)).Public().(ed25519.PublicKey)), Weight: 1}
		run(&world{T: t, rules: must(fastpay.NewRules(fastpay.Config{
			Committees: []*fastpay.Committee{must(fastpay.NewCommittee(chainID, 1, 0, 100_000, fastpay.PaymentLane, []fastpay.Member{member}))},
			Assets:     []fastpay.Asset{{Address: asset, MinAmount: *uint256.NewInt(1)}},
			MaxFees:    []uint256.Int{*uint256.NewInt(1_000)},
			MinSettle:  60, DefaultLife: 600, MaxLife: 3_600,
		}))})
	})
}

// payment returns a payment to Bob.
func (w *world) payment(payer *ecdsa.PrivateKey, text string) *fastpay.Tx {
	env := fastpay.Envelope{
		ChainID: chainID, CommitteeID: w.rules.Committees()[0].ID(), Asset: asset, Sender: address(payer), Recipient: address(bob),
		Amount: *uint256.NewInt(1), MaxFee: w.rules.MaxFee(), ValidBefore: 5_000, Note: fastpay.NoteHash(text),
	}
	env.Prev = env.Lane().Genesis()
	tx := must(w.rules.SignTx(env, payer))
	w.payments.Store(tx.ID(), tx)
	return tx
}

func (w *world) Tx(id fastpay.ID) (*fastpay.Tx, bool) {
	held, _ := w.payments.Load(id)
	tx, ok := held.(*fastpay.Tx)
	return tx, ok
}

func (w *world) Await(ctx context.Context, id fastpay.ID, done func(fastpay.Stage) bool) (at fastpay.Stage, err error) {
	if tx, held := w.Tx(id); held && tx.Sender() != address(mallory) {
		at = fastpay.StageAccepted
	}
	if done(at) {
		return at, nil
	}
	<-ctx.Done()
	return at, ctx.Err()
}

func (w *world) store() *replica.Store {
	s := must(replica.OpenStore("/data", vfs.NewMem()))
	w.Cleanup(func() { require.NoError(w, s.Close()) })
	return s
}

// keeper returns an honest keeper, which is slower than the dishonest ones.
func (w *world) keeper() fullPeer {
	k := notekeeper.New(chainID, w, w.store(), nil)
	return func(ctx context.Context, req *p2p.NotesRequest) (p2p.NotesResponse, error) {
		_ = wake.Sleep(ctx, roundTrip)
		return k.Answer(ctx, req)
	}
}

// wallet is a running post with its network.
type wallet struct {
	*Post
	w                   *world
	store               Store
	keys                []*ecdsa.PrivateKey
	peers               map[p2p.PeerID]fullPeer
	requests, keysGiven atomic.Int64
	stop                func()
}

func (w *world) wallet(key *ecdsa.PrivateKey, peers ...fullPeer) *wallet {
	return w.start(w.store(), []*ecdsa.PrivateKey{key}, peers)
}

func (w *world) start(store Store, keys []*ecdsa.PrivateKey, peers []fullPeer) *wallet {
	byAddress := make(map[common.Address]*ecdsa.PrivateKey)
	v := &wallet{w: w, store: store, keys: keys, peers: make(map[p2p.PeerID]fullPeer), Post: must(Open(Config{
		ChainID: chainID, Store: store, Connected: func(context.Context) error { return nil },
		Key: func(a common.Address) *ecdsa.PrivateKey { return byAddress[a] },
	}))}
	for _, key := range keys {
		byAddress[address(key)] = key
		v.Offer(address(key))
	}
	for i, peer := range peers {
		id := p2p.PeerID(fmt.Sprint(i))
		v.peers[id] = peer
		v.PeerEvent(p2p.PeerEvent{Joined: true, Peer: p2p.PeerInfo{ID: id, Role: p2p.RoleAggregator, Outbound: true}})
	}
	ctx, cancel := context.WithCancel(w.Context())
	ended := make(chan error)
	go func() { ended <- v.Run(ctx, v) }()
	v.stop = sync.OnceFunc(func() {
		cancel()
		require.ErrorIs(w, <-ended, context.Canceled)
	})
	w.Cleanup(v.stop)
	settle()
	return v
}

// settle advances virtual time until all pending work is done.
func settle() { time.Sleep(time.Minute) }

func (v *wallet) restart(peers ...fullPeer) *wallet {
	v.stop()
	return v.w.start(v.store, v.keys, peers)
}

func (v *wallet) AskNotes(ctx context.Context, peer p2p.PeerID, req *p2p.NotesRequest) (p2p.NotesResponse, error) {
	v.requests.Add(1)
	v.keysGiven.Add(int64(len(req.Keys)))
	return v.peers[peer](ctx, req)
}

// pay pays Bob and requires a delivery status within a third of a virtual second.
func (v *wallet) pay(text string, want Delivery) *fastpay.Tx {
	v.w.Helper()
	tx := v.w.payment(v.keys[0], text)
	require.NoError(v.w, v.Send(tx, text))
	ctx, cancel := context.WithTimeout(v.w.Context(), time.Second/3)
	defer cancel()
	require.Equal(v.w, want, must(v.Delivery(ctx, tx.ID())))
	return tx
}

func (v *wallet) receive(tx *fastpay.Tx) string {
	must(v.Expect(tx))
	settle()
	return must(v.Text(tx.ID()))
}

func (v *wallet) drops(reason string) int {
	return int(testutil.ToFloat64(v.dropped.WithLabelValues(reason)))
}
