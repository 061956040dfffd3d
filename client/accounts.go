package client

import (
	"crypto/ecdsa"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// MaxAccounts bounds the accounts of a client: peers tell it of so many.
const MaxAccounts = 65_536

// ErrTooManyAccounts means that a client has [MaxAccounts].
var ErrTooManyAccounts = fmt.Errorf("a wallet can have at most %d accounts: run another wallet for more", MaxAccounts)

// accounts are those that pay and are paid. Safe for concurrent use.
type accounts struct {
	addMutex sync.Mutex // held while some are added

	mu      sync.RWMutex // guards what follows
	list    []common.Address
	signers map[common.Address]*accountSigner
}

// further returns the writers of those keys that are not the wallet's yet, and their addresses in order.
func (a *accounts) unknown(keys []*ecdsa.PrivateKey) (map[common.Address]*accountSigner, []common.Address, error) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	signers := make(map[common.Address]*accountSigner, len(keys))
	var list []common.Address
	for _, key := range keys {
		address := crypto.PubkeyToAddress(key.PublicKey)
		if a.signers[address] == nil && signers[address] == nil {
			signers[address] = &accountSigner{key, make(chan struct{}, 1)}
			list = append(list, address)
		}
	}
	if len(a.list)+len(list) > MaxAccounts {
		return nil, nil, ErrTooManyAccounts
	}
	return signers, list, nil
}

// add lets accounts pay.
func (a *accounts) add(signers map[common.Address]*accountSigner, list []common.Address) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.signers == nil {
		a.signers = make(map[common.Address]*accountSigner, len(signers))
	}
	maps.Copy(a.signers, signers)
	a.list = append(a.list, list...)
}

// writer returns who signs for an account, nil if it is not the wallet's.
func (a *accounts) signer(address common.Address) *accountSigner {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.signers[address]
}

// has reports whether a payment is from or to one of the accounts.
func (a *accounts) involves(tx *fastpay.Tx) bool {
	return a.signer(tx.Sender()) != nil || a.signer(tx.Recipient()) != nil
}

// Accounts are the accounts that pay and are paid, the first one first.
func (c *Client) Accounts() []common.Address { return slices.Clone(c.accounts.all()) }

// all returns the list, which only grows and which the caller must not change.
func (a *accounts) all() []common.Address {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.list
}

// AddAccounts lets further accounts pay and be paid from now on, as [Config.Accounts] does from the start;
// those that the client has already are passed over. Their payments so far are asked for, and those to them
// are orders too. A client keeps no keys: give them to its next run again. The error is
// [ErrTooManyAccounts], and none was added then.
//
// It asks nobody, so that a new address can be shown at once. The first payment from an added account waits as
// the first one of a run does, see [Client.Pay].
func (c *Client) AddAccounts(keys ...*ecdsa.PrivateKey) error {
	c.accounts.addMutex.Lock()
	defer c.accounts.addMutex.Unlock()
	signers, added, err := c.accounts.unknown(keys)
	if err != nil || len(added) == 0 {
		return err
	}
	c.guard.markAdded(added)
	c.replica.Watch(added...)
	c.orders.Watch(added...)
	c.accounts.add(signers, added) // none pays before it is known that its past is not
	c.node.Follow(added...)
	c.notes.Offer(added...)
	return nil
}

// own returns an error if an account is not the client's.
func (c *Client) checkAccount(account common.Address) error {
	if c.accounts.signer(account) == nil {
		return fmt.Errorf("%w: %s", ErrUnknownAccount, account)
	}
	return nil
}
