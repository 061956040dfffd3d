package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
)

// result is the outcome of a command line. errors is the text that main would print for its error.
type result struct {
	exit   int
	stdout string
	stderr string
	errors string
}

// command runs one command line, without the program's name, with input on
// standard input.
func command(t *testing.T, input io.Reader, args ...string) result {
	t.Helper()
	return commandWithin(t, t.Context(), input, args...)
}

func commandWithin(t *testing.T, ctx context.Context, input io.Reader, args ...string) result {
	t.Helper()
	var stdout, stderr, printed bytes.Buffer
	root := newApp()
	root.Reader, root.Writer, root.ErrWriter = input, &stdout, &stderr
	err := cli.Execute(ctx, root, append([]string{"allegro"}, args...))
	r := result{exit: cli.ExitCode(err)}
	if err != nil {
		cli.PrintError(&printed, err)
	}
	r.stdout, r.stderr, r.errors = stdout.String(), stderr.String(), printed.String()
	return r
}

// expect checks the exit code, and that each string is in standard output after a success, or in the error after a
// failure.
func (r result) expect(t *testing.T, exit int, want ...string) {
	t.Helper()
	if r.exit != exit {
		t.Errorf("exit code %d, want %d: %s", r.exit, exit, r.errors)
	}
	where := r.stdout
	if exit != cli.ExitOK {
		where = r.errors
		if r.stdout != "" {
			t.Errorf("a command that fails wrote to standard output: %s", r.stdout)
		}
	}
	for _, s := range want {
		if !strings.Contains(where, s) {
			t.Errorf("the output lacks %q:\n%s", s, where)
		}
	}
}

// decodeOne reads text as exactly one JSON document with the fields of v.
func decodeOne(t *testing.T, text string, v any) {
	t.Helper()
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	if _, err := d.Token(); err != io.EOF {
		t.Fatalf("more than one document in %s", text)
	}
}

// write writes a file in a directory of the test and returns its path.
func write(t *testing.T, name string, data []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
