package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// ownKey is a nonce key that payees use beside their lane.
var ownKey = *uint256.NewInt(99)

// refuses has a payee take money from nobody any more, once a block has it, and names who may claim
// what comes.
func (v *virtual) refuses(t *testing.T, ctx context.Context, payee *hand, nonce uint64, claimant common.Address) {
	t.Helper()
	v.call(t, ctx, payee, ownKey, nonce, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, claimant))
}
