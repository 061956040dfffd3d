package main

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestOnlyTheNetworksFeeIsSigned(t *testing.T) {
	terms := fastpay.Fees{Base: *uint256.NewInt(7), Surcharge: *uint256.NewInt(6)}
	require.NoError(t, checkFee(uint256.NewInt(0), fastpay.Fees{}, 0))
	require.NoError(t, checkFee(uint256.NewInt(7), terms, 7))
	require.NoError(t, checkFee(uint256.NewInt(13), terms, 13))
	require.ErrorContains(t, checkFee(uint256.NewInt(13), terms, 12), "above -max-fee")
	for _, fee := range []uint64{0, 8, 14} {
		require.ErrorContains(t, checkFee(uint256.NewInt(fee), terms, 100), "the network requires")
	}
}
