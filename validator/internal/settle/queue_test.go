package settle

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQueueOrder(t *testing.T) {
	for name, c := range map[string]struct {
		change func(s *fixture, u []*unsettled)
		want   []int
	}{
		"payments that are queued late keep their place": {func(*fixture, []*unsettled) {}, []int{0, 1, 2}},
		"an urgent payment is first":                     {func(s *fixture, u []*unsettled) { s.enqueue(u[2], true) }, []int{2, 0, 1}},
		"a payment that is sent again is last":           {func(s *fixture, u []*unsettled) { s.enqueue(s.take(1)[0], false) }, []int{1, 2, 0}},
		"urgent payments are ordered by deadline": {func(s *fixture, u []*unsettled) {
			u[2].deadline--
			s.enqueue(u[1], true)
			s.enqueue(u[2], true)
		}, []int{2, 1, 0}},
		"a stuck payment is last": {func(s *fixture, u []*unsettled) {
			s.backOff(u[0], nil)
			s.now = u[0].retry
			s.schedule(u[0])
		}, []int{1, 2, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSettling(t)
			s.follow()
			var payments []*unsettled
			for payer := range 3 {
				payments = append(payments, s.add(newPayment{s.tx(payer, 0, ""), 5_000}))
			}
			for _, u := range slices.Backward(payments) {
				s.schedule(u)
			}
			c.change(s, payments)
			var got []int
			for u := range s.ready() {
				got = append(got, slices.Index(payments, u))
			}
			require.Equal(t, c.want, got)
		})
	}
}
