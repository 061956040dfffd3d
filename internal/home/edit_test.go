package home

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p"
)

// editedConfig is a config file with an operator's comments and formatting.
const editedConfig = `# dave's wallet, ask him before you change it
[node]
role = 'client'   # it pays the bills
name = "dave"

# The router forwards this port.
[P2P]
listen = [
  # at home
  "/ip4/127.0.0.1/tcp/7101", # by cable
  # on the way
  "/ip4/127.0.0.1/tcp/7102",
  # as of May
]
# peers: ask alice

[log] # see the runbook
level   =   'warn' # 'info' fills the disk

[[accept]]
at = 'included' # never less
`

// An edit changes the value and preserves the rest of the file.
func TestSetKeepsManualEdits(t *testing.T) {
	for _, c := range []struct{ name, file, key, value, old, new string }{
		{"a value", editedConfig, "log.level", "info", `'warn' # 'info'`, `'info' # 'info'`},
		{"a value in another table", editedConfig, "node.name", "alice", `name = "dave"`, `name = 'alice'`},
		{"a key that is not there", editedConfig, "log.format", "json", "the disk\n", "the disk\nformat = 'json'\n"},
		{"a table that is not there", editedConfig, "chain.rpc", "http://127.0.0.1:1", "never less\n", "never less\n\n[chain]\nrpc = 'http://127.0.0.1:1'\n"},
		{"an item more", editedConfig, "p2p.listen", "/ip4/127.0.0.1/tcp/7101,/ip4/127.0.0.1/tcp/7102,/ip4/127.0.0.1/tcp/7103",
			"  \"/ip4/127.0.0.1/tcp/7101\", # by cable\n  # on the way\n  \"/ip4/127.0.0.1/tcp/7102\",\n  # as of May\n",
			"  '/ip4/127.0.0.1/tcp/7101', # by cable\n  # on the way\n  '/ip4/127.0.0.1/tcp/7102',\n  # as of May\n  '/ip4/127.0.0.1/tcp/7103'\n"},
		{"an item less", editedConfig, "p2p.listen", "/ip4/127.0.0.1/tcp/7102",
			"  \"/ip4/127.0.0.1/tcp/7101\", # by cable\n  # on the way\n  \"/ip4/127.0.0.1/tcp/7102\",\n",
			"  # by cable\n  # on the way\n  '/ip4/127.0.0.1/tcp/7102'\n"},
		{"no comments", "node.role = 'client'\nlog.level = 'warn'\np2p.listen = ['/ip4/127.0.0.1/tcp/1']", "p2p.listen", "", "['/ip4/127.0.0.1/tcp/1']", "[]"},
		{"a key with its table", "node.role = 'client'\nlog.level = 'warn' # w\n[p2p]\n", "log.format", "json", "# w\n", "# w\nlog.format = 'json'\n"},
		{"a table in a line", "node = {role = 'client'}\nlog = { level = 'warn' } # w\n", "log.level", "info", "'warn'", "'info'"},
		{"a key more in a line", "node = {role = 'client'}\nlog = { level = 'warn' } # w\n", "log.format", "json", "'warn' }", "'warn', format = 'json' }"},
		{"an empty table in a line", "node = {role = 'client'}\nlog = {} # w\n", "log.format", "json", "{}", "{format = 'json'}"},
		{"an empty table", "[node]\nrole = 'client'\n[log]\n[p2p]\n", "log.format", "json", "[log]\n", "[log]\nformat = 'json'\n"},
		{"no last line", "[node]\nrole = 'client'", "node.name", "bob", "'client'", "'client'\nname = 'bob'"},
		{"no last line and no table", "[node]\nrole = 'client'", "log.format", "json", "'client'", "'client'\n\n[log]\nformat = 'json'\n"},
		{"CRLF line endings", "[node]\r\nrole = 'client'\r\n[log]\r\nlevel = 'warn' # w\r\n", "log.level", "info", "'warn'", "'info'"},
		{"the same value", editedConfig, "node.role", "client", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newHome(t, p2p.RoleClient)
			require.NoError(t, os.WriteFile(h.ConfigPath(), []byte(c.file), 0o600))
			s, err := h.Set(c.key, c.value)
			if err != nil || s != (Setting{c.key, c.value, OriginFile}) {
				t.Fatalf("%+v, %v", s, err)
			}
			got, err := os.ReadFile(h.ConfigPath())
			require.NoError(t, err)
			if strings.Count(c.file, c.old) != 1 && c.old != "" {
				t.Fatalf("%q is in the file %d times", c.old, strings.Count(c.file, c.old))
			}
			if want := strings.Replace(c.file, c.old, c.new, 1); string(got) != want {
				t.Errorf("the file is\n%s\nwant\n%s", got, want)
			}
			if got := setting(t, h.Dir(), noEnv, c.key); got != s {
				t.Errorf("it is read as %+v", got)
			}
		})
	}
}

// Concurrent edits are all saved.
func TestSetAtOnce(t *testing.T) {
	dir := newHome(t, p2p.RoleClient).Dir()
	texts := map[string]string{
		"node.name": "dave", "p2p.public": "true", "p2p.browser": "true", "chain.rpc": "http://127.0.0.1:1", "log.level": "debug",
		"log.format": "json", "log.file": "log", "metrics.listen": "127.0.0.1:1",
	}
	var wg sync.WaitGroup
	for key, text := range texts {
		wg.Go(func() {
			h, err := Open(dir, noEnv)
			if err == nil {
				_, err = h.Set(key, text)
			}
			if err != nil {
				t.Error(fmt.Errorf("%s: %w", key, err))
			}
		})
	}
	wg.Wait()
	for key, text := range texts {
		if got := setting(t, dir, noEnv, key); got.Value != text {
			t.Errorf("%s is %q, want %q", key, got.Value, text)
		}
	}
}
