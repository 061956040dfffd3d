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
	adding sync.Mutex // held while some are added

	mu      sync.RWMutex // guards what follows
	list    []common.Address
	writers map[common.Address]*writer
}

// further returns the writers of those keys that are not the wallet's yet, and their addresses in order.
func (a *accounts) further(keys []*ecdsa.PrivateKey) (map[common.Address]*writer, []common.Address, error) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	writers := make(map[common.Address]*writer, len(keys))
	var list []common.Address
	for _, key := range keys {
		address := crypto.PubkeyToAddress(key.PublicKey)
		if a.writers[address] == nil && writers[address] == nil {
			writers[address] = &writer{key, make(chan struct{}, 1)}
			list = append(list, address)
		}
	}
	if len(a.list)+len(list) > MaxAccounts {
		return nil, nil, ErrTooManyAccounts
	}
	return writers, list, nil
}

// add lets accounts pay.
func (a *accounts) add(writers map[common.Address]*writer, list []common.Address) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.writers == nil {
		a.writers = make(map[common.Address]*writer, len(writers))
	}
	maps.Copy(a.writers, writers)
	a.list = append(a.list, list...)
}

// writer returns who signs for an account, nil if it is not the wallet's.
func (a *accounts) writer(address common.Address) *writer {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.writers[address]
}

// has reports whether a payment is from or to one of the accounts.
func (a *accounts) has(tx *fastpay.Tx) bool {
	return a.writer(tx.Sender()) != nil || a.writer(tx.Recipient()) != nil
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
	c.accounts.adding.Lock()
	defer c.accounts.adding.Unlock()
	writers, added, err := c.accounts.further(keys)
	if err != nil || len(added) == 0 {
		return err
	}
	c.rivals.await(added)
	c.replica.Watch(added...)
	c.orders.Watch(added...)
	c.accounts.add(writers, added) // none pays before it is known that its past is not
	c.node.Follow(added...)
	c.notes.Offer(added...)
	return nil
}

// own returns an error if an account is not the client's.
func (c *Client) own(account common.Address) error {
	if c.accounts.writer(account) == nil {
		return fmt.Errorf("%w: %s", ErrUnknownAccount, account)
	}
	return nil
}
