package validator

import (
	"context"
	"crypto/ecdsa"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/validator/internal/settle"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Settlement configures how certified payments reach the chain (section 4.7).
type Settlement struct {
	Sponsor  *ecdsa.PrivateKey // account that pays for gas
	FeeToken common.Address    // token in which it pays
	// InOrder means that the chain executes transactions in the order of submission, so a payment and its parents are
	// sent together. Otherwise a payment waits for the receipts of its parents in other lanes.
	InOrder   bool
	BlockTime time.Duration
	// PerPayer is how many payments of one payer the validator votes for within an hour.
	PerPayer int
	// Budget is how much the sponsor may spend on gas within an hour, net of the fees that it earns, in units of the fee
	// token. 0 means no limit. The budget limits votes: a certified payment is always sponsored.
	Budget uint64
}

// DefaultBudget returns the default of [Settlement.Budget]: 20 dollars on Tempo's public chains, and no limit on others.
func DefaultBudget(chain netfile.Chain) uint64 {
	if chain.Public() {
		return 20_000_000
	}
	return 0
}

// PaymentCost returns the balance that a sponsor needs before its validator votes for a typical payment of a committee,
// in units of the fee token.
func PaymentCost(rules *fastpay.Rules, c *fastpay.Committee) *uint256.Int {
	return settle.PaymentCost(rules, c)
}

// Submission describes this validator's attempts to put a payment on the chain.
type Submission struct {
	Attempts uint64
	Last     time.Time // time of the last attempt
	Result   string    // result of the last attempt, as in the metric allegro_settle_submissions_total
	Err      error     // why the last attempt failed; nil if the node has the payment
}

// Submission returns this validator's attempts to put a payment on the chain. It returns false if there was none since
// the start, if the payment was executed, or if more than 1,024 payments have expired or conflicted since this one did.
func (v *Validator) Submission(id fastpay.ID) (Submission, bool) {
	s, ok := v.settler.Submission(id)
	return Submission(s), ok
}

func newSettler(v *Validator) (*settle.Settler, error) {
	cfg, s := &v.cfg, &v.cfg.Settlement
	return settle.New(settle.Config{
		Rules: cfg.Rules, Replica: v.replica, Now: cfg.Now,
		Sponsor: s.Sponsor, FeeToken: s.FeeToken, InOrder: s.InOrder, BlockTime: s.BlockTime, PerPayer: s.PerPayer, Budget: s.Budget,
		Chain: cfg.Chain, Vault: v.caps.vault, Balances: v.caps.balances, Sender: v.caps.sender,
		Tokens: v.caps.tokens, Transfers: v.caps.transfers, Blocks: v.caps.blocks,
		Seat: func(committee common.Hash) (settle.Seat, bool) {
			if own := v.engine.seats.of(committee); own != nil {
				return settle.Seat{Committee: own.committee, Index: own.index}, true
			}
			return settle.Seat{}, false
		},
		Members:   func(committee common.Hash) []p2p.MemberInfo { return v.node.Members(committee) },
		Cosign:    cosigner{v}.collect,
		GetRecord: v.journal.getRecord, SetRecord: v.journal.setRecord,
		CountRead: v.metrics.countRead, Registerer: cfg.Registerer, Tracer: cfg.Tracer,
	})
}

// runSettler settles payments once the node's chain is known to be the right one.
func (v *Validator) runSettler(ctx context.Context) error {
	select {
	case <-v.chainKnown:
		return v.settler.Run(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}
