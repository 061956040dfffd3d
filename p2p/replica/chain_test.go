package replica

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestMissingChainCapabilitiesAreLogged(t *testing.T) {
	core, logs := observer.New(zap.InfoLevel)
	defer func(was *zap.SugaredLogger) { logger.SugaredLogger = *was }(new(logger.SugaredLogger))
	logger.SugaredLogger = *zap.New(core).Sugar()
	ordinary, err := fastpay.NewCommittee(1337, 1, 0, 1<<40, fastpay.PaymentLane, []fastpay.Member{{Key: [32]byte{1}, Weight: 1}})
	require.NoError(t, err)
	voter, err := fastpay.VaultKey(make([]byte, 64))
	require.NoError(t, err)
	vault, err := fastpay.NewVaultCommittee(1337, 1, 0, 1<<40, common.Address{1}, []fastpay.Member{{Key: [32]byte{1}, Weight: 1, NodeKey: fastpay.VaultVoter(voter)}})
	require.NoError(t, err)
	type complete struct {
		LaneReader
		LanesReader
		HoldingsReader
		BalanceReader
	}
	for method, c := range map[string]*fastpay.Committee{"BalanceAt": ordinary, "HoldingsAt": vault} {
		rules, err := fastpay.NewRules(fastpay.Config{
			Committees: []*fastpay.Committee{c}, Assets: []fastpay.Asset{{Address: common.HexToAddress("0x20c0000000000000000000000000000000000001"), MinAmount: *uint256.NewInt(1)}},
			MaxFees: []uint256.Int{*uint256.NewInt(1_000)}, MinSettle: 60, DefaultLife: 600, MaxLife: 86_400,
		})
		require.NoError(t, err)
		missing := func(chain LaneReader) (methods []any) {
			_, err := New(Config{Rules: rules, Limits: fastpay.DefaultBoardLimits(), Chain: chain})
			require.NoError(t, err)
			for _, entry := range logs.TakeAll() {
				methods = append(methods, entry.ContextMap()["missing"])
			}
			return methods
		}
		require.Empty(t, missing(complete{}))
		require.Equal(t, []any{"NoncesAt or OutcomesAt", method}, missing(struct{ LaneReader }{complete{}}))
	}
}
