package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
)

// knownSeeds is a file with the simulator's seed that last caught each mutant. A line has a name and a seed. The seeds
// only decide what is tried first: a mutant that its seed no longer catches is searched for like any other.
type knownSeeds struct {
	path  string // empty if there is no file
	seeds map[string]string
}

// readKnownSeeds reads a file, which need not exist yet.
func readKnownSeeds(path string) (*knownSeeds, error) {
	k := &knownSeeds{path, make(map[string]string)}
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) == 0 {
			continue
		}
		if _, err := strconv.ParseUint(fields[len(fields)-1], 10, 64); err != nil || len(fields) != 2 {
			return nil, fmt.Errorf("%s: %q is not a mutant's name and a seed", path, strings.TrimSpace(line))
		}
		k.seeds[fields[0]] = fields[1]
	}
	return k, nil
}

// knownAttempts is how often a known seed is tried. The simulator's runs of one seed differ.
const knownAttempts = 8

// trials returns rounds of one trial for each mutant in the file.
func (k *knownSeeds) trials() (trials []trial) {
	for _, name := range slices.Sorted(maps.Keys(k.seeds)) {
		t := seedTrial("the known seed "+k.seeds[name], k.seeds[name])
		t.only = name
		trials = append(trials, t)
	}
	return slices.Repeat(trials, knownAttempts)
}

// record writes a mutant's seed to the file at once, so that an interrupted run loses nothing. It ignores an empty seed.
func (k *knownSeeds) record(name, seed string) error {
	if k.path == "" || seed == "" || k.seeds[name] == seed {
		return nil
	}
	k.seeds[name] = seed
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(k.seeds)) {
		text = fmt.Appendln(text, name, k.seeds[name])
	}
	return os.WriteFile(k.path, text, 0o644)
}
