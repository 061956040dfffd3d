package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const (
	// variable is the environment variable that lists the active mutants, separated by commas.
	variable = "ALLEGRO_MUTANT"
	// effectPrefix begins the line that a mutant prints when it first changes what the product does.
	effectPrefix = "mutant in effect: "
	// switchFile is the name of the file with switchSource.
	switchFile = "mutant_switch.go"
)

// switchSource is added to each edited package, after the package clause.
const switchSource = `
import (
	"os"
	"strings"
	"sync"
)

var activeMutants = func() map[string]*sync.Once {
	active := make(map[string]*sync.Once)
	for name := range strings.SplitSeq(os.Getenv("` + variable + `"), ",") {
		active[name] = new(sync.Once)
	}
	return active
}()

func mutant(name string) bool {
	once := activeMutants[name]
	if once != nil {
		once.Do(func() { print("` + effectPrefix + `" + name + "\n") })
	}
	return once != nil
}

func mutated[T comparable](name string, replacement, original T) T {
	if replacement != original && mutant(name) {
		return replacement
	}
	return original
}
`

// writeOverlay writes the mutated sources of the module at root into dir, and returns the file for go build -overlay.
func writeOverlay(ctx context.Context, root, dir string, mutants []mutant) (string, error) {
	sources, err := mutate(root, mutants)
	if err != nil {
		return "", err
	}
	overlay := struct{ Replace map[string]string }{make(map[string]string)}
	for f, text := range sources {
		copied := filepath.Join(dir, string(f))
		if err := os.MkdirAll(filepath.Dir(copied), 0o700); err != nil {
			return "", err
		}
		if err := os.WriteFile(copied, text, 0o600); err != nil {
			return "", err
		}
		overlay.Replace[filepath.Join(root, string(f))] = copied
	}
	if sources[file(vaultV2)] != nil {
		if err := compileContract(ctx, root, dir); err != nil {
			return "", err
		}
		overlay.Replace[filepath.Join(root, string(vaultV2Artifact))] = filepath.Join(dir, string(vaultV2Artifact))
	}
	encoded, err := json.Marshal(overlay)
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, encoded, 0o600)
}

// mutate returns the files that the mutants change or add.
func mutate(root string, mutants []mutant) (map[file][]byte, error) {
	sources := make(map[file]*source)
	for _, m := range slices.DeleteFunc(slices.Clone(mutants), mutant.editsContract) {
		for _, e := range m.edits {
			if sources[e.file] == nil {
				s, err := readSource(filepath.Join(root, string(e.file)))
				if err != nil {
					return nil, fmt.Errorf("mutant %s: %w", m.name, err)
				}
				sources[e.file] = s
			}
			if err := sources[e.file].add(m.name, e); err != nil {
				return nil, fmt.Errorf("mutant %s: %s: %w", m.name, e.file, err)
			}
		}
	}
	mutated := make(map[file][]byte)
	for f, s := range sources {
		mutated[f] = s.rewrite()
		added := file(path.Join(path.Dir(string(f)), switchFile))
		mutated[added] = []byte("package " + s.syntax.Name.Name + "\n" + switchSource)
	}
	ofContract, err := mutateContract(root, mutants)
	maps.Copy(mutated, ofContract)
	return mutated, err
}

// A source is a parsed file with the code to insert into it.
type source struct {
	text   []byte
	syntax *ast.File
	wraps  []wrap
}

// A wrap puts code around text[start:end].
type wrap struct {
	start, end     int
	prefix, suffix string
}

func readSource(name string) (*source, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	syntax, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	return &source{text: text, syntax: syntax}, nil
}

// add locates an edit of the named mutant.
func (s *source) add(name string, e edit) error {
	var found []ast.Node
	for _, decl := range s.syntax.Decls {
		if fn, ok := decl.(*ast.FuncDecl); ok && fn.Name.Name == e.function && fn.Body != nil {
			found = append(found, s.matches(fn.Body, e)...)
		}
	}
	if len(found) != 1 {
		return fmt.Errorf("%#q matches %d times in function %s, want once", e.text, len(found), e.function)
	}
	start, end := s.span(found[0])
	prefix := strings.ReplaceAll(e.prefix, "$name", strconv.Quote(name))
	s.wraps = append(s.wraps, wrap{start, end, prefix, e.suffix})
	return nil
}

// matches returns the nodes of a function body that an edit selects. Matching nodes and not bytes keeps an edit from
// changing the precedence of operators.
func (s *source) matches(body *ast.BlockStmt, e edit) (found []ast.Node) {
	if e.text == "" && len(body.List) > 0 {
		return []ast.Node{body.List[0]}
	}
	for n := range ast.Preorder(body) {
		if _, ok := n.(ast.Expr); ok && !e.statement && string(s.textOf(n)) == e.text {
			found = append(found, n)
		}
		for _, stmt := range statementsIn(n) {
			if e.statement && bytes.HasPrefix(s.textOf(stmt), []byte(e.text)) {
				found = append(found, stmt)
			}
		}
	}
	return found
}

// statementsIn returns the list of statements that a node holds directly. Only those can be preceded by another one.
func statementsIn(n ast.Node) []ast.Stmt {
	switch n := n.(type) {
	case *ast.BlockStmt:
		return n.List
	case *ast.CaseClause:
		return n.Body
	case *ast.CommClause:
		return n.Body
	}
	return nil
}

func (s *source) span(n ast.Node) (start, end int) {
	return int(n.Pos() - s.syntax.FileStart), int(n.End() - s.syntax.FileStart)
}

func (s *source) textOf(n ast.Node) []byte {
	start, end := s.span(n)
	return s.text[start:end]
}

// rewrite returns the text with all edits. It adds no lines, so stack traces point into the original file.
func (s *source) rewrite() []byte {
	outerFirst := func(a, b wrap) int { return cmp.Or(a.start-b.start, b.end-a.end) }
	prefixes, suffixes := make(map[int]string), make(map[int]string)
	for _, w := range slices.SortedStableFunc(slices.Values(s.wraps), outerFirst) {
		prefixes[w.start] += strings.ReplaceAll(w.prefix, "\n", " ")
		suffixes[w.end] = w.suffix + suffixes[w.end]
	}
	var out bytes.Buffer
	for i, c := range s.text {
		out.WriteString(prefixes[i])
		out.WriteByte(c)
		out.WriteString(suffixes[i+1])
	}
	return out.Bytes()
}
