package testnet

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"strings"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/holiman/uint256"
)

// ErrPlaying means that a scene is already running.
var ErrPlaying = errors.New("the scene is already running: wait until it ends")

// ErrMoneyShort means that the clients together no longer have enough money for the scene.
var ErrMoneyShort = errors.New("not enough money for the scene")

// refillBlocks is the number of block times, plus [inclusionGrace], within which repayments must certify.
const refillBlocks = 8

// rewindNote is the note of the repayments. The page recognizes them by it and omits them from its diagram.
const rewindNote = "allegro demo: money back"

// Replay runs the scene of [Network.Play] again with the clients' current balances. If the first client lacks the
// money, the others repay it first. Balances are not checked, because other payments may happen concurrently. Only one
// scene runs at a time.
//
// An error means that the scene could not be run. A failed payment is reported in the Result.
func (n *Network) Replay(ctx context.Context, report func(Event)) (*Result, error) {
	select {
	case n.playing <- struct{}{}:
	default:
		return nil, ErrPlaying
	}
	defer func() { <-n.playing }()
	if err := n.Rewind(ctx); err != nil {
		return nil, err
	}
	return n.play(ctx, nil, report)
}

// Rewind prepares the first client for another scene: it gets an account that can pay (see [Network.RenewPayer]) and
// its money back. Call it after a scene, so that the next one only has to wait for a block.
func (n *Network) Rewind(ctx context.Context) error {
	select {
	case n.rewinding <- struct{}{}:
		defer func() { <-n.rewinding }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := n.RenewPayer(ctx); err != nil {
		return err
	}
	for _, p := range n.Clients() { // a wallet pauses when another program, such as the demo's page, pays from its account
		if err := p.Client.Resume(n.sceneAccount(p)); err != nil {
			return fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	return n.refill(ctx)
}

// refill restores the first client's initial balance if it cannot afford the scene. The richest client pays first.
func (n *Network) refill(ctx context.Context) error {
	clients := n.Clients()
	first, needs := clients[0], uint256.NewInt(HopAmount)
	have, err := n.spendable(ctx, first)
	if err != nil || !have.Lt(needs) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, refillBlocks*n.cfg.BlockTime+inclusionGrace)
	defer cancel()
	want := uint256.NewInt(max(n.cfg.Clients[0].Balance, HopAmount))
	paid := make(map[*Peer]bool)
	for have.Lt(want) {
		var richest *Peer
		most := new(uint256.Int)
		var holdings []string
		for _, p := range clients[1:] {
			funds, err := n.spendable(ctx, p)
			if err != nil {
				return err
			}
			holdings = append(holdings, fmt.Sprintf("%s %s", p.Name, netfile.FormatAmount(funds, 6)))
			if !paid[p] && funds.Gt(most) {
				richest, most = p, &funds
			}
		}
		if richest == nil {
			if !have.Lt(needs) {
				return nil // enough for the scene
			}
			return fmt.Errorf("%w: %s can spend %s but must pay %s, and the others can spend %s",
				ErrMoneyShort, first.Name, netfile.FormatAmount(have, 6), netfile.FormatAmount(*needs, 6), strings.Join(holdings, ", "))
		}
		paid[richest] = true
		if lacks := new(uint256.Int).Sub(want, &have); most.Gt(lacks) {
			most = lacks
		}
		if err := n.payBack(ctx, richest, first, *most); err != nil {
			return err
		}
		have.Add(&have, most)
	}
	return nil
}

// payBack pays the first client, and waits until that client can spend the money.
func (n *Network) payBack(ctx context.Context, from, to *Peer, amount uint256.Int) error {
	id, err := from.Client.Pay(ctx, client.Order{
		To: n.sceneAccount(to), Asset: Asset, Amount: amount, Parents: client.Parents{Auto: true}, Note: rewindNote,
	})
	if err != nil {
		return fmt.Errorf("%s cannot pay %s back: %w", from.Name, to.Name, err)
	}
	for _, p := range []*Peer{from, to} {
		stage, err := p.Client.Wait(ctx, id, fastpay.StageCertified)
		if err != nil {
			return fmt.Errorf("the repayment from %s to %s is %s: %w", from.Name, to.Name, stage, err)
		}
		if stage.Rank() < fastpay.StageCertified.Rank() {
			return fmt.Errorf("the repayment from %s to %s ended as %s", from.Name, to.Name, stage)
		}
	}
	return nil
}

// spendable returns the largest amount that a client can pay now, after the highest fee.
func (n *Network) spendable(ctx context.Context, p *Peer) (uint256.Int, error) {
	funds, _, err := p.Client.Funds(ctx, n.sceneAccount(p), Asset)
	if err != nil {
		return uint256.Int{}, fmt.Errorf("funds of %s: %w", p.Name, err)
	}
	fee := n.committee.Fees().Max()
	rest := new(big.Int).Sub(funds.Spendable, fee.ToBig())
	if rest.Sign() < 0 {
		return uint256.Int{}, nil
	}
	spendable, _ := uint256.FromBig(rest) // below the token's supply, so it cannot overflow
	return *spendable, nil
}
