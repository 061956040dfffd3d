package vault

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// Two calls can see the same block and deposit the same amount.
func TestVaultEqualDepositsAreTwo(t *testing.T) {
	inBothLabs(t, func(l *lab) {
		l.cfg.Notify = func(message string) { l.t.Errorf("a deposit into a verified vault warns: %s", message) }
		var both errgroup.Group
		for range 2 {
			both.Go(func() error {
				_, err := l.Deposit(l.t.Context(), asset, uint256.NewInt(1_000))
				return err
			})
		}
		require.NoError(l.t, both.Wait())
		account, err := l.Account(l.t.Context(), tempo.PathUSD, l.cfg.Account)
		require.NoError(l.t, err)
		require.EqualValues(l.t, 3_000, account.Balance.Uint64())
	})
}

func TestVaultSignsForNoOtherChain(t *testing.T) {
	inLab(t, contract.V2, func(l *lab) {
		cfg := devchain.DefaultConfig()
		cfg.ChainID++
		other, err := devchain.New(cfg)
		require.NoError(l.t, err)
		defer other.Close()
		l.cfg.Chain = other.Dial(tempo.Options{})
		defer l.cfg.Chain.Close()
		_, err = l.Deploy(l.t.Context())
		require.ErrorAs(l.t, err, new(*WrongChainError))
	})
}

// The vault has the right runtime code, but other code created it.
func TestVaultDepositRefusesAForeignCreation(t *testing.T) {
	onChain(t, nil, func(t *testing.T, chain *devchain.Chain) {
		l := newLab(t, contract.V1, chain.Dial)
		_, input, gas := vaultlist.Creation(l.cfg.Rules.Committees()[0], l.cfg.Rules.MaxLife())
		_, err := l.transact(t.Context(), l.payer(), gas, tx76.Call{Input: append(input, 0)})
		require.NoError(t, err)
		_, err = l.Deposit(t.Context(), asset, uint256.NewInt(1))
		require.ErrorIs(t, err, ErrWouldFail)
		require.ErrorIs(t, err, peer.ErrWrongVault)
	})
}

func TestVaultDepositWarnsOfAnUnverifiedCreation(t *testing.T) {
	onChain(t, func(cfg *devchain.Config) { cfg.KeepReceipts = 16 }, func(t *testing.T, chain *devchain.Chain) {
		l := newLab(t, contract.V1, chain.Dial)
		l.open()
		time.Sleep(10 * time.Minute)
		var warnings []string
		l.cfg.Notify = func(message string) { warnings = append(warnings, message) }
		_, err := l.Deposit(t.Context(), asset, uint256.NewInt(1))
		require.NoError(t, err)
		require.Len(t, warnings, 1)
		require.Contains(t, warnings[0], peer.ErrVaultUnverified.Error())
	})
}
