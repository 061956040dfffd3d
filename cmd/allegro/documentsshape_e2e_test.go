//go:build e2e

package main

import (
	"regexp"

	"github.com/stretchr/testify/require"
)

// compare checks that output has the shape that the document shows: the same words, with
// other numbers, hashes and names of who voted first. Where the document has …, anything may
// stand. A hash that the document shows stands for the one that was printed from here on.
func (s *docReader) compare(c *shownCommand, out string, shape *regexp.Regexp) {
	s.t.Helper()
	require.Regexp(s.t, shape, out, "line %d: what %s prints has not the shape that the document shows\n%s", c.line, c.text, out)
	var shown []string
	for _, line := range c.output {
		shown = append(shown, fullHash.FindAllString(line, -1)...)
	}
	for i, printed := range shape.FindStringSubmatch(out)[1:] {
		s.replace(shown[i], printed)
	}
}
