package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// ownKey is a nonce key that payees use in addition to their lane.
var ownKey = *uint256.NewInt(99)

// refuses sends a transaction that makes a payee refuse all transfers, and names the account that may claim them.
func (v *virtual) refuses(t *testing.T, ctx context.Context, payee *manualPayer, nonce uint64, claimant common.Address) {
	t.Helper()
	v.call(t, ctx, payee, ownKey, nonce, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, claimant))
}
