package orders_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

var arrivalSeeds = flag.Uint64("arrival-seeds", 300, "the number of seeds for TestAnyOrderOfArrivalIsAcceptedBeforeTheBlock")

// The shop receives an arbitrary part of the honest payers' history in an arbitrary order, and fetches the rest. Block 1
// arrives somewhere in between, final or not. No further block follows, so a payment that waits for one is never accepted.
func TestAnyOrderOfArrivalIsAcceptedBeforeTheBlock(t *testing.T) {
	for seed := range *arrivalSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkArrival(newWorld(t), rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func checkArrival(w *world, random *rand.Rand) {
	t, received := w.t, newReceiver()
	if random.IntN(2) == 0 {
		w.useVault()
	}
	network := newRemote(w, random)
	arrivals := []arrival{{"block 1", network.advance}}
	var due []string
	for i, tx := range network.payments {
		if i >= network.executed[1] && tx.Recipient() == seller {
			arrivals, due = append(arrivals, w.arrivalOf(i, tx, withQC)), append(due, message(tx, orders.KindAccepted))
		}
		forms := []arrivalForm{withQC, alone}
		if evicted := i < network.executed[0] && random.IntN(2) == 0; evicted {
			forms = append(forms, withRefusal)
		} else {
			w.arrivalOf(i, tx, withQC).deliver(network.validator)
		}
		if random.IntN(2) == 0 {
			arrivals = append(arrivals, w.arrivalOf(i, tx, forms[random.IntN(len(forms))]))
		}
	}
	random.Shuffle(len(arrivals), func(i, j int) { arrivals[i], arrivals[j] = arrivals[j], arrivals[i] })

	wallet, book := w.connect(network, received)
	for _, a := range arrivals {
		pause := []time.Duration{0, shortDelay, 100 * time.Millisecond}[random.IntN(3)]
		t.Logf("after %s: %s", pause, a.name)
		time.Sleep(pause)
		a.deliver(wallet)
		synctest.Wait()
	}
	time.Sleep(time.Second + 40*network.nodeDelay) // enough to read every lane, balance and outcome one by one
	for i, tx := range network.payments {
		o, _, err := book.Show(tx.ID())
		require.NoError(t, err)
		t.Logf("payment %d: %s %s", i, o.State, o.Decision.Reason)
	}
	require.Subset(t, received.list(), due)
	reads := network.reads.Load()
	time.Sleep(time.Second)
	require.Equal(t, reads, network.reads.Load(), "the shop has stopped reading from its node")
}

// arrival is a message for the shop.
type arrival struct {
	name    string
	deliver func(*replica.Replica)
}

// arrivalForm is the evidence that arrives with a payment.
type arrivalForm string

const (
	alone       arrivalForm = "alone"
	withQC      arrivalForm = "with its QC"
	withRefusal arrivalForm = "with the refusal of a validator that has evicted it"
)

func (w *world) arrivalOf(number int, tx *fastpay.Tx, form arrivalForm) arrival {
	add := func(b *fastpay.Board) {
		err := b.AddTx(tx)
		switch form {
		case withQC:
			err = b.AddQC(w.qc(tx))
		case withRefusal:
			b.NoteReject(tx.ID(), 0, fastpay.Reject{Code: fastpay.NonceSeqTooLow})
		}
		if !errors.Is(err, fastpay.ErrKnown) {
			require.NoError(w.t, err)
		}
	}
	return arrival{fmt.Sprintf("payment %d %s", number, form), func(r *replica.Replica) { require.NoError(w.t, r.Update(add)) }}
}

// connect runs a book until the test ends. Unlike in [world.start], its replica reads and fetches by itself.
func (w *world) connect(network *remote, d orders.Deliverer) (*replica.Replica, *orders.Book) {
	store, err := replica.OpenStore("/shop", vfs.NewMem())
	require.NoError(w.t, err)
	wallet, err := replica.New(replica.Config{Rules: w.rules, Limits: w.limits, Store: store, Chain: network, Jitter: w.cfg.Jitter})
	require.NoError(w.t, err)
	cfg := w.cfg
	cfg.Account, cfg.Replica, cfg.Store, cfg.Now = seller, wallet, store, w.now
	book, err := orders.Open(cfg)
	require.NoError(w.t, err)
	g, ctx := errgroup.WithContext(w.t.Context())
	g.Go(func() error { return wallet.Run(ctx, network) })
	g.Go(func() error { return book.Run(ctx) })
	g.Go(func() error { return book.Deliver(ctx, d) })
	w.t.Cleanup(func() {
		require.ErrorIs(w.t, g.Wait(), context.Canceled)
		require.NoError(w.t, store.Close())
	})
	wallet.Advance(finalBlock(0), time.Now())
	synctest.Wait()
	return wallet, book
}

func finalBlock(number uint64) fastpay.ChainView {
	b := fastpay.Block{Number: number, Hash: common.Hash{1, byte(number)}, Time: genesis + number}
	return fastpay.ChainView{Latest: b, Finalized: b}
}

// remote is the shop's chain node and the validator.
type remote struct {
	w         *world
	validator *replica.Replica
	payments  []*fastpay.Tx             // in the order of their execution
	executed  [2]int                    // the number of them up to blocks 0 and 1
	finalized uint64                    // the final block once block 1 exists
	deposits  map[common.Address]uint64 // the balances before all payments
	nodeDelay time.Duration             // of each read
	reads     atomic.Int64
}

const (
	shortDelay    = 5 * time.Millisecond
	remotePayers  = 3
	arrivalAmount = 5
)

// newRemote creates random payments to the seller and among the payers, who may cite their new credits. In a vault the
// deposits are minimal, so these credits are necessary. In ordinary accounts such a payment would wait for a block.
func newRemote(w *world, random *rand.Rand) *remote {
	validator, err := replica.New(replica.Config{Rules: w.rules, Limits: w.limits})
	require.NoError(w.t, err)
	r := &remote{w: w, validator: validator, deposits: make(map[common.Address]uint64)}
	r.nodeDelay = []time.Duration{shortDelay, 200 * time.Millisecond}[random.IntN(2)]
	var last [remotePayers]*fastpay.Tx
	var credits [remotePayers][]fastpay.ID
	var unspent [remotePayers]int // cited credits
	for number := range 2 + random.IntN(8) {
		payer, payee := random.IntN(remotePayers), random.IntN(2*remotePayers)
		env := w.envelope(payer, arrivalAmount, "")
		if prev := last[payer]; prev != nil {
			env.Seq, env.Prev = prev.Seq()+1, prev.ID()
		}
		if random.IntN(2) == 0 {
			env.Parents, credits[payer] = slices.SortedFunc(slices.Values(credits[payer]), fastpay.ID.Cmp), nil
		}
		if w.rules.LaneKind() == fastpay.VaultLane {
			env.MaxFee, unspent[payer] = uint256.Int{}, unspent[payer]+len(env.Parents)
		}
		if unspent[payer] > 0 {
			unspent[payer]--
		} else {
			r.deposits[env.Sender] += arrivalAmount
		}
		toPayer, name := payee < remotePayers && payee != payer, "the seller"
		if toPayer {
			env.Recipient, name = crypto.PubkeyToAddress(w.payer(payee).PublicKey), fmt.Sprint("payer ", payee)
		}
		last[payer] = w.sign(payer, env)
		if r.payments = append(r.payments, last[payer]); toPayer {
			credits[payee] = append(credits[payee], last[payer].ID())
		}
		w.t.Logf("payment %d: slot %d of payer %d, to %s, with %d parents", number, env.Seq, payer, name, len(env.Parents))
	}
	r.executed[1] = random.IntN(len(r.payments))
	r.executed[0] = random.IntN(r.executed[1] + 1)
	r.finalized = random.Uint64N(2)
	w.t.Logf("vault: %t; a read takes %s; executed up to blocks 0 and 1: %v; final: %d", w.rules.LaneKind() == fastpay.VaultLane, r.nodeDelay, r.executed, r.finalized)
	return r
}

// advance reports block 1 as a follower does, which reads the transfers only of the lanes that the wallet holds.
func (r *remote) advance(wallet *replica.Replica) {
	view := finalBlock(1)
	view.Finalized = finalBlock(r.finalized).Finalized
	wallet.Read(func(b *fastpay.Board) {
		for _, tx := range r.payments[r.executed[0]:r.executed[1]] {
			o := r.w.settles(tx, 1)
			o.Partial = !b.Holds(o.Slot().Lane)
			view.Outcomes = append(view.Outcomes, o)
		}
	})
	wallet.Advance(view, time.Now())
}

// read returns an account's state and the outcomes of its lane at a block.
func (r *remote) read(number uint64, owner common.Address) (h tx76.Holding, outcomes []tx76.Outcome) {
	r.reads.Add(1)
	time.Sleep(r.nodeDelay)
	balance := r.deposits[owner]
	for i, tx := range r.payments[:r.executed[number]] {
		switch owner {
		case tx.Recipient():
			balance += arrivalAmount
		case tx.Sender():
			o := r.w.settles(tx, 0)
			if i >= r.executed[0] {
				o.BlockNumber = 1
			}
			balance, outcomes = balance-arrivalAmount, append(outcomes, o)
		}
	}
	return tx76.Holding{Nonce: uint64(len(outcomes)), Balance: *uint256.NewInt(balance)}, outcomes
}

func (r *remote) NonceAt(_ context.Context, number uint64, _ common.Hash, owner common.Address, _ uint256.Int) (uint64, error) {
	h, _ := r.read(number, owner)
	return h.Nonce, nil
}

func (r *remote) OutcomeAt(_ context.Context, number uint64, _ common.Hash, owner common.Address, _ uint256.Int, nonce uint64) (*tx76.Outcome, error) {
	_, outcomes := r.read(number, owner)
	return &outcomes[nonce], nil
}

func (r *remote) BalanceAt(_ context.Context, number uint64, _ common.Hash, _, owner common.Address) (uint256.Int, error) {
	h, _ := r.read(number, owner)
	return h.Balance, nil
}

func (r *remote) HoldingsAt(_ context.Context, number uint64, _ common.Hash, lanes []tx76.Lane) (holdings []tx76.Holding, _ error) {
	for _, lane := range lanes {
		h, _ := r.read(number, lane.Owner)
		holdings = append(holdings, h)
	}
	return holdings, nil
}

func (r *remote) Sync(ctx context.Context, _ p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	if req.Kind == p2p.SyncDigests {
		return p2p.SyncResponse{}, nil // a wallet does not compare digests
	}
	time.Sleep(shortDelay)
	return r.validator.Sync(ctx, "shop", req)
}

func (r *remote) Peers() []p2p.PeerInfo {
	return []p2p.PeerInfo{{ID: "validator", State: p2p.PeerReady, Role: p2p.RoleValidator, Member: r.w.committee.Key(0)}}
}

func (r *remote) Forwarded() bool { return true }
