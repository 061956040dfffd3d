package client

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// networkKind covers everything in which a client differs between a network of ordinary accounts and one with a vault.
type networkKind interface {
	// tasks returns additional goroutines for the client to run.
	tasks() []func(context.Context) error
	// refundTransfer pays the refund of an ordinary transfer.
	refundTransfer(ctx context.Context, pay payFunc, o Order, key *common.Hash) error
	// markPayees adds to paid the client's accounts that may have received an ordinary transfer in an update.
	markPayees(u *tempo.Update, paid map[common.Address]bool)
	// newFeePayer returns the implementation of self-settlement. If there is none, unavailable gives the reason.
	newFeePayer(fees *feeLedger) (payer feePayer, unavailable, err error)
	// reserved implements [planner.Config.Reserved].
	reserved(owner, asset common.Address) uint256.Int
}

func kindOf(c *Client) networkKind {
	if c.cfg.Rules.LaneKind() == fastpay.VaultLane {
		return vaultNetwork{c}
	}
	return accountNetwork{c}
}

// accountNetwork is a network whose payments are transfers between ordinary accounts.
type accountNetwork struct{ c *Client }

func (accountNetwork) tasks() []func(context.Context) error { return nil }

func (accountNetwork) refundTransfer(ctx context.Context, pay payFunc, o Order, key *common.Hash) error {
	_, err := pay(ctx, o, key)
	return err
}

// markPayees compares each followed account's incoming amount with the payments that the Board holds. For other
// accounts it relies on the blocks' log filters.
func (n accountNetwork) markPayees(u *tempo.Update, paid map[common.Address]bool) {
	for _, account := range n.c.accounts.all() {
		if !u.Followed.Has(account) && u.MayName(account) {
			paid[account] = true
		}
	}
	type holding struct{ account, token common.Address }
	settled := make(map[holding]uint256.Int)
	n.c.replica.Read(func(b *fastpay.Board) {
		for i := range u.FinalOutcomes {
			o := &u.FinalOutcomes[i]
			for _, t := range o.Transfers {
				lane, _ := b.Rules().LaneOf(o.Sender, o.NonceKey)
				if tx, held := b.Tx(t.Memo); held && tx.Lane() == lane && tx.Seq() == o.Nonce && fastpay.Settles(tx, o) {
					sum := settled[holding{t.To, t.Token}]
					settled[holding{t.To, t.Token}] = *sum.Add(&sum, &t.Amount)
				}
			}
		}
	})
	for _, change := range u.Balances {
		if change.In != settled[holding{change.Account, change.Token}] && n.c.accounts.signer(change.Account) != nil {
			paid[change.Account] = true
		}
	}
}

func (n accountNetwork) newFeePayer(fees *feeLedger) (payer feePayer, unavailable, err error) {
	if n.c.cfg.SelfSettlement.Network.Chain.Lane == netfile.SubBlockLane {
		return nil, errors.New("only a validator's node accepts payments of sub-block lanes"), nil
	}
	return &directPayer{c: n.c, fees: fees, sent: make(map[fastpay.ID]uint64)}, nil, nil
}

func (n accountNetwork) reserved(owner, asset common.Address) uint256.Int {
	return n.c.settler.fees.reserved(owner, asset)
}

// vaultNetwork is a network whose money is held by a vault contract.
type vaultNetwork struct{ c *Client }

func (n vaultNetwork) tasks() []func(context.Context) error {
	return []func(context.Context) error{n.c.keepClosures}
}

// refundTransfer makes a payout, because the customer paid from outside the vault.
func (vaultNetwork) refundTransfer(ctx context.Context, pay payFunc, o Order, key *common.Hash) error {
	o.Payout = true
	_, err := pay(ctx, o, key)
	if errors.Is(err, fastpay.InsufficientFunds) {
		return fmt.Errorf("the transfer's money is outside the vault, deposit it first: %w", err)
	}
	return err
}

// markPayees relies on the blocks' log filters alone, because the follower tracks no balances outside the vault.
func (n vaultNetwork) markPayees(u *tempo.Update, paid map[common.Address]bool) {
	for _, account := range n.c.accounts.all() {
		if u.MayName(account) {
			paid[account] = true
		}
	}
}

func (n vaultNetwork) newFeePayer(fees *feeLedger) (payer feePayer, unavailable, err error) {
	cfg := &n.c.cfg
	v, err := vault.New(vault.Config{
		Network: cfg.SelfSettlement.Network, Rules: cfg.Rules, Chain: cfg.SelfSettlement.Chain, Account: n.c.address, Budget: fees,
		Key:    func() (*ecdsa.PrivateKey, error) { return cfg.Key, nil },
		Notify: func(message string) { logger.Infow("self-settlement continues", "detail", message) },
		// The next late payments must not wait for the finality of these.
		AwaitFinal: func(context.Context, uint64) error { return nil },
	})
	return &vaultPayer{c: n.c, vault: v}, nil, err
}

// reserved returns zero, because fees are paid from the balance outside the vault, which no payment can spend.
func (vaultNetwork) reserved(_, _ common.Address) uint256.Int { return uint256.Int{} }
