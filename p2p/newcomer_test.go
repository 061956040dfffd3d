package p2p_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/stretchr/testify/require"
)

// A wallet learns of a new committee first, and dials its new validator. Whenever during the two hellos the validator
// learns of the committee too, it proves its vote key.
func TestNewValidatorProvesItsKeyAfterTheFirstHello(t *testing.T) {
	for step := range 10 {
		t.Run(fmt.Sprint(step), func(t *testing.T) {
			simulate(t, 1, func(s *simulation) {
				outside := p2p.NewForeignWorld(t)
				key, own := outside.Keys[0], p2p.NewWorld(t, 1).Rules
				succession := p2ptest.Succession(t, s.world.Later, s.world.Keys[0], key)
				next := succession.Proposal().Committee()
				newcomer := s.start("newcomer", 0, func(c *p2p.Config) {
					c.Rules, c.ValidatorKey, c.SignHello = own, next.Key(0), outside.SignHello(0)
				})
				wallet := s.start("wallet", -1)
				learn := func(n *testNode, rules *fastpay.Rules) {
					require.NoError(t, rules.Succeed(succession))
					require.NoError(t, n.Join(next.ID()))
					require.NoError(t, n.SetMembers([]p2p.Member{{Key: next.Key(0), Name: "newcomer", Addrs: []string{newcomer.host.Addr()}}}))
				}
				learn(wallet, s.world.Rules)
				time.Sleep(time.Duration(step)*roundTrip/2 + roundTrip/4)
				learn(newcomer, own)
				s.until("the proof", time.Minute, func() bool { return wallet.Members(next.ID())[0].Reached() })
			})
		})
	}
}
