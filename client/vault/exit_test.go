package vault

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/stretchr/testify/require"
)

// exitWith requests an exit for an account that has some units outside, and returns the error of its completion.
func (l *lab) exitWith(units uint64, pass func(time.Duration)) error {
	ctx, c := l.t.Context(), l.newcomer(units)
	l.send(l.pay(1, richKey, c.cfg.Account, 100))
	_, err := c.Exit(ctx, asset, c.cfg.Account)
	require.NoError(l.t, err)
	pass(11 * time.Minute)
	e, err := c.Exit(ctx, asset, c.cfg.Account)
	if err == nil {
		require.EqualValues(l.t, 100, e.Amount.Uint64())
	}
	return err
}

// depositAll deposits all of a new account's dollar. It returns the balance that stays outside and the announced reserve.
func (l *lab) depositAll() (stays, reserve uint64) {
	c := l.newcomer(dollar)
	d, err := c.Deposit(l.t.Context(), asset, nil)
	require.NoError(l.t, err)
	return l.outside(c), d.Reserve.Uint64()
}

// The embedded chain starts at the highest base fee, which then falls.
func TestVaultCentPaysForAnExit(t *testing.T) {
	inBothLabs(t, func(l *lab) {
		time.Sleep(devchain.DefaultConfig().BlockTime)
		stays, reserve := l.depositAll()
		require.EqualValues(l.t, MinExitReserve, reserve)
		require.GreaterOrEqual(l.t, stays, reserve)
		require.NoError(l.t, l.exitWith(MinExitReserve, time.Sleep))
	})
}

// Completions overlap, as those of a retried script do, at every point of a version 1 completion window.
func TestVaultRepeatedCompletionStartsNoExit(t *testing.T) {
	inBothLabs(t, func(l *lab) {
		ctx, owner := l.t.Context(), l.cfg.Account
		for offset := 0; offset < completionWindow; offset += 10 {
			_, err := l.CompleteExit(ctx, asset, owner)
			require.ErrorIs(l.t, err, ErrNoExit)
			requested, err := l.RequestExit(ctx, asset, owner)
			require.NoError(l.t, err)
			again, err := l.RequestExit(ctx, asset, owner)
			require.NoError(l.t, err)
			require.Equal(l.t, requested.ExitTime, again.ExitTime)
			_, err = l.CompleteExit(ctx, asset, owner)
			require.ErrorAs(l.t, err, new(*TooEarlyError))

			due := time.Unix(int64(requested.ExitTime-requested.ExitTime%completionWindow+completionWindow), 0)
			time.Sleep(time.Until(due) + time.Duration(offset)*time.Second)
			errs := make(chan error)
			const calls = 4
			for i := range calls {
				go func() {
					time.Sleep(time.Duration(i) * 2 * time.Second)
					_, err := l.CompleteExit(ctx, asset, owner)
					errs <- err
				}()
			}
			completed := 0
			for range calls {
				if err := <-errs; err == nil {
					completed++
				} else {
					require.ErrorIs(l.t, err, ErrNoExit)
				}
			}
			require.NotZero(l.t, completed)
			if l.version == contract.V2 {
				require.Equal(l.t, 1, completed)
			}
			account, err := l.Account(ctx, tempo.PathUSD, owner)
			require.NoError(l.t, err)
			require.Equal(l.t, Account{}, account, "the money has left, and no exit is pending")
			_, err = l.Deposit(ctx, asset, new(l.deposit().Amount))
			require.NoError(l.t, err)
		}
	})
}
