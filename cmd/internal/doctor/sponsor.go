package doctor

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// SponsorState is the balance of the account that pays a validator's gas.
type SponsorState struct {
	Account, Token common.Address
	Held           uint256.Int
	Fee            *uint256.Int // balance needed to settle one payment
	Err            error        // error from reading the balance
	Tokenless      bool         // the token does not exist on the chain
}

// measureSponsor reads the sponsor's balance. It returns nil for other roles, and if the account or the chain has a
// problem that another check reports.
func (e *examination) measureSponsor(file *netfile.File, rules *fastpay.Rules, chain *ChainState) *SponsorState {
	cfg, cost := e.home.Config(), validator.PaymentCost(rules, rules.CommitteeAt(e.unixNow()))
	s := &SponsorState{Account: common.Address(cfg.Validator.Sponsor), Token: common.Address(file.Fees.FeeToken), Fee: cost}
	if cfg.Node.Role != p2p.RoleValidator || s.Account == (common.Address{}) || chain.Err != nil || chain.ID != chain.WantID {
		return nil
	}
	s.Held, s.Tokenless, s.Err = e.readBalance(s.Token, s.Account)
	return s
}

// readBalance returns an account's balance in the latest block. If that fails, noToken reports whether the reason is
// that the token does not exist.
func (e *examination) readBalance(token, account common.Address) (balance uint256.Int, noToken bool, err error) {
	cfg := e.home.Config().Chain
	node, err := tempo.Dial(e.ctx, cfg.RPC, tempo.Options{Backups: cfg.Backups})
	if err != nil {
		return balance, false, err
	}
	defer node.Close()
	head, err := node.Header(e.ctx, tempo.Latest)
	if err != nil {
		return balance, false, err
	}
	if balance, err = node.BalanceAt(e.ctx, head.Number, head.Hash, token, account); err != nil {
		exists, lookupErr := node.HasToken(e.ctx, token)
		noToken = lookupErr == nil && !exists
	}
	return balance, noToken, err
}

// Sponsor evaluates whether a validator can pay for settling a payment. If it cannot, it refuses to vote.
func Sponsor(s *SponsorState) []Finding {
	const check = "sponsor"
	if s == nil {
		return nil
	}
	if s.Tokenless {
		return []Finding{fromHealth(check, health.NoFeeToken(s.Token.Hex()))}
	}
	if s.Err != nil {
		return []Finding{bad(Yellow, check, "check the chain node", "the balance of sponsor %s could not be read: %v", s.Account, s.Err)}
	}
	return []Finding{fromHealth(check, health.Sponsor(s.Account.Hex(), &s.Held, s.Fee, health.OK))}
}
