package main

import (
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/wallet"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// The total that several payments can spend is shown only if it exceeds the limit of a single payment.
func TestBalanceAddsUp(t *testing.T) {
	doc := document.Balance{
		Account: payerAddress.Hex(), Symbol: "pathUSD", Decimals: 6, Confirmed: "18550000", CertifiedIn: "140000", CertifiedOut: "0",
		Spendable: "18630000", SpendableInAll: "18690000", Height: "8",
	}
	printed := func() string {
		var out strings.Builder
		if err := wallet.PrintBalance(cli.Printer{Out: &out}, &doc); err != nil {
			t.Fatal(err)
		}
		return strings.Join(strings.Fields(out.String()), " ")
	}
	const next, all = "spendable 18.63 pathUSD in the next payment", " in all 18.69 pathUSD in several payments: each can cite at most 8 incoming payments"
	if shown := printed(); !strings.HasSuffix(shown, next+all) {
		t.Errorf("%q is missing in\n%s", next+all, shown)
	}
	for _, same := range []string{doc.Spendable, ""} { // an older peer omits the field
		doc.SpendableInAll = same
		if shown := printed(); !strings.HasSuffix(shown, next) {
			t.Errorf("%q is not the end of\n%s", next, shown)
		}
	}
}
