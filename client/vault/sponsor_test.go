package vault

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestVaultSponsorPaysForNothingElse(t *testing.T) {
	inBothLabs(t, func(l *lab) {
		sponsor, elsewhere := *l.Client, *l.Client
		sponsor.cfg.Account, sponsor.cfg.Budget = common.Address{9}, NewBudget(uint256.Int{}) // a valid request is refused for its fee
		elsewhere.address = common.Address{1}
		const other, form = "neither a deposit nor an exit", "not signed for a sponsor"
		for name, c := range map[string]struct {
			change func(*tempo.Unpaid)
			says   string
		}{
			"as written":     {func(*tempo.Unpaid) {}, "left under the fee cap"},
			"a further call": {func(u *tempo.Unpaid) { u.Calls = append(u.Calls, u.Calls[1]) }, other},
			"another vault":  {func(u *tempo.Unpaid) { u.Calls = elsewhere.depositCalls(l.deposit()) }, other},
			"a creation":     {func(u *tempo.Unpaid) { u.Calls[0].To = nil }, other},
			"more approved":  {func(u *tempo.Unpaid) { u.Calls[0].Input = tempo.EncodeApprove(l.address, uint256.NewInt(1_001)) }, other},
			"another's exit": {func(u *tempo.Unpaid) {
				u.Calls = l.exitCalls(Exit{Owner: common.Address{1}, Asset: asset}, requestStep)
			}, "only its owner"},
			"an access list": {func(u *tempo.Unpaid) { u.AccessList = make([]tx76.AccessTuple, 1) }, form},
			"another key":    {func(u *tempo.Unpaid) { u.NonceKey.SetOne() }, form},
			"another chain":  {func(u *tempo.Unpaid) { u.ChainID++ }, "is for chain"},
			"too little gas": {func(u *tempo.Unpaid) { u.Gas-- }, "too little gas"},
			"expired":        {func(u *tempo.Unpaid) { u.ValidBefore = 1 }, "expired at"},
		} {
			payer := l.payer()
			payer.Key = richKey
			u, err := l.cfg.Chain.SignForSponsor(l.t.Context(), payer, depositGas, l.depositCalls(l.deposit())...)
			require.NoError(l.t, err)
			c.change(u)
			u.Signature, err = tx76.SignSecp256k1(u.SignHash(), richKey)
			require.NoError(l.t, err)
			_, err = sponsor.Sponsor(l.t.Context(), &Request{Transaction: u.Encode()}, nil)
			require.ErrorContains(l.t, err, c.says, name)
		}
	})
}

// An account without a balance outside is paid, and leaves the vault, at a sponsor's cost.
func TestVaultSponsorPaysForSettlementAndExit(t *testing.T) {
	inBothLabs(t, func(l *lab) {
		ctx, poor := l.t.Context(), l.newcomer(0)
		sponsor := func(r *Request, err error) Sponsored {
			require.NoError(l.t, err)
			file, err := json.Marshal(r)
			require.NoError(l.t, err)
			parsed, err := ParseRequest(file)
			require.NoError(l.t, err)
			done, err := l.Sponsor(ctx, parsed, nil)
			require.NoError(l.t, err)
			return done
		}
		l.payroll(1)
		paid := l.pay(0, richKey, poor.cfg.Account, 100)
		require.Equal(l.t, settled(2), describe(sponsor(poor.PrepareSettlement(ctx, []*fastpay.QC{paid}, l.source)).Settlement.Payments))
		require.NotZero(l.t, sponsor(poor.PrepareExit(ctx, asset, poor.cfg.Account)).Exit.ExitTime)
		time.Sleep(11 * time.Minute)
		require.EqualValues(l.t, 100, sponsor(poor.PrepareExit(ctx, asset, poor.cfg.Account)).Exit.Amount.Uint64())
		require.EqualValues(l.t, 100, l.outside(poor))
	})
}
