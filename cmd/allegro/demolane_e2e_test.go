//go:build e2e

package main

import (
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/demo"
)

// The demo runs with sub-block lanes on the embedded chain, labels them as historical, and settles the payments in
// order.
func TestDemoInSubBlocks(t *testing.T) {
	t.Parallel()
	r := command(t, nil, "demo", "--once", "--lane", "subblock", "--block-time", "4s", "-o", "json")
	r.expect(t, cli.ExitOK)
	var doc demo.Document
	decodeOne(t, r.stdout, &doc)
	if doc.Lane != "subblock" || !strings.Contains(r.stderr, "historical: Tempo removed it") {
		t.Errorf("lane %q, and it says\n%s", doc.Lane, r.stderr)
	}
	if one, two := doc.Payments[0].IncludedHeight, doc.Payments[1].IncludedHeight; one == nil || two == nil || len(*one) > len(*two) || len(*one) == len(*two) && *one > *two {
		t.Errorf("the first payment is not in a block, or in a later one than the second:\n%s", r.stdout)
	}
	for name, want := range map[string]string{"alice": "5000000", "bob": "5000000", "carol": "15000000"} {
		if doc.Balances[name] != want {
			t.Errorf("%s has %s, want %s", name, doc.Balances[name], want)
		}
	}
}
