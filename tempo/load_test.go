package tempo_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// The load that the peers of one process put on its chain.
const (
	loadAccounts = 1_600 // accounts that pay each other; one block fits this many first payments
	loadSenders  = 4     // peers that submit, each for its share of the accounts
	loadPerBlock = 2_500 // payments
)

// BenchmarkSettledPayments sends payments to the embedded chain, mines them, and waits until each follower has reported
// all of them. cpu-µs/op is the CPU time of a payment on all cores, and sig-µs/op the part for its two signatures.
func BenchmarkSettledPayments(b *testing.B) {
	for _, tt := range []struct {
		followers int // that follow all accounts
		wallets   int // that follow some accounts
		accounts  int // of each wallet
	}{{0, 0, 0}, {4, 0, 0}, {8, 0, 0}, {0, 8, 64}, {0, 8, loadAccounts / 8}} {
		b.Run(fmt.Sprintf("followers=%d/wallets=%dx%d", tt.followers, tt.wallets, tt.accounts), func(b *testing.B) {
			l := newLoad(b, b.N)
			seen := l.follow(b, tt.followers, tempo.Readers, l.people)
			for w := range tt.wallets {
				l.follow(b, 1, tempo.Readers, l.people[w*tt.accounts:(w+1)*tt.accounts])
			}
			signatures := l.signatureTime(b)
			b.ResetTimer()
			began, done := cpuTime(b), 0
			for done < b.N {
				next := min(done+loadPerBlock, b.N)
				l.settle(b, done, next)
				done = next
				for _, outcomes := range seen {
					for outcomes.Load() < int64(done) {
						time.Sleep(time.Millisecond)
					}
				}
			}
			b.ReportMetric(float64((cpuTime(b)-began).Nanoseconds())/1e3/float64(b.N), "cpu-µs/op")
			b.ReportMetric(float64(signatures.Nanoseconds())/1e3, "sig-µs/op")
		})
	}
}

// cpuTime returns the CPU time that this process has used.
func cpuTime(t testing.TB) time.Duration {
	var usage syscall.Rusage
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// load is a chain with payments that were signed in advance.
type load struct {
	chain    *devchain.Chain
	people   []person
	sponsor  person
	senders  []*tempo.Chain
	payments [][]byte // round-robin over all accounts
}

// newLoad returns a chain on which every account has paid once, and further payments.
func newLoad(b *testing.B, payments int) *load {
	l := &load{sponsor: numbered(b, 0), payments: make([][]byte, loadAccounts+payments)}
	cfg := devchain.DefaultConfig()
	cfg.Manual, cfg.FinalityLag, cfg.BaseFee = true, 0, 20_000_000_000
	cfg.Alloc = map[common.Address]map[common.Address]*uint256.Int{
		tempo.PathUSD:  {},
		tempo.AlphaUSD: {l.sponsor.address: dollars(1_000_000_000)},
	}
	for i := range loadAccounts {
		l.people = append(l.people, numbered(b, 1+i))
		cfg.Alloc[tempo.PathUSD][l.people[i].address] = dollars(1_000_000)
	}
	chain, err := devchain.New(cfg)
	require.NoError(b, err)
	l.chain = chain
	b.Cleanup(func() { require.NoError(b, chain.Close()) })
	for range loadSenders {
		sender := chain.Dial(tempo.Options{})
		b.Cleanup(sender.Close)
		l.senders = append(l.senders, sender)
	}
	inParallel(b, len(l.payments), func(i int) { l.payments[i] = l.sign(b, i) })
	l.settle(b, 0, loadAccounts)
	l.payments = l.payments[loadAccounts:]
	return l
}

// numbered returns the n-th load account.
func numbered(t testing.TB, n int) person {
	key, err := crypto.ToECDSA(binary.BigEndian.AppendUint64(make([]byte, 24), uint64(1+n)))
	require.NoError(t, err)
	return person{key: key, address: crypto.PubkeyToAddress(key.PublicKey)}
}

// sign returns the i-th payment. The payers rotate.
func (l *load) sign(b *testing.B, i int) []byte {
	from, to := l.people[i%loadAccounts], l.people[(i*7+1)%loadAccounts]
	token, feeToken := tempo.PathUSD, tempo.AlphaUSD
	tx := &tx76.Transaction{
		ChainID: 31337, Gas: 1_000_000, NonceKey: laneKey, Nonce: uint64(i / loadAccounts),
		MaxFeePerGas: *uint256.NewInt(40_000_000_000), ValidBefore: 4_000_000_000, Sponsored: true,
		Calls: []tx76.Call{{To: &token, Input: tempo.EncodeTransferWithMemo(to.address, dollars(1), crypto.Keccak256Hash(from.address[:]))}},
	}
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), from.key)
	require.NoError(b, err)
	tx.FeeToken = &feeToken
	require.NoError(b, tx.SignSponsor(from.address, l.sponsor.key))
	return tx.Encode()
}

// settle submits the payments from..to and mines them.
func (l *load) settle(b *testing.B, from, to int) {
	var group errgroup.Group
	for s, sender := range l.senders {
		group.Go(func() error {
			var primary [][]byte
			for i := from; i < to; i++ {
				if i%loadAccounts%loadSenders == s {
					primary = append(primary, l.payments[i])
				}
			}
			_, errs := sender.SendAll(context.Background(), primary)
			return errors.Join(errs...)
		})
	}
	require.NoError(b, group.Wait())
	_, err := l.chain.Mine()
	require.NoError(b, err)
}

// follow starts followers that have read the given accounts, and returns their counters of reported outcomes.
func (l *load) follow(b *testing.B, followers int, scope tempo.Scope, people []person) []*atomic.Int64 {
	seen := make([]*atomic.Int64, followers)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	b.Cleanup(func() { cancel(); running.Wait() })
	for i := range seen {
		seen[i] = new(atomic.Int64)
		chain := l.chain.Dial(tempo.Options{})
		b.Cleanup(chain.Close)
		head, err := chain.Header(context.Background(), tempo.Latest)
		require.NoError(b, err)
		lanes := make([]tx76.Lane, len(people))
		for i, p := range people {
			lanes[i] = tx76.Lane{Owner: p.address, NonceKey: laneKey}
		}
		_, errs := chain.Accounts(context.Background(), head, tempo.PathUSD, lanes)
		require.NoError(b, errors.Join(errs...))
		follower, err := tempo.NewFollower(chain, tempo.FollowerConfig{Tokens: []common.Address{tempo.PathUSD}, Scope: scope})
		require.NoError(b, err)
		began := make(chan struct{})
		running.Go(func() {
			first := true
			_ = follower.Run(ctx, func(u tempo.Update) error {
				if first {
					first = false
					close(began)
				}
				seen[i].Add(int64(len(u.Outcomes)))
				return nil
			})
		})
		<-began
	}
	return seen
}

// signatureTime measures the CPU time for the signatures of one payment while all cores recover signers.
func (l *load) signatureTime(b *testing.B) time.Duration {
	const count = 1_000
	tx, err := tx76.Decode(l.payments[0])
	require.NoError(b, err)
	began := cpuTime(b)
	inParallel(b, count, func(int) {
		_, err := tx.Sponsor() // recovers the sender first
		require.NoError(b, err)
	})
	return (cpuTime(b) - began) / count
}

// inParallel calls f with 0..n-1 on all cores.
func inParallel(b *testing.B, n int, f func(int)) {
	var next atomic.Int64
	var group sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				f(i)
			}
		})
	}
	group.Wait()
}
