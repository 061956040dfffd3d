//go:build e2e

package testnet_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/stretchr/testify/require"
)

// plainChain and plainSigner are decorators, such as for logging, that hide the capabilities of the wrapped value.
type (
	plainChain  struct{ validator.Chain }
	plainSigner struct{ validator.Signer }
)

// forwardingChain is a decorator that forwards the capabilities of a network without a vault.
type forwardingChain struct {
	validator.Chain
	validator.MemoReader
	validator.TokenFinder
	validator.TransferReader
}

// A decorator that hides a capability is reported by name. A decorator that forwards it keeps committee changes working.
func TestWrappedChain(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 70, func(cfg *testnet.Config) {
			quickEpochs(cfg)
			cfg.EditValidator = func(name string, c *validator.Config) {
				chain := c.Chain.(*tempo.Chain)
				c.Chain = forwardingChain{chain, chain, chain, chain}
				if name == "grace" {
					c.Chain, c.Signer = plainChain{chain}, plainSigner{c.Signer}
				}
			}
		})
		defer v.close(t)
		for _, p := range v.validators() {
			conditions := p.Health()
			i := slices.IndexFunc(conditions, func(c health.Condition) bool { return c.Name == "capabilities" })
			require.Equal(t, p.Name == "grace", i >= 0, p.Name)
			if i < 0 {
				continue
			}
			require.Equal(t, health.Degraded, conditions[i].Severity)
			for _, name := range []string{"validator.MemoReader", "Memos", "HasToken", "GasPaid", "SignSuccession"} {
				require.Contains(t, conditions[i].Text, name)
			}
		}

		p := v.propose(t, "dave", uint64(time.Now().Unix())+45, func(m []netfile.Member) []netfile.Member { return m[:3] }, nil)
		v.approve(t, ctx, p, v.validators()[:3])
		time.Sleep(90 * time.Second)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		qc, err := bob.Client.QC(payCents(t, ctx, alice, bob, 1))
		require.NoError(t, err)
		require.EqualValues(t, 2, qc.Committee().Epoch())
	})
}
