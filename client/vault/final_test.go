package vault

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestCallsReturnWhenTheirBlockIsFinal(t *testing.T) {
	onChain(t, func(cfg *devchain.Config) { cfg.FinalityLag = 2 }, func(t *testing.T, chain *devchain.Chain) {
		l := newLab(t, contract.V2, chain.Dial)
		l.open()
		ctx, owner := t.Context(), l.cfg.Account
		final := func() Account {
			head, err := l.cfg.Chain.Header(ctx, tempo.Finalized)
			require.NoError(t, err)
			account, err := l.accountAt(ctx, head, tempo.PathUSD, owner)
			require.NoError(t, err)
			return account
		}
		_, err := l.Deposit(ctx, asset, uint256.NewInt(500))
		require.NoError(t, err)
		require.Equal(t, *uint256.NewInt(1_500), final().Balance)
		_, err = l.Settle(ctx, []*fastpay.QC{l.pay(0, richKey, common.Address{1}, 1)}, nil)
		require.NoError(t, err)
		require.EqualValues(t, 1, final().Next)
		e, err := l.RequestExit(ctx, asset, owner)
		require.NoError(t, err)
		require.Equal(t, e.ExitTime, final().ExitTime)
	})
}

func TestRecordedDeposit(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		ctx, crash := l.t.Context(), errors.New("crash")
		var sent tempo.Pending
		l.cfg.RecordDeposit = func(_ Deposit, p tempo.Pending) error { sent = p; return crash }
		_, err := l.Deposit(ctx, asset, uint256.NewInt(1))
		require.ErrorIs(l.t, err, crash)
		require.ErrorIs(l.t, l.Await(ctx, sent), tempo.ErrNotIncluded)

		// The call is canceled while the user enters the password.
		l.cfg.RecordDeposit = func(_ Deposit, p tempo.Pending) error { sent = p; return nil }
		canceled, cancel := context.WithCancel(ctx)
		slow := l.client(l.cfg, richKey)
		slow.cfg.Key = func() (*ecdsa.PrivateKey, error) { cancel(); return richKey, nil }
		_, err = slow.Deposit(canceled, asset, uint256.NewInt(10))
		require.ErrorIs(l.t, err, context.Canceled)

		d, err := l.Deposit(ctx, asset, uint256.NewInt(100))
		require.NoError(l.t, err)
		require.Equal(l.t, d.TxHash, sent.Hash)
		require.NoError(l.t, l.Await(ctx, sent))
		account, err := l.Account(ctx, tempo.PathUSD, l.cfg.Account)
		require.NoError(l.t, err)
		require.EqualValues(l.t, 1_100, account.Balance.Uint64())
	})
}
