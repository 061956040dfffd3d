package fastpay

import (
	"errors"
	"fmt"
	"math/big"
	"testing"
)

func TestErrorsCarryAmountsAndTimesAsFields(t *testing.T) {
	inner := Errorf("%w: %v of %d are left until %v, now %d", InsufficientFunds,
		Units("left", big.NewInt(-3)), Units("all", big.NewInt(70)), ChainTime("until", 12), ChainTime("now", 9))
	err := fmt.Errorf("paying 100%%: %w (retry)", inner)
	refused(t, err, InsufficientFunds, "paying 100%: INSUFFICIENT_FUNDS: -3 units of 70 are left until chain time 12, now 9 (retry)")

	var carrier *FieldError
	equal(t, "errors.As", errors.As(err, &carrier), true)
	equal(t, "amount", carrier.Amounts["left"], "-3")
	equal(t, "time", carrier.Times["until"], 12)

	text := FieldsOf(err).Render(func(units string) string { return "$" + units }, func(s uint64) string { return fmt.Sprint(s, "s") })
	equal(t, "rendered", text, "paying 100%: INSUFFICIENT_FUNDS: $-3 of $70 are left until 12s, now 9s (retry)")
	equal(t, "fields of a plain error", FieldsOf(ErrBusy), nil)
}
