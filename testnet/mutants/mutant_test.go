package main

import (
	"go/parser"
	"go/token"
	"regexp"
	"testing"
)

// A change of the product must not silently disable a mutant.
func TestCatalogueMatchesTheProduct(t *testing.T) {
	sources, err := mutate("../..", catalogue)
	if err != nil {
		t.Fatal(err)
	}
	delete(sources, file(vaultV2))
	for f, text := range sources {
		if _, err := parser.ParseFile(token.NewFileSet(), string(f), text, parser.SkipObjectResolution); err != nil {
			t.Error(err)
		}
	}
}

func TestCatalogueIsWellFormed(t *testing.T) {
	name, rule := regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`), regexp.MustCompile(`^\d[^:]*: \S`)
	seen := make(map[string]bool)
	for _, m := range catalogue {
		switch {
		case seen[m.name]:
			t.Errorf("two mutants are named %s", m.name)
		case !name.MatchString(m.name) || len(m.name) > nameWidth:
			t.Errorf("the name %q is not lower-case words of at most %d characters", m.name, nameWidth)
		case !rule.MatchString(m.rule):
			t.Errorf("the rule of %s does not begin with its section: %q", m.name, m.rule)
		case len(m.edits) == 0:
			t.Errorf("%s has no edit", m.name)
		}
		seen[m.name] = true
	}
}
