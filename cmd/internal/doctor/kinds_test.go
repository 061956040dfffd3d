//go:build e2e

package doctor_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/doctor"
	"github.com/stretchr/testify/require"
)

// kind is a call in the package's source that creates a yellow or red finding.
type kind struct {
	at    token.Position
	level doctor.Level
	// Patterns for the finding's text. Parts that are not constant match anything.
	check, remedy, measured *regexp.Regexp
	covered                 bool
}

type kinds []*kind

// match marks the kinds that match a finding as covered, and returns their number.
func (all kinds) match(f *doctor.Finding) (n int) {
	for _, k := range all {
		if f.Level == k.level && f.Remedy != nil && k.check.MatchString(f.Check) && k.remedy.MatchString(*f.Remedy) && k.measured.MatchString(f.Measured) {
			k.covered = true
			n++
		}
	}
	return n
}

// kindsOf parses the package's source and returns all calls of bad.
func kindsOf(t *testing.T) kinds {
	t.Helper()
	paths, err := filepath.Glob("*.go")
	require.NoError(t, err)
	var out kinds
	files := token.NewFileSet()
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(files, path, nil, 0)
		require.NoError(t, err)
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || f.Name.Name == "bad" || f.Name.Name == "green" || f.Name.Name == "fromHealth" {
				continue
			}
			named := scopeOf(f)
			ast.Inspect(f, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.CompositeLit:
					if name, ok := n.Type.(*ast.Ident); ok && name.Name == "Finding" {
						t.Errorf("%s: create findings with green or bad, so that this test sees them", files.Position(n.Pos()))
					}
				case *ast.CallExpr:
					if name, ok := n.Fun.(*ast.Ident); !ok || name.Name != "bad" {
						return true
					}
					level, known := map[string]doctor.Level{"Red": doctor.Red, "Yellow": doctor.Yellow}[n.Args[0].(*ast.Ident).Name]
					if !known {
						t.Errorf("%s: the level must be a constant, or two findings look like one", files.Position(n.Pos()))
					}
					out = append(out, &kind{
						at: files.Position(n.Pos()), level: level,
						check: named.regexp(n.Args[1]), remedy: named.regexp(n.Args[2]), measured: whole(named.format(n.Args[3:])),
					})
				}
				return true
			})
		}
	}
	require.Greater(t, len(out), 30)
	return out
}

// scope maps a function's local names to their values. It omits variables that are reassigned.
type scope map[string]ast.Expr

func scopeOf(f *ast.FuncDecl) scope {
	named, changed := make(scope), make(map[string]bool)
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ValueSpec:
			for i, value := range n.Values {
				named[n.Names[i].Name] = value
			}
		case *ast.AssignStmt:
			for i, e := range n.Lhs {
				name, ok := e.(*ast.Ident)
				switch {
				case !ok:
				case n.Tok != token.DEFINE:
					changed[name.Name] = true
				case len(n.Lhs) == len(n.Rhs):
					named[name.Name] = n.Rhs[i]
				}
			}
		}
		return true
	})
	for name := range changed {
		delete(named, name)
	}
	return named
}

// whole compiles a pattern that must match the entire text.
func whole(pattern string) *regexp.Regexp { return regexp.MustCompile("(?s)^" + pattern + "$") }

func (s scope) regexp(e ast.Expr) *regexp.Regexp { return whole(s.pattern(e)) }

const anyText = ".*"

// pattern returns a regular expression for the possible values of e.
func (s scope) pattern(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return regexp.QuoteMeta(text)
		}
	case *ast.Ident:
		if value, known := s[e.Name]; known {
			return s.pattern(value)
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return s.pattern(e.X) + s.pattern(e.Y)
		}
	case *ast.CallExpr:
		if f, ok := e.Fun.(*ast.SelectorExpr); ok && f.Sel.Name == "Sprintf" {
			return s.format(e.Args)
		}
	}
	return anyText
}

var verb = regexp.MustCompile(`%[-+# 0]*[0-9.]*[a-zA-Z]`)

// format returns a regular expression for the result of a format string and its arguments.
func (s scope) format(args []ast.Expr) string {
	literal, ok := args[0].(*ast.BasicLit)
	if !ok {
		return anyText
	}
	text, err := strconv.Unquote(literal.Value)
	if err != nil {
		return anyText
	}
	var out strings.Builder
	for i, part := range verb.Split(text, -1) {
		if i > 0 {
			out.WriteString(s.pattern(args[i]))
		}
		out.WriteString(regexp.QuoteMeta(part))
	}
	return out.String()
}
