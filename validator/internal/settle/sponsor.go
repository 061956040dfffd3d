package settle

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// errSponsorEmpty means that the sponsor's account cannot pay for a transaction.
var errSponsorEmpty = errors.New("the sponsor's account is out of funds: send it fee tokens")

// errAwaitBlock means that the sponsor's balance is reserved until the next block shows the remainder.
var errAwaitBlock = errors.New("the sponsor's balance is reserved for transactions submitted since the last block")

// sponsor pays for this validator's transactions and tracks the balance of its account. A node silently drops
// transactions that the account cannot pay for, so the balance is checked first, with one read per block. The settler's
// goroutine owns it, except for the atomic fields.
type sponsor struct {
	cfg     *Config
	metrics *metrics
	address common.Address

	at          fastpay.Block               // the block at which the balance was read; zero if never
	left        uint256.Int                 // that balance, minus later reservations
	peak        int64                       // the highest balance in this run
	needs       *uint256.Int                // the last fee that it could not pay; nil once it can
	lastBalance atomic.Pointer[uint256.Int] // nil until the first read

	stale        atomic.Bool // a final block may have changed the balance since it was read
	tokenMissing atomic.Bool // the chain does not have the fee token
}

// sign returns the encoded transaction of a payment with the sponsor's signature. Reserve its fee first. Unlike the other
// methods, sign is safe for concurrent use.
func (s *sponsor) sign(payment *fastpay.Tx, c *fastpay.Committee) ([]byte, error) {
	tx := payment.Transaction(c)
	tx.FeeToken = new(s.cfg.FeeToken)
	if err := tx.SignSponsor(payment.Sender(), s.cfg.Sponsor); err != nil {
		return nil, fmt.Errorf("sponsoring: %w", err)
	}
	return tx.Encode(), nil
}

// Payer returns the sponsor's account as the sender of its own transactions, with the tip doubled raise times.
func (s *Settler) Payer(raise int) tempo.Payer {
	return tempo.Payer{Key: s.cfg.Sponsor, FeeToken: s.cfg.FeeToken, MaxFee: s.cfg.Rules.MaxFee(), Raised: uint(raise)}
}

// balance returns the last known balance, or 0 if none is known.
func (s *sponsor) balance() int64 {
	if held := s.lastBalance.Load(); held != nil {
		return units(held)
	}
	return 0
}

// maxUnits, four million dollars, bounds amounts in the bookkeeping, so that their sums fit an int64.
const maxUnits = 1 << 42

// units converts an amount of the fee token, saturating at maxUnits.
func units(amount *uint256.Int) int64 {
	if amount.GtUint64(maxUnits) {
		return maxUnits
	}
	return int64(amount.Uint64())
}

// reserve sets a fee aside if the account can pay it at a block. The error is errSponsorEmpty, errAwaitBlock or the
// node's.
func (s *sponsor) reserve(ctx context.Context, need *uint256.Int, at fastpay.Block) error {
	if err := s.refresh(ctx, at); err != nil {
		return err
	}
	if s.left.Lt(need) {
		if !s.lastBalance.Load().Lt(need) {
			return errAwaitBlock
		}
		s.needs = need
		s.metrics.sponsorDry.Set(1)
		return fmt.Errorf("%w: account %s holds %s units of token %s at block %d, a payment needs %s",
			errSponsorEmpty, s.address, s.lastBalance.Load().Dec(), s.cfg.FeeToken, s.at.Number, need.Dec())
	}
	s.left.Sub(&s.left, need)
	return nil
}

// refresh reads the balance at a block, unless it was already read there.
func (s *sponsor) refresh(ctx context.Context, at fastpay.Block) error {
	if s.at == at {
		return nil
	}
	stale := s.stale.Swap(false)
	held, err := s.read(ctx, at)
	if err != nil {
		s.stale.CompareAndSwap(false, stale)
		return err
	}
	s.at, s.left, s.peak = at, held, max(s.peak, units(&held))
	s.lastBalance.Store(&held)
	s.metrics.sponsorBalance.Set(held.Float64())
	if s.needs != nil && !held.Lt(s.needs) {
		s.needs = nil
	}
	if s.needs != nil || held.Lt(PaymentCost(s.cfg.Rules, s.cfg.Rules.CommitteeAt(at.Time))) {
		s.metrics.sponsorDry.Set(1)
	} else {
		s.metrics.sponsorDry.Set(0)
	}
	return nil
}

// ReadBalance reads the sponsor's balance for the first vote, which may come before [Settler.Run] has read it.
func (s *Settler) ReadBalance(ctx context.Context, at fastpay.Block) error {
	held, err := s.sponsor.read(ctx, at)
	if err == nil {
		s.sponsor.lastBalance.CompareAndSwap(nil, &held)
	}
	return err
}

func (s *sponsor) read(ctx context.Context, at fastpay.Block) (uint256.Int, error) {
	held, err := s.cfg.Chain.BalanceAt(ctx, at.Number, at.Hash, s.cfg.FeeToken, s.address)
	s.cfg.CountRead("sponsor", err)
	if err == nil {
		s.tokenMissing.Store(false)
	} else if s.cfg.Tokens != nil && !errors.Is(err, tempo.ErrUnreachable) {
		if has, unknown := s.cfg.Tokens.HasToken(ctx, s.cfg.FeeToken); unknown == nil {
			s.tokenMissing.Store(!has)
		}
	}
	return held, err
}
