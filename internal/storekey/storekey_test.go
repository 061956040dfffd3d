package storekey

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The test reads the source, so that a new constant cannot be left out.
func TestNoPrefixCollides(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "storekey.go", nil, 0)
	require.NoError(t, err)
	groupOf := regexp.MustCompile(`^(Peer|Validator|Client|Aggregator|Signer)`).FindString
	prefixes := make(map[string]string)
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.ValueSpec); ok {
			name := spec.Names[0].Name
			require.NotEmpty(t, groupOf(name), "%s belongs to no group", name)
			prefixes[name], err = strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
			require.NoError(t, err)
		}
	}
	require.NotEmpty(t, prefixes)
	for a, prefix := range prefixes {
		for b, other := range prefixes {
			sameStore := groupOf(a) == groupOf(b) || groupOf(a) == "Peer" || groupOf(b) == "Peer"
			if a != b && sameStore && strings.HasPrefix(other, prefix) {
				t.Errorf("the keys of %s (%q) include those of %s (%q)", a, prefix, b, other)
			}
		}
	}
}
