package netfile

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// useVault turns the sample into a network with a vault of the given version.
func useVault(f *File, version uint64) {
	f.Chain.Lane, f.Chain.Vault, f.Chain.VaultVersion = VaultLane, Address{0xaa}, version
	f.Committees = f.Committees[:1]
	c := &f.Committees[0]
	c.GasLimit, c.TipPerGas = 0, Amount{}
	for i := range c.Members {
		c.Members[i].NodeKey = Key{31: byte(i + 1)}
	}
}

func TestFeesSurviveTheFile(t *testing.T) {
	for _, lane := range []Lane{PaymentLane, VaultLane} {
		f := sample()
		if lane == VaultLane {
			useVault(f, 2)
		}
		free := f.clone(t)
		f.Committees[0].SetFees(lane, DefaultFees(lane))
		rules, err := f.clone(t).Rules()
		require.NoError(t, err)
		c := rules.Committees()[0]
		require.Equal(t, DefaultFees(lane), c.Fees())
		require.Equal(t, "committee/1", changed(free, f), "other committees and parts stay compatible")
		if lane == PaymentLane {
			payer := fastpay.Lane{ChainID: f.Chain.ID, Sender: common.Address{7}}
			require.Equal(t, f.Sponsors(c.ID())[payer.Home(c, 0)], c.FeeRecipient(payer))
		}
	}
}

func TestFileWithoutFeesHasNoNewKeys(t *testing.T) {
	text, err := sample().Encode()
	require.NoError(t, err)
	require.NotRegexp(t, `(?m)^\s*(fee|surcharge|vault_version) =`, string(text), "earlier releases refuse unknown keys")
}

func TestInvalidFeesAreRefused(t *testing.T) {
	for want, change := range map[string]func(*File){
		"gas limit of at least 2000000":       func(f *File) { f.Committees[0].Fee = amount(1) },
		"a payment lane or a version 2 vault": func(f *File) { useVault(f, 0); f.Committees[0].Fee = amount(1) },
		"chain.vault_version is 3":            func(f *File) { useVault(f, 3) },
		"chain.vault_version is 1":            func(f *File) { useVault(f, 1) },
		"chain.vault_version requires lane":   func(f *File) { f.Chain.VaultVersion = 2 },
	} {
		f := sample()
		change(f)
		require.ErrorContains(t, f.Validate(), want)
	}
}

func TestRisks(t *testing.T) {
	keys := func(f *File) (keys []string) {
		for _, risk := range f.Risks() {
			keys = append(keys, risk.Key)
		}
		return keys
	}
	f := sample()
	f.Chain.ID, f.Limits.MinSettleSeconds, f.Assets = 31337, 30, f.Assets[:1]
	f.Assets[0].MinAmount = amount(1)
	require.Empty(t, keys(f), "on a development chain")
	f.Chain.ID = 4217
	require.Equal(t, []string{"limits.min_settle_seconds", "committee.fee", "asset.min_amount"}, keys(f))
	f.SetSafeLimits()
	require.Equal(t, []string{"committee.fee"}, keys(f))
	newest := &f.Committees[len(f.Committees)-1]
	newest.SetFees(PaymentLane, DefaultFees(PaymentLane))
	require.Empty(t, keys(f))
	require.NoError(t, f.Validate())
	newest.Surcharge = Amount{}
	require.Equal(t, []string{"committee.fee"}, keys(f), "new accounts cost more than the base fee")
}
