//go:build e2e

package main

import (
	"bytes"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
)

// Flipping a bit anywhere in the file makes it invalid.
func TestQCVerifyFlippedBits(t *testing.T) {
	s := newScene(t)
	network, path := s.networkPath(t), files(t)
	valid := s.file(t)
	step := 1
	if testing.Short() {
		step = 23
	}
	for i := 0; i < len(valid); i += step {
		changed := bytes.Clone(valid)
		changed[i] ^= 1 << (i % 8)
		if _, err := s.rules.ParseQCFile(changed); err == nil {
			t.Errorf("a flipped bit in byte %d is not noticed", i)
		}
		if i%97 == 0 {
			command(t, nil, "qc", "verify", "--network", network, path(changed)).expect(t, cli.ExitVerify)
		}
	}
}
