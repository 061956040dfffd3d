package main

import (
	"os"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/p2p"
)

// Unlike other results, a configuration that cannot be printed is not copied into the error, because it may contain a
// chain node's access token.
func TestConfigStaysOutOfErrors(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer full.Close()
	const url = "https://node.example/token"
	for _, args := range [][]string{{"set", "chain.rpc", url}, {"get", "chain.rpc"}, {"show"}, {"show", "-o", "json"}} {
		app := newApp()
		app.Writer, app.ErrWriter = full, new(strings.Builder)
		err := cli.Execute(t.Context(), app, append([]string{"allegro", "config", args[0], "--home", h.Dir()}, args[1:]...))
		if err == nil || !strings.Contains(err.Error(), "could not be written") || strings.Contains(err.Error(), url) {
			t.Errorf("%s: %v", args, err)
		}
	}
}
