package main

import (
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/stretchr/testify/require"
)

func TestAShortfallIsToldInTokens(t *testing.T) {
	decimals, symbol := uint8(6), "pathUSD"
	require.Equal(t, "INSUFFICIENT_FUNDS: -1.50 pathUSD are spendable at block 8, the payment needs 12.00 pathUSD (5.00 pathUSD confirmed, certified in 0.00 pathUSD, out 6.50 pathUSD), more",
		cli.ShortfallInTokens("INSUFFICIENT_FUNDS: -1500000 units are spendable at block 8, the payment needs 12000000 (5000000 confirmed, certified in 0, out 6500000), more", &decimals, &symbol))
	require.Equal(t, "3 units at block 8", cli.ShortfallInTokens("3 units at block 8", &decimals, &symbol))
	const unlisted = "3 units are spendable at block 8, the payment needs 4 (3 confirmed, certified in 0, out 0)"
	require.Equal(t, unlisted, cli.ShortfallInTokens(unlisted, nil, nil))
}
