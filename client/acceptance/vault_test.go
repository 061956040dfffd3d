package acceptance_test

import (
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestDecideInAVault(t *testing.T) {
	type facts struct {
		acceptance.Payment
		acceptance.Outstanding
		acceptance.Policy
	}
	for name, c := range map[string]struct {
		change   func(*facts)
		accepted bool
		says     string
	}{
		"just time enough":       {func(*facts) {}, true, "the payer cannot take it back"},
		"a payout":               {func(f *facts) { f.Payout = true }, true, "it is a payout"},
		"ordinary accounts":      {func(f *facts) { f.InVault = false }, false, "no rule matches"},
		"no quorum yet":          {func(f *facts) { f.Stage = fastpay.StageAccepted }, false, "in a vault"},
		"expired":                {func(f *facts) { f.Stage = fastpay.StageExpired }, false, "in a vault"},
		"a second less":          {func(f *facts) { f.Margin -= time.Second }, false, "expire in 10m59s, and with 6000000 units at stake the payee requires 11m0s"},
		"more outstanding":       {func(f *facts) { f.Total = f.Amount }, false, "requires 12m0s"},
		"a short min_settle":     {func(f *facts) { f.MinSettle, f.Margin = time.Second, 119*time.Second }, false, "requires 2m0s"},
		"a huge amount":          {func(f *facts) { f.Amount.SetUint64(1 << 63) }, false, "at stake is too large"},
		"a sum that overflows":   {func(f *facts) { f.Total.SetAllOne() }, false, "at stake is too large"},
		"an ancestor lacks a QC": {func(f *facts) { f.Complete = false }, false, "unknown or not certified"},
		"its QC is lacking":      {func(f *facts) { f.Proved = false }, false, "no QC"},
		"unfunded":               {func(f *facts) { f.Unfunded = true }, false, "failed or expired"},
		"a payer may have left":  {func(f *facts) { f.MayExit = true }, false, "may have left the vault"},
		"nobody can pay":         {func(f *facts) { f.Unsettleable = true }, false, "no validator can pay the chain's fees"},
		"unread":                 {func(f *facts) { f.Unread = true }, false, "has not yet confirmed"},
		"in a block":             {func(f *facts) { f.Stage, f.Margin = fastpay.StageIncluded, 0 }, true, "no rule matches"},
		"a rule that waits":      {func(f *facts) { f.Policy = acceptance.Policy{{At: fastpay.StageIncluded}} }, false, "rule 1"},
		"a rule for CERTIFIED": {func(f *facts) {
			f.Policy, f.Margin = acceptance.Policy{{At: fastpay.StageCertified}}, acceptance.LeastMargin
		}, true, "rule 1"},
		"a rule for others": {func(f *facts) { f.Policy = acceptance.Policy{{UpTo: uint256.NewInt(1), At: fastpay.StageIncluded}} }, true, "in a vault"},
	} {
		f := facts{Payment: acceptance.Payment{
			Amount: *uint256.NewInt(6_000_000), Stage: fastpay.StageCertified, Proved: true, Complete: true,
			Margin: 11 * time.Minute, InVault: true, MinSettle: 10 * time.Minute,
		}}
		c.change(&f)
		d := f.Decide(f.Payment, f.Outstanding)
		require.Equal(t, c.accepted, d.Accepted, name)
		require.Contains(t, d.Reason, c.says, name)
		require.Equal(t, f.Unread, d.Unread, name)
		require.True(t, !d.Accepted || f.AcceptsCertified(f.InVault), name)
	}
}

// TestVaultMargins checks the vectors that the npm packages share. Times are seconds.
func TestVaultMargins(t *testing.T) {
	data, err := os.ReadFile("testdata/margins.json")
	require.NoError(t, err)
	var vectors []struct {
		Amount, Outstanding uint64
		MinSettle           time.Duration `json:"min_settle"`
		LeastMargin         time.Duration `json:"least_margin"`
	}
	require.NoError(t, json.Unmarshal(data, &vectors))
	require.NotEmpty(t, vectors)
	for _, v := range vectors {
		for margin, accepted := range map[time.Duration]bool{v.LeastMargin: true, v.LeastMargin - 1: false} {
			pay := acceptance.Payment{
				Amount: *uint256.NewInt(v.Amount), Stage: fastpay.StageCertified, Proved: true, Complete: true,
				Margin: margin * time.Second, InVault: true, MinSettle: v.MinSettle * time.Second,
			}
			d := acceptance.Policy{}.Decide(pay, acceptance.Outstanding{Total: *uint256.NewInt(v.Outstanding)})
			require.Equal(t, accepted, d.Accepted, "%+v: %s", v, d.Reason)
		}
	}
}
