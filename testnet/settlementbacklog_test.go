//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// throttledNode accepts 25 transactions a second.
type throttledNode struct{ *tempo.Chain }

func (n throttledNode) SendAll(ctx context.Context, raws [][]byte) ([]common.Hash, []error) {
	if err := wake.Sleep(ctx, time.Duration(len(raws))*time.Second/25); err != nil {
		return make([]common.Hash, len(raws)), slices.Repeat([]error{err}, len(raws))
	}
	return n.Chain.SendAll(ctx, raws)
}

// backlogLab is a network whose payers take turns, and pay faster than their payments settle.
type backlogLab struct {
	*settlementLab
	payers []*ecdsa.PrivateKey
	latest []*fastpay.Tx // of each payer
}

// inBacklogLab runs a test with a block each second. In ordinary accounts the nodes are throttled, and in a vault each payee is
// new. The node of the validator named closed, if any, refuses all transactions.
func inBacklogLab(t *testing.T, lane netfile.Lane, validators, payers int, closed string, run func(*backlogLab)) {
	t.Helper()
	var keys []*ecdsa.PrivateKey
	inSettlementLab(t, lane, func(cfg *testnet.Config) {
		cfg.Validators, cfg.MoreAccounts, cfg.BlockTime = validators, payers, time.Second
		keys = cfg.MoreKeys("alice")
		editValidators(cfg, func(name string, c *validator.Config) {
			if chain := c.Chain.(*tempo.Chain); name == closed {
				c.Chain = closedNode{chain, new(atomic.Bool)}
			} else if lane == netfile.PaymentLane {
				c.Chain = throttledNode{chain}
			}
		})
	}, func(l *settlementLab) {
		l.regular = lane == netfile.PaymentLane
		run(&backlogLab{l, keys, make([]*fastpay.Tx, len(keys))})
	})
}

// nextOf is like next for one of the payers.
func (l *backlogLab) nextOf(payer int, life uint64) *fastpay.Tx {
	key := l.payers[payer]
	l.alice.key, l.alice.address, l.last = key, crypto.PubkeyToAddress(key.PublicKey), l.latest[payer]
	l.latest[payer] = l.next(life)
	return l.last
}

// submit sends payments to all validators.
func (l *backlogLab) submit(txs []*fastpay.Tx) {
	for some := range slices.Chunk(txs, 50) {
		var payments []fastpay.Payment
		for _, tx := range some {
			payments = append(payments, fastpay.Payment{Tx: tx})
		}
		for _, p := range l.running() {
			_, err := l.courier.Submit(l.ctx, p.Node.ID(), payments)
			require.NoError(l.t, err)
		}
	}
}

func (l *backlogLab) hasQC(tx *fastpay.Tx) (proved bool) {
	l.dave.Replica.Read(func(b *fastpay.Board) { proved = b.Proved(tx.ID()) })
	return proved
}

// overloadNodes submits 200 payments a second to four validators, and calls check once all are final.
func overloadNodes(t *testing.T, duration time.Duration, closed string, check func(*settlementLab, []*fastpay.Tx)) {
	t.Helper()
	const payers, perRound, round = 200, 40, time.Second / 5
	inBacklogLab(t, netfile.PaymentLane, 4, payers, closed, func(l *backlogLab) {
		var payments []*fastpay.Tx
		ticker := time.NewTicker(round)
		defer ticker.Stop()
		for range duration / round {
			for range perRound {
				payments = append(payments, l.nextOf(len(payments)%payers, 0))
			}
			l.submit(payments[len(payments)-perRound:])
			<-ticker.C
		}
		for _, tx := range payments {
			l.finalized(tx)
		}
		check(l.settlementLab, payments)
	})
}

// Payments wait much longer than a turn. Each copy that another validator sent would delay the others further.
func TestSlowNodesDoNotReceiveTheBacklogTwice(t *testing.T) {
	t.Parallel()
	overloadNodes(t, 15*time.Second, "", func(l *settlementLab, payments []*fastpay.Tx) {
		copies := l.total(l.t, "allegro_settle_submissions_total", map[string]string{"result": "known"})
		require.Less(l.t, int(copies), len(payments)/5)
	})
}

// One validator submits nothing, and the others are behind with their own payments. Its payments do not become urgent first.
func TestBusyValidatorsTakeOverSettlement(t *testing.T) {
	t.Parallel()
	overloadNodes(t, 5*time.Second, "edgar", func(l *settlementLab, payments []*fastpay.Tx) {
		const blocks = 60 // the three nodes need 14 without any copies
		for _, tx := range payments {
			require.Less(l.t, outcome(l.t, l.dave, tx.ID()), uint64(blocks))
		}
	})
}

// The payers offer four times as much as the node accepts, and each one waits only for its last QC.
func TestSlowNodeLetsNoCertifiedPaymentExpire(t *testing.T) {
	t.Parallel()
	const payers, life, seconds = 100, 200, 90
	inBacklogLab(t, netfile.PaymentLane, 1, payers, "", func(l *backlogLab) {
		var payments []*fastpay.Tx
		for range seconds {
			before := len(payments)
			for payer, last := range l.latest {
				if last == nil || l.hasQC(last) {
					payments = append(payments, l.nextOf(payer, life))
				}
			}
			l.submit(payments[before:])
			waitBlocks(l.t, l.ctx, l.dave, 1)
		}
		during := conditionOf(l.t, l.dave, "backlog").Severity
		for range life {
			waitBlocks(l.t, l.ctx, l.dave, 1)
		}
		require.Zero(l.t, metric(l.t, l.dave, "allegro_certified_expired_total", nil))
		require.Greater(l.t, len(payments), 25*seconds, "the node has enough work")
		for _, tx := range payments {
			l.finalized(tx) // the validator has retried those that it refused
		}
		require.Equal(l.t, health.Degraded, during)
		require.Equal(l.t, health.OK, conditionOf(l.t, l.dave, "backlog").Severity)
	})
}

// settleOldest settles the first of the payments that is certified and not executed, if any, in a batch of its own.
func (l *backlogLab) settleOldest(chain *tempo.Chain, sponsor *ecdsa.PrivateKey, payments []*fastpay.Tx) {
	var list vaultlist.List
	var head fastpay.Block
	l.dave.Replica.Read(func(b *fastpay.Board) {
		head = b.Latest()
		for _, tx := range payments {
			if qc, held := b.QC(tx.ID()); held && !b.Stage(tx.ID()).Executed() && list.Add(qc, true) {
				return
			}
		}
	})
	if len(list.Payments) == 0 {
		return
	}
	payer := tempo.Payer{Key: sponsor, FeeToken: testnet.FeeToken, MaxFee: l.rules(l.t).MaxFee(), Raised: 1}
	tx, err := payer.Sign(l.Committee().ChainID(), head.Time, list.Gas(), tx76.Call{To: new(l.Committee().Vault()), Input: list.Input()})
	require.NoError(l.t, err)
	_, err = chain.Send(l.ctx, tx.Encode())
	require.NoError(l.t, err)
}

// The payers offer one and a half times as much as a vault's blocks hold. Edgar settles only the oldest payment in each block. The
// other validators take over its payments, and do not put them behind their own.
func TestTricklingValidatorLosesItsTurns(t *testing.T) {
	t.Parallel()
	const payers, rounds = 150, 20
	inBacklogLab(t, netfile.VaultLane, 4, payers, "edgar", func(l *backlogLab) {
		chain := l.Chain.Dial(tempo.Options{Now: time.Now})
		defer chain.Close()
		var payments []*fastpay.Tx
		for range rounds {
			for payer := range payers {
				payments = append(payments, l.nextOf(payer, 0))
			}
			l.submit(payments[len(payments)-payers:])
			l.settleOldest(chain, l.sponsors["edgar"], payments)
			waitBlocks(l.t, l.ctx, l.dave, 1)
		}
		var heights []uint64
		for _, tx := range payments {
			l.finalized(tx)
			heights = append(heights, outcome(l.t, l.dave, tx.ID()))
		}
		require.Less(l.t, slices.Max(heights[:5*payers]), slices.Min(heights[len(heights)-payers:]), "the last round overtook one of the first five")
	})
}
