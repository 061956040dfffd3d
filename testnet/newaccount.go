package testnet

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// An account with a pending exit cannot pay for hours, and an exit cannot be cancelled. After each take-back the first
// payer therefore continues with a new account, and the development account replaces the money that is locked in the
// old one.

// maxFormer is the number of former accounts that are reported to the page, which shows fewer scenes than that.
const maxFormer = 256

// takeBackState holds the latest take-back and the first payer's former accounts.
type takeBackState struct {
	payment   fastpay.ID
	attempts  []Attempt      // their outcomes are empty until the chain has executed them
	exiting   common.Address // the account with the pending exit; zero once the new account is ready
	remainder *uint64        // the amount that the exit pays out; nil until the payer has a new account

	key    *ecdsa.PrivateKey // of the newest account; nil while the payer has its first one
	opened int
	former []common.Address
}

// takeBacks guards that state, which pages read during scenes. Its slices are replaced, never modified.
type takeBacks struct {
	mu    sync.Mutex
	state takeBackState
}

func (t *takeBacks) read() takeBackState {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state
}

func (t *takeBacks) change(edit func(*takeBackState)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	edit(&t.state)
}

// sceneKey returns the account that a client currently uses in scenes.
func (n *Network) sceneKey(name string) *ecdsa.PrivateKey {
	if key := n.takeBacks.read().key; key != nil && name == n.cfg.Clients[0].Name {
		return key
	}
	return n.clientKey(name)
}

// sceneAccount returns the address of that account.
func (n *Network) sceneAccount(p *Peer) common.Address {
	if key := n.takeBacks.read().key; key != nil && p.Name == n.cfg.Clients[0].Name {
		return addressOf(key)
	}
	return p.Client.Address()
}

// RenewPayer gives the first payer a new account if a scene made it request an exit (see [Config.TakeBack]). It returns
// once the new account can spend the amount that remained in the old one. Call it between scenes; [Network.Replay]
// calls it first. After an error, the next call resumes the work.
func (n *Network) RenewPayer(ctx context.Context) error {
	select {
	case n.renewing <- struct{}{}:
		defer func() { <-n.renewing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if n.takeBacks.read().exiting == (common.Address{}) {
		return nil
	}
	payer := n.Clients()[0]
	if err := n.openAccount(ctx, payer); err != nil {
		return fmt.Errorf("opening a new account for %s: %w", payer.Name, err)
	}
	if err := n.fillAccount(ctx, payer); err != nil {
		return fmt.Errorf("funding the new account of %s: %w", payer.Name, err)
	}
	n.takeBacks.change(func(s *takeBackState) { s.exiting = common.Address{} })
	return nil
}

// openAccount replaces the account that has a pending exit, unless that was already done.
func (n *Network) openAccount(ctx context.Context, payer *Peer) error {
	state := n.takeBacks.read()
	if state.remainder != nil {
		return nil
	}
	// An aborted scene has not waited for the block, and until then the balance is too high.
	if _, err := payer.Client.Wait(ctx, state.payment, fastpay.StageIncluded); err != nil {
		return err
	}
	rest, _, err := payer.Balance(ctx, state.exiting)
	if err != nil {
		return err
	}
	key := n.cfg.accountKey("account", fmt.Sprintf("%s, after exit %d", payer.Name, state.opened+1))
	if err := payer.Client.AddAccounts(key); err != nil {
		return err
	}
	n.takeBacks.change(func(s *takeBackState) {
		s.key, s.opened, s.remainder = key, s.opened+1, new(rest.Uint64())
		s.former = append(slices.Clone(s.former[max(0, len(s.former)+1-maxFormer):]), s.exiting)
	})
	return nil
}

// fillAccount deposits the new account's money into the vault, once, and waits until its client sees the deposit.
func (n *Network) fillAccount(ctx context.Context, payer *Peer) error {
	state := n.takeBacks.read()
	if *state.remainder == 0 {
		return nil // the vault rejects an empty deposit
	}
	account := addressOf(state.key)
	grant, err := newFundings(n.file, []Grant{{Token: Asset, To: account, Units: *state.remainder}}, "")
	if err != nil {
		return err
	}
	deposit, err := depositOf(n.file, Holder{state.key, *state.remainder})
	if err != nil {
		return err
	}
	node, err := n.dialChain(ctx, payer.Name, tempo.Options{Now: n.cfg.Now})
	if err != nil {
		return err
	}
	defer node.Close()
	nodes := &Nodes{ChainID: n.file.Chain.ID, nodes: []*tempo.Chain{node}, hosts: []string{"of " + payer.Name}}
	if err := nodes.execute(ctx, n.file, [][]funding{grant, {deposit}}); err != nil {
		return err
	}
	final, err := node.Header(ctx, tempo.Tag(n.file.Chain.Finality))
	if err != nil {
		return err
	}
	for {
		changed := payer.Replica.Changed()
		if _, at, err := payer.Client.Funds(ctx, account, Asset); err != nil || at.Number >= final.Number {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
