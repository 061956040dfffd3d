package peer

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"golang.org/x/sync/errgroup"
)

// StateReader returns a value for [planner.Config.State] that reads many lanes and policies in one round trip. It returns nil
// unless chain is a [*tempo.Chain], because the methods of a wrapper must not be bypassed.
func StateReader(chain planner.Chain) planner.StateReader {
	if c, ok := chain.(*tempo.Chain); ok {
		return batchedState{c}
	}
	return nil
}

type batchedState struct{ chain *tempo.Chain }

var _ planner.TipSearcher = batchedState{}

// Read implements [planner.StateReader].
func (s batchedState) Read(ctx context.Context, at fastpay.Block, c *fastpay.Committee, lanes []fastpay.Lane, transfers []fastpay.Transfer) (accounts []fastpay.Account, refusals []error, err error) {
	var requests errgroup.Group
	requests.Go(func() (err error) {
		accounts, err = s.accounts(ctx, at, c, lanes)
		return err
	})
	requests.Go(func() (err error) {
		refusals, err = s.refusals(ctx, at, transfers)
		return err
	})
	err = requests.Wait()
	return accounts, refusals, err
}

func (s batchedState) accounts(ctx context.Context, at fastpay.Block, c *fastpay.Committee, lanes []fastpay.Lane) ([]fastpay.Account, error) {
	byToken := make(map[common.Address][]int)
	for i, lane := range lanes {
		byToken[lane.Asset] = append(byToken[lane.Asset], i)
	}
	accounts := make([]fastpay.Account, len(lanes))
	for token, indexes := range byToken {
		keys := make([]tx76.Lane, len(indexes))
		for j, i := range indexes {
			keys[j] = tx76.Lane{Owner: lanes[i].Sender, NonceKey: lanes[i].NonceKey(c)}
		}
		read, errs := s.chain.AccountsWithoutSearch(ctx, tempo.Header(at), token, keys)
		for j, i := range indexes {
			err := errs[j]
			if err == nil {
				accounts[i], err = fastpay.NewAccount(lanes[i], read[j].Balance, read[j].Nonce, read[j].Last)
			} else if errors.Is(err, tempo.ErrSearchRequired) {
				accounts[i], err = fastpay.Account{Balance: read[j].Balance, Nonce: read[j].Nonce}, nil
			}
			if err != nil {
				return nil, err
			}
			accounts[i].Exiting = read[j].Exiting
		}
	}
	return accounts, nil
}

// SearchTips implements [planner.TipSearcher].
func (s batchedState) SearchTips(ctx context.Context, at fastpay.Block, c *fastpay.Committee, tips []planner.Tip) ([]common.Hash, []error) {
	slots := make([]tx76.Slot, len(tips))
	for i, tip := range tips {
		slots[i] = tx76.Slot{Lane: tx76.Lane{Owner: tip.Lane.Sender, NonceKey: tip.Lane.NonceKey(c)}, Nonce: tip.Nonce - 1}
	}
	outcomes, errs := s.chain.FindOutcomes(ctx, tempo.Header(at), slots)
	values := make([]common.Hash, len(tips))
	for i, tip := range tips {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("searching for the last transaction of account %s: %w", tip.Lane.Sender, errs[i])
			continue
		}
		account, err := fastpay.NewAccount(tip.Lane, uint256.Int{}, tip.Nonce, outcomes[i])
		values[i], errs[i] = account.Tip, err
	}
	return values, errs
}

func (s batchedState) refusals(ctx context.Context, at fastpay.Block, transfers []fastpay.Transfer) ([]error, error) {
	calls := make([]tempo.TransferCall, len(transfers))
	for i, t := range transfers {
		calls[i] = tempo.TransferCall{Token: t.Asset, From: t.Sender, To: t.Recipient}
	}
	refusals := s.chain.CanTransferEach(ctx, tempo.Header(at), calls)
	for _, err := range refusals {
		if err != nil && !errors.Is(err, tempo.ErrPolicy) {
			return nil, err
		}
	}
	return refusals, nil
}
