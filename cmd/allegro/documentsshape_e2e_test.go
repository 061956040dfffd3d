//go:build e2e

package main

import (
	"regexp"

	"github.com/stretchr/testify/require"
)

// compare checks an output against its documented shape. In later commands, each documented hash is replaced by the one
// that was printed.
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
