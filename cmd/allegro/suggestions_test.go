package main

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/stretchr/testify/require"
)

// understood parses a command line without running it, and returns the usage error, if any.
func understood(line string) error {
	var quiet func(c *cli.Command)
	quiet = func(c *cli.Command) {
		if len(c.Commands) == 0 {
			c.Action = func(_ context.Context, c *cli.Command) error {
				if want := strings.Fields(c.ArgsUsage); len(want) != c.Args().Len() && !strings.HasPrefix(c.ArgsUsage, "[") {
					return fmt.Errorf("%s requires %q, got %q", c.FullName(), want, c.Args().Slice())
				}
				return nil
			}
		}
		for _, sub := range c.Commands {
			quiet(sub)
		}
	}
	app := newApp()
	quiet(app)
	return app.Run(context.Background(), strings.Fields(line))
}

// Every command and flag that a string in the program suggests exists.
func TestCommandsInMessagesExist(t *testing.T) {
	found := 0
	eachString(t, func(at token.Position, text string) {
		if filepath.Base(at.Filename) == "blocklog.go" {
			return // its file header starts with the program's name
		}
		for _, words := range strings.Split(text, "allegro ")[1:] {
			found++
			if fault := commandFault(words); fault != "" {
				t.Errorf("%s: %q: %s", at, text, fault)
			}
		}
	})
	require.Greater(t, found, 80)
}

// Every key of config.toml that a string in the program mentions exists.
func TestSettingsInMessagesExist(t *testing.T) {
	named, found := regexp.MustCompile(`(?:\[(\w+)\]|(\w+\.\w+)) in config\.toml`), 0
	eachString(t, func(at token.Position, text string) {
		for _, names := range named.FindAllStringSubmatch(text, -1) {
			found++
			if !slices.ContainsFunc(home.Keys(), func(key string) bool { return key == names[2] || strings.HasPrefix(key, names[1]+".") }) {
				t.Errorf("%s: %q: there is no %s", at, text, names[0])
			}
		}
	})
	require.Greater(t, found, 5)
}

// eachString visits the string literals in the module's source, excluding tests.
func eachString(t *testing.T, visit func(at token.Position, text string)) {
	t.Helper()
	err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == "testdata") {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, 0)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			expr, isExpr := n.(ast.Expr)
			text, isText := "", false
			if isExpr {
				text, isText = stringLiteral(expr)
			}
			if !isText {
				return true
			}
			visit(files.Position(n.Pos()), text)
			return false
		})
		return nil
	})
	require.NoError(t, err)
}

// stringLiteral returns the value of a string expression, with "…" for the parts that are not literals.
func stringLiteral(e ast.Expr) (text string, ok bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, e.Kind == token.STRING && err == nil
	case *ast.BinaryExpr:
		left, isText := stringLiteral(e.X)
		right, isTextToo := stringLiteral(e.Y)
		if !isText {
			left = "…"
		}
		if !isTextToo {
			right = "…"
		}
		return left + right, e.Op == token.ADD && (isText || isTextToo)
	}
	return "", false
}

// commandFault describes the unknown command or flag in the words after "allegro", or returns "" if there is none.
func commandFault(words string) string {
	words = regexp.MustCompile(`%(\[\d\])?[sqd]|…`).ReplaceAllString(words, " … ")
	words = regexp.MustCompile(`(?s)(\n|[.:;] ).*`).ReplaceAllString(words, "") // drop the next sentence
	cmd := newApp()
	for i, word := range strings.Fields(words) {
		word = strings.Trim(word, ".,:;()`'?!")
		flag, isFlag := strings.CutPrefix(word, "--")
		at := slices.IndexFunc(cmd.Commands, func(c *cli.Command) bool { return c.Name == word })
		switch {
		case i == 0 && word == "…", word == "--": // a computed command, or a nested command line
			return ""
		case flag == "help", i == 0 && slices.Contains([]string{"help", "completion"}, word): // added by the library
			return ""
		case isFlag && !slices.ContainsFunc(cmd.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), flag) }):
			return fmt.Sprintf("%s has no flag %s", cmd.Name, word)
		case isFlag, len(cmd.Commands) == 0, word == "…":
		case at >= 0:
			cmd = cmd.Commands[at]
		case cmd.Name == "request", word == "command", word == "does": // request needs no subcommand; the other words are prose
			return ""
		default:
			return fmt.Sprintf("%s has no command %q", cmd.Name, word)
		}
	}
	return ""
}

// Suggested commands get --home, because they would otherwise act on the default home.
func TestProposedCommandsNameTheHome(t *testing.T) {
	for text, want := range map[string]string{
		"create one with allegro key new --kind p2p, then":           "create one with allegro key new --home h --kind p2p, then",
		"allegro request list shows them, allegro request show NOTE": "allegro request list --home h shows them, allegro request show --home h NOTE",
		"create one with allegro init, or name one with --home":      "create one with allegro init, or name one with --home",
		"pid 7 (allegro client run, since noon) runs":                "pid 7 (allegro client run, since noon) runs",
		"allegro doctor": "allegro doctor --home h",
		"see allegro committee new, allegro testnet exec NAME":       "see allegro committee new, allegro testnet exec NAME",
		"allegro id wants nothing, allegro knows no allegro command": "allegro id wants nothing, allegro knows no allegro command",
		"": "",
	} {
		require.Equal(t, want, cli.AddHomeFlag(newApp(), text, " --home h", "allegro id"))
	}
}

// Running the commands that errors and notes suggest makes the original command succeed.
func TestProposedCommandsHelp(t *testing.T) {
	folder := t.TempDir()
	h := filepath.Join(folder, "dave")
	proposed := func(text string) []string {
		_, words, found := strings.Cut(text, "allegro ")
		require.True(t, found, text)
		words, _, _ = strings.Cut(words, " creates one")
		words, _, _ = strings.Cut(words, ", ")
		words, _, _ = strings.Cut(words, " and ")
		words, _, _ = strings.Cut(words, "\n")
		return strings.Fields(strings.Replace(words, "ROLE", "validator", 1))
	}
	follow := func(marker string, args ...string) {
		t.Helper()
		r := command(t, nil, args...)
		require.NotEqual(t, cli.ExitOK, r.exit)
		_, advice, found := strings.Cut(r.errors, marker)
		require.True(t, found, r.errors)
		command(t, nil, proposed(advice)...).expect(t, cli.ExitOK)
		command(t, nil, args...).expect(t, cli.ExitOK)
	}
	follow("hint: ", "key", "show", "--home", h)
	require.NoError(t, os.Remove(filepath.Join(h, "keys", "p2p.key")))
	follow("create one with ", "key", "show", "--home", h)
	require.NoError(t, os.Remove(filepath.Join(h, "keys", "validator.key")))
	follow("create one with ", "key", "show", "--home", h)

	made := command(t, nil, "account", "new", "--light-kdf", "--home", h)
	command(t, nil, proposed(made.stderr)...).expect(t, cli.ExitOK)
	command(t, nil, "account", "show", "--home", h).expect(t, cli.ExitOK, strings.TrimSpace(strings.TrimPrefix(made.stdout, "created account "))+"  in use")
}
