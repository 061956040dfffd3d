package settle

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// maxPayees bounds the number of remembered payees.
const maxPayees = 65_536

// payees determines which payees have an account in the vault, because paying a new account takes ten times the gas.
// The settler's goroutine owns it.
type payees struct {
	chain vaultChain
	// existing holds accounts that were seen. The contract never frees their storage.
	existing *simplelru.LRU[fastpay.Lane, struct{}]
}

func newPayees(chain vaultChain) (*payees, error) {
	lasting, err := simplelru.NewLRU[fastpay.Lane, struct{}](maxPayees, nil)
	if err != nil {
		return nil, fmt.Errorf("payees: %w", err)
	}
	return &payees{chain, lasting}, nil
}

func payeeOf(tx *fastpay.Tx) fastpay.Lane {
	lane := tx.Lane()
	lane.Sender = tx.Recipient()
	return lane
}

// known reports whether a payment's payee is known to have an account.
func (p *payees) known(tx *fastpay.Tx) bool { return p.existing.Contains(payeeOf(tx)) }

// read looks up the payees of a group. A payee counts as new if the lookup fails.
func (p *payees) read(ctx context.Context, group []*attempt, at fastpay.Block) (isNew func(*fastpay.Tx) bool) {
	fresh := make(map[fastpay.Lane]bool)
	unknown := make(map[common.Address][]fastpay.Lane) // by token
	for _, h := range group {
		payee := payeeOf(h.payment.tx)
		if _, known := p.existing.Get(payee); !known && !fresh[payee] {
			fresh[payee] = true
			unknown[payee.Asset] = append(unknown[payee.Asset], payee)
		}
	}
	for token, some := range unknown {
		lanes := make([]tx76.Lane, len(some))
		for i, payee := range some {
			lanes[i] = tx76.Lane{Owner: payee.Sender, NonceKey: tempo.VaultKey(token)}
		}
		accounts, errs := p.chain.Accounts(ctx, tempo.Header(at), token, lanes)
		for i, a := range accounts {
			if errs[i] == nil && (a.Nonce > 0 || !a.Balance.IsZero()) {
				delete(fresh, some[i])
				p.existing.Add(some[i], struct{}{})
			}
		}
	}
	return func(tx *fastpay.Tx) bool { return fresh[payeeOf(tx)] }
}
