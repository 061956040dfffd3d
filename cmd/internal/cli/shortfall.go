package cli

import (
	"regexp"

	"github.com/allegro-p2p/allegro/internal/format"
)

// shortfall is how peers say that an account lacks the money for a payment. They count in token
// units: the protocol knows nothing of decimals.
var shortfall = regexp.MustCompile(`(-?\d+) units are spendable( at block \d+, the payment needs )(\d+)( \()(\d+)( confirmed, certified in )(\d+)(, out )(\d+)`)

// ShortfallInTokens says in tokens what a refusal for want of money says in units.
func ShortfallInTokens(text string, decimals *uint8, symbol *string) string {
	at := shortfall.FindStringSubmatchIndex(text)
	if at == nil || decimals == nil || symbol == nil {
		return text
	}
	part := func(i int) string { return text[at[2*i]:at[2*i+1]] }
	tokens := func(i int) string { return format.Amount(part(i), decimals, symbol) }
	return text[:at[0]] + tokens(1) + " are spendable" + part(2) + tokens(3) + part(4) + tokens(5) + part(6) + tokens(7) + part(8) + tokens(9) + text[at[1]:]
}
