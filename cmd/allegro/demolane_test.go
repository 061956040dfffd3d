package main

import (
	"io"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
)

// An external chain must support sub-block lanes and have a node for each validator.
func TestDemoRefusesChainsWithoutSubBlocks(t *testing.T) {
	command(t, nil, "demo", "--lane", "sideways").expect(t, cli.ExitUsage, `lane "sideways" is unknown`)
	for want, args := range map[string][]string{
		"the chain has no sub-block lanes, which hardfork T4 removed":                             nil,
		"the chain has no node for dave: start it with allegro devchain --fork t3 --validator 0x": {"--fork", "t3"},
	} {
		d := startDevchain(t, io.Discard, args...)
		command(t, nil, "demo", "--once", "--lane", "subblock", "--chain", d.HTTP).expect(t, cli.ExitUsage, want)
		d.end()
	}
}
