package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
)

const (
	// settlePoll is how often the chain is polled for settlement.
	settlePoll = 200 * time.Millisecond
	// settlePatience bounds the wait for settlement.
	settlePatience = 10 * time.Minute
)

// Check audits the peers' data, and returns the number of QCs. No peer may hold evidence of equivocation, each QC must
// verify against the network file alone, and the certified payments must be executable from the accounts' chain state.
// With [Config.Settle], all of them must already be on the chain.
func (n *Network) Check(ctx context.Context) (certificates int, err error) {
	accounts := make(map[common.Address]*tempo.Account, len(n.payers))
	for _, p := range n.payers {
		account, _, err := n.net.Peer(p.peer).Account(ctx, p.address) // another peer would search the logs for its last payment
		if err != nil {
			return 0, fmt.Errorf("check: %w", err)
		}
		accounts[p.address] = &account
		if settled := n.cfg.Settle; settled && (account.Nonce != p.certified.Load() || account.Balance.Uint64() != balance+p.received.Load()-p.certified.Load()) {
			return 0, fmt.Errorf("check: the chain shows %d payments from %s and a balance of %s, but %d outgoing and %d incoming payments are certified",
				account.Nonce, p.address, account.Balance.Dec(), p.certified.Load(), p.received.Load())
		}
	}
	held, err := n.certificates()
	if err != nil {
		return 0, fmt.Errorf("check: %w", err)
	}
	rules, err := n.net.File().Rules()
	if err != nil {
		return 0, fmt.Errorf("check: %w", err)
	}
	if err := verify(ctx, rules, held); err != nil {
		return 0, fmt.Errorf("check: %w", err)
	}
	pending, err := replay(held, accounts)
	if err != nil {
		return 0, fmt.Errorf("check: %w", err)
	}
	for _, p := range n.payers {
		if has := accounts[p.address].Nonce; has < p.certified.Load() {
			return 0, fmt.Errorf("check: %s made %d payments according to its wallet, but %d according to the QCs (%d pending)", p.address, p.certified.Load(), has, pending)
		}
	}
	return len(held), nil
}

// certificates returns one QC for each payment that any peer holds a QC for.
func (n *Network) certificates() ([]*fastpay.QC, error) {
	seen := make(map[fastpay.ID]bool)
	var all []*fastpay.QC
	var convicted int
	for _, p := range n.net.Peers {
		p.Replica.Read(func(b *fastpay.Board) {
			convicted += len(b.Evidence())
			for _, id := range b.Newest(b.Len()) {
				if qc, ok := b.QC(id); ok && !seen[id] {
					seen[id] = true
					all = append(all, qc)
				}
			}
		})
	}
	if convicted > 0 {
		return nil, errors.New("a peer holds evidence of equivocation")
	}
	return all, nil
}

// verify verifies encoded QCs on all cores, with a verifier that has no other state.
func verify(ctx context.Context, rules *fastpay.Rules, all []*fastpay.QC) error {
	verifier := fastpay.NewVerifier(rules, nil)
	g, ctx := errgroup.WithContext(ctx)
	share := len(all)/runtime.GOMAXPROCS(0) + 1
	for some := range slices.Chunk(all, share) {
		g.Go(func() error {
			for _, qc := range some {
				if _, err := verifier.ParseQC(qc.Encode()); err != nil || ctx.Err() != nil {
					return errors.Join(err, ctx.Err())
				}
			}
			return nil
		})
	}
	return g.Wait()
}

// replay applies the payments that the chain has not executed to accounts, and returns their number. A payment is
// applied once its predecessor and its funds are available.
func replay(certified []*fastpay.QC, accounts map[common.Address]*tempo.Account) (int, error) {
	lanes := make(map[common.Address]map[uint64]*fastpay.Tx)
	pending := 0
	for _, qc := range certified {
		tx := qc.Tx()
		account := accounts[tx.Sender()]
		if account == nil {
			return 0, fmt.Errorf("payment %s is from %s, which is not a benchmark account", tx.ID(), tx.Sender())
		}
		if tx.Seq() < account.Nonce {
			continue // already executed
		}
		if lanes[tx.Sender()] == nil {
			lanes[tx.Sender()] = make(map[uint64]*fastpay.Tx)
		}
		if other := lanes[tx.Sender()][tx.Seq()]; other != nil {
			return 0, fmt.Errorf("payments %s and %s are certified for one slot", other.ID(), tx.ID())
		}
		lanes[tx.Sender()][tx.Seq()] = tx
		pending++
	}
	last := make(map[common.Address]fastpay.ID) // the predecessor that each lane's next payment must name
	for owner, account := range accounts {
		if account.Last != nil && len(account.Last.Transfers) == 1 {
			last[owner] = account.Last.Transfers[0].Memo
		}
	}
	var ready []common.Address // senders whose lanes may be able to continue
	for sender := range lanes {
		ready = append(ready, sender)
	}
	done := 0
	for len(ready) > 0 {
		sender := ready[len(ready)-1]
		ready = ready[:len(ready)-1]
		account := accounts[sender]
		for tx := lanes[sender][account.Nonce]; tx != nil; tx = lanes[sender][account.Nonce] {
			amount := tx.Amount()
			if account.Balance.Lt(&amount) {
				break // until it receives a payment
			}
			if below, known := last[sender]; known && tx.Envelope().Prev != below {
				return 0, fmt.Errorf("payment %s names %s as its predecessor, but the previous payment is %s", tx.ID(), tx.Envelope().Prev, below)
			}
			account.Balance.Sub(&account.Balance, &amount)
			account.Nonce++
			last[sender] = tx.ID()
			done++
			if to := accounts[tx.Recipient()]; to != nil {
				to.Balance.Add(&to.Balance, &amount)
				ready = append(ready, tx.Recipient())
			}
		}
	}
	if done < pending {
		return 0, fmt.Errorf("%d of %d certified payments cannot be executed: their lanes have gaps, or funds are missing", pending-done, pending)
	}
	return pending, nil
}

// settle waits until every certified payment is in a block, and returns the time at which it last had to wait. Reading thousands
// of accounts takes seconds, which must not count as the chain's. It therefore starts with the payers that paid last.
func (n *Network) settle(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, settlePatience)
	defer cancel()
	node, settled := n.net.Clients()[0], time.Now()
	newestFirst := func(a, b *payer) int { return cmp.Compare(b.lastQC.Load(), a.lastQC.Load()) }
	for _, p := range slices.SortedFunc(slices.Values(n.payers), newestFirst) {
		for ; ; settled = time.Now() {
			nonce, err := node.Nonce(ctx, p.address)
			if err != nil && !errors.Is(err, tempo.ErrUnavailable) {
				return time.Time{}, fmt.Errorf("waiting for the chain: %w", err)
			}
			if err == nil && nonce >= p.certified.Load() {
				break
			}
			if err := wake.Sleep(ctx, settlePoll); err != nil {
				return time.Time{}, fmt.Errorf("waiting for payments of %s to settle: %w", p.address, err)
			}
		}
	}
	return settled, nil
}
