package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// maxQuestions bounds the lanes read at one block.
const maxQuestions = 256

const (
	// maxHurried bounds the lanes read between blocks at once: those with certified
	// payments come first.
	maxHurried = 16
	// hurryPause is the least time from one such reading to the next.
	hurryPause = 50 * time.Millisecond
)

// LaneReader reads single lanes at the peer's own node, for payments that were
// decided before this peer watched.
type LaneReader interface {
	// NonceAt returns a lane's next nonce at a block.
	NonceAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int) (uint64, error)
	// OutcomeAt returns what used a lane's nonce.
	OutcomeAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int, nonce uint64) (*tx76.Outcome, error)
}

// LanesReader is a [LaneReader] that answers for many lanes at once, in fewer
// questions to the node.
type LanesReader interface {
	// NoncesAt is NonceAt for many lanes. With an error nothing is known about any.
	NoncesAt(ctx context.Context, number uint64, hash common.Hash, lanes []tx76.Lane) ([]uint64, error)
	// OutcomesAt is OutcomeAt for many slots: an outcome and an error for each of them, one
	// of which is nil.
	OutcomesAt(ctx context.Context, number uint64, hash common.Hash, slots []tx76.Slot) ([]*tx76.Outcome, []error)
}

// vaultReader is a [LaneReader] that knows a vault. Without one a payee cannot tell that a payment is covered, and waits for its block.
type vaultReader interface {
	HoldingsAt(ctx context.Context, number uint64, hash common.Hash, lanes []tx76.Lane) ([]tx76.Holding, error)
}

// readLanes returns the nonces of lanes, and in a vault their holdings.
func (r *Replica) readLanes(ctx context.Context, chain LanesReader, at fastpay.Block, lanes []tx76.Lane) (nonces []uint64, holdings []tx76.Holding, err error) {
	vault, ok := r.cfg.Chain.(vaultReader)
	if !ok || r.cfg.Rules.Committees()[0].LaneKind() != fastpay.VaultLane {
		nonces, err = chain.NoncesAt(ctx, at.Number, at.Hash, lanes)
		return nonces, nil, err
	}
	holdings, err = vault.HoldingsAt(ctx, at.Number, at.Hash, lanes)
	for _, h := range holdings {
		nonces = append(nonces, h.Nonce)
	}
	return nonces, holdings, err
}

// balanceReader is a [LaneReader] that reads ordinary accounts. Without one, a payment that cites an unknown payment has an
// incomplete closure until that payment arrives.
type balanceReader interface {
	BalanceAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address) (uint256.Int, error)
}

// readBalances returns the balances of the ordinary accounts that closures wait for, by the index of the question. It stops
// at the first error.
func (r *Replica) readBalances(ctx context.Context, at fastpay.Block, questions []fastpay.LaneQuestion) (map[int]uint256.Int, error) {
	chain, ok := r.cfg.Chain.(balanceReader)
	if !ok || r.cfg.Rules.Committees()[0].LaneKind() == fastpay.VaultLane {
		return nil, nil
	}
	balances := make(map[int]uint256.Int)
	for i, q := range questions {
		if !q.Balance {
			continue
		}
		balance, err := chain.BalanceAt(ctx, at.Number, at.Hash, q.Lane.Asset, q.Lane.Sender)
		if err != nil {
			return balances, err
		}
		balances[i] = balance
	}
	return balances, nil
}

// lanesOf asks for one lane after the other if the reader knows no better.
func lanesOf(chain LaneReader) LanesReader {
	if many, ok := chain.(LanesReader); ok {
		return many
	}
	return oneByOne{chain}
}

type oneByOne struct{ LaneReader }

func (c oneByOne) NoncesAt(ctx context.Context, number uint64, hash common.Hash, lanes []tx76.Lane) ([]uint64, error) {
	nonces := make([]uint64, len(lanes))
	for i, l := range lanes {
		nonce, err := c.NonceAt(ctx, number, hash, l.Owner, l.NonceKey)
		if err != nil {
			return nil, fmt.Errorf("lane of %s: %w", l.Owner, err)
		}
		nonces[i] = nonce
	}
	return nonces, nil
}

func (c oneByOne) OutcomesAt(ctx context.Context, number uint64, hash common.Hash, slots []tx76.Slot) ([]*tx76.Outcome, []error) {
	outcomes, errs := make([]*tx76.Outcome, len(slots)), make([]error, len(slots))
	for i, s := range slots {
		outcomes[i], errs[i] = c.OutcomeAt(ctx, number, hash, s.Owner, s.NonceKey, s.Nonce)
	}
	return outcomes, errs
}

// runQuestions answers the Board's questions about lanes after every finalized
// block, and when [Replica.AskNode] says so, until ctx ends. What a block raised while the node was slow is asked at
// the newest one. Errors are logged: the next block tries again.
func (r *Replica) runQuestions(ctx context.Context) error {
	for {
		most := maxQuestions
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.asking:
		case <-r.hurried:
			most = maxHurried
		}
		if err := r.answerQuestions(ctx, most); err != nil && ctx.Err() == nil {
			logger.Warnw("cannot read lanes from the chain node, retrying at the next block", "error", err)
		}
		if most == maxHurried && wake.Sleep(ctx, hurryPause) != nil {
			return ctx.Err()
		}
	}
}

// AskNode has the first of the Board's questions about lanes asked now, which else wait for
// the next finalized block. It returns at once.
func (r *Replica) AskNode() { r.hurried.Notify() }

// answerQuestions answers the questions of the newest finalized block until there
// is a newer one. An error is the node's; what could be answered is.
func (r *Replica) answerQuestions(ctx context.Context, most int) error {
	chain := lanesOf(r.cfg.Chain)
	asked := make(map[fastpay.Lane]bool)
	for {
		var at fastpay.Block
		var questions []fastpay.LaneQuestion
		r.Read(func(b *fastpay.Board) { at, questions = b.Finalized(), b.Questions(most) })
		full := len(questions) == most
		questions = slices.DeleteFunc(questions, func(q fastpay.LaneQuestion) bool { return asked[q.Lane] })
		if len(questions) == 0 {
			return nil
		}
		for _, q := range questions {
			asked[q.Lane] = true
		}
		step := len(questions)
		if _, slow := chain.(oneByOne); slow {
			step = 1 // a newer block overtakes what is left
		}
		var errs []error
		for some := range slices.Chunk(questions, step) {
			errs = append(errs, r.answer(ctx, chain, at, some))
			if r.newer() {
				break
			}
		}
		if err := errors.Join(errs...); err != nil || !full || most < maxQuestions || r.newer() {
			return err
		}
	}
}

// newer reports whether a block waits for its questions to be asked.
func (r *Replica) newer() bool { return len(r.asking) > 0 }

// answer reads lanes at a block, and then what used those of their slots that are not known.
func (r *Replica) answer(ctx context.Context, chain LanesReader, at fastpay.Block, questions []fastpay.LaneQuestion) error {
	lanes := make([]tx76.Lane, len(questions))
	for i, q := range questions {
		lanes[i] = tx76.Lane{Owner: q.Lane.Sender, NonceKey: q.NonceKey}
	}
	nonces, holdings, err := r.readLanes(ctx, chain, at, lanes)
	if err != nil {
		return err
	}
	balances, unread := r.readBalances(ctx, at, questions)
	var slots []tx76.Slot
	if err := r.Update(func(b *fastpay.Board) {
		for i, q := range questions {
			for _, k := range b.NoteNonce(q.Lane, nonces[i], at) {
				slots = append(slots, tx76.Slot{Lane: lanes[i], Nonce: k})
			}
		}
		for i, h := range holdings {
			b.NoteHolding(questions[i].Lane, h, at)
		}
		for i, balance := range balances {
			b.NoteHolding(questions[i].Lane, tx76.Holding{Nonce: nonces[i], Balance: balance}, at)
		}
	}); err != nil {
		return err
	}
	errs := []error{unread}
	for ; len(slots) > 0 && !r.newer(); slots = slots[min(len(slots), maxQuestions):] {
		some := slots[:min(len(slots), maxQuestions)]
		outcomes, failed := chain.OutcomesAt(ctx, at.Number, at.Hash, some)
		errs = append(errs, r.Update(func(b *fastpay.Board) {
			for i, o := range outcomes {
				if failed[i] == nil {
					b.NoteOutcome(*o)
				}
			}
		}))
		for i, err := range failed {
			if err != nil {
				errs = append(errs, fmt.Errorf("lane of %s, slot %d: %w", some[i].Owner, some[i].Nonce, err))
				break // the others most likely fail likewise
			}
		}
	}
	return errors.Join(errs...)
}
