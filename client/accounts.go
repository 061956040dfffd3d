package client

import (
	"crypto/ecdsa"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// MaxAccounts limits the accounts of a client. Peers send updates for at most this many.
const MaxAccounts = walletapi.MaxAccounts

// ErrTooManyAccounts means that a client would have more than [MaxAccounts] accounts.
var ErrTooManyAccounts = walletapi.ErrTooManyAccounts

// accounts is the set of the client's accounts. It is safe for concurrent use.
type accounts struct {
	addMutex    sync.Mutex // held for the duration of AddAccounts
	createMutex sync.Mutex // held for the duration of NewAccount

	mu      sync.RWMutex // guards the fields below
	list    []common.Address
	signers map[common.Address]*accountSigner
}

// unknown returns signers for the keys that are not in the set yet, and their addresses in order.
func (a *accounts) unknown(keys []*ecdsa.PrivateKey) (map[common.Address]*accountSigner, []common.Address, error) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	signers := make(map[common.Address]*accountSigner, len(keys))
	var list []common.Address
	for _, key := range keys {
		address := crypto.PubkeyToAddress(key.PublicKey)
		if a.signers[address] == nil && signers[address] == nil {
			signers[address] = &accountSigner{key: key, lock: make(chan struct{}, 1)}
			list = append(list, address)
		}
	}
	if len(a.list)+len(list) > MaxAccounts {
		return nil, nil, ErrTooManyAccounts
	}
	return signers, list, nil
}

func (a *accounts) add(signers map[common.Address]*accountSigner, list []common.Address) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.signers == nil {
		a.signers = make(map[common.Address]*accountSigner, len(signers))
	}
	maps.Copy(a.signers, signers)
	a.list = append(a.list, list...)
}

// signer returns the signer of an account, or nil if the account is not the client's.
func (a *accounts) signer(address common.Address) *accountSigner {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.signers[address]
}

// involves reports whether one of the accounts is the payer or the payee of tx.
func (a *accounts) involves(tx *fastpay.Tx) bool {
	return a.signer(tx.Sender()) != nil || a.signer(tx.Recipient()) != nil
}

// Accounts returns the client's accounts, starting with that of [Config.Key].
func (c *Client) Accounts() []common.Address { return slices.Clone(c.accounts.all()) }

// all returns the accounts. The list only grows, and the caller must not modify it.
func (a *accounts) all() []common.Address {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.list
}

// AddAccounts adds accounts to a running client, as [Config.Accounts] does at the start. Accounts that it already has
// are skipped. The client fetches their earlier payments, and incoming ones become orders. It does not store the keys:
// pass them again at the next start. If the error is [ErrTooManyAccounts], no account was added.
//
// AddAccounts does not wait for the network, so a new address can be shown at once. The first payment from an added
// account waits for a check of its history; see [Client.Pay].
func (c *Client) AddAccounts(keys ...*ecdsa.PrivateKey) error {
	if err := c.checkOpen(); err != nil {
		return err
	}
	c.accounts.addMutex.Lock()
	defer c.accounts.addMutex.Unlock()
	signers, added, err := c.accounts.unknown(keys)
	if err != nil || len(added) == 0 {
		return err
	}
	c.guard.markAdded(added)
	c.replica.Watch(added...)
	c.orders.Watch(added...)
	c.accounts.add(signers, added) // only now, so that it cannot pay before its history is marked as unchecked
	c.node.Follow(added...)
	c.notes.Offer(added...)
	return nil
}

// checkAccount returns an error if an account is not the client's.
func (c *Client) checkAccount(account common.Address) error {
	if c.accounts.signer(account) == nil {
		return fmt.Errorf("%w: %s", ErrUnknownAccount, account)
	}
	return nil
}
