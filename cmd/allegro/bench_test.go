package main

import (
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
)

func TestBenchRefuses(t *testing.T) {
	for _, args := range [][]string{
		{"x"}, {"--validators", "0"}, {"--rtt", "-1s"}, {"--for", "0s"}, {"--rate", "0"}, {"--rate", "much"}, {"--rate", "NaN"},
		{"--payees", "-1"}, {"--payees", "4"}, {"--payees", "2", "--table"},
		{"--rate", "5", "--in-flight", "2"}, {"--in-flight", "0"}, {"--chain-depth", "4", "--accounts", "4"}, {"--chain-depth", "32"}, {"--accounts", "5"},
	} {
		command(t, nil, append([]string{"bench"}, args...)...).expect(t, cli.ExitUsage)
	}
}

func TestBenchNamesMissingFastPayPrograms(t *testing.T) {
	dir := t.TempDir()
	command(t, nil, "bench", "--fastpay", dir).expect(t, cli.ExitInternal, "server and client are not both in "+dir)
}
