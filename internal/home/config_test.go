package home

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p"
)

var roles = []p2p.Role{p2p.RoleValidator, p2p.RoleClient, p2p.RoleAggregator}

func TestDefaultConfigIsValid(t *testing.T) {
	for _, role := range roles {
		c := DefaultConfig(role)
		if err := c.Validate(); err != nil {
			t.Errorf("%s: %v", role, err)
		}
		if c.Node.Role != role || (len(c.P2P.Listen) == 0) != (role == p2p.RoleClient) {
			t.Errorf("%s: config is %+v", role, c)
		}
	}
}

// A role's file has exactly the tables and keys that the role uses, each with a description and default, and it parses
// back to the same config.
func TestConfigFile(t *testing.T) {
	tables := map[p2p.Role]string{
		p2p.RoleValidator:  "node p2p chain validator keystore metrics log",
		p2p.RoleClient:     "node p2p chain client self_settle delivery api keystore metrics log",
		p2p.RoleAggregator: "node p2p chain aggregator metrics log",
	}
	for _, role := range roles {
		c := DefaultConfig(role)
		data, err := c.encode()
		require.NoError(t, err)
		var found, keys []string
		lines := strings.Split(string(data), "\n")
		for i, line := range lines {
			above := lines[max(i-2, 0):i]
			key, isKey := strings.CutSuffix(strings.SplitAfter(line+" ", " = ")[0], " = ")
			switch {
			case strings.HasPrefix(line, "["):
				found = append(found, strings.Trim(line, "[]"))
				if len(above[1]) < len("# This peer.") || !strings.HasPrefix(above[1], "# ") {
					t.Errorf("%s: no comment above %s", role, line)
				}
			case isKey && !strings.HasPrefix(line, "#"):
				keys = append(keys, found[len(found)-1]+"."+key)
				if key == "role" {
					above = above[1:]
				} else if !strings.HasPrefix(above[1], "# Default: ") {
					t.Errorf("%s: no default above %s", role, line)
				}
				if len(above[0]) < 20 || !strings.HasPrefix(above[0], "# ") || strings.HasPrefix(above[0], "# Default") {
					t.Errorf("%s: no comment above %s", role, line)
				}
			}
		}
		if got := strings.Join(found, " "); got != tables[role] {
			t.Errorf("%s: the file has the tables %s, want %s", role, got, tables[role])
		}
		var want []string
		for _, key := range Keys() {
			if c.CheckUse(key) == nil {
				want = append(want, key)
			}
		}
		if !slices.Equal(keys, want) || len(keys) < 14 {
			t.Errorf("%s: the file has the keys %v, want %v", role, keys, want)
		}
		read, err := parseConfig(data)
		require.NoError(t, err)
		for _, key := range Keys() {
			want, err := c.Get(key)
			if err != nil {
				t.Error(err)
			}
			if got, err := read.Get(key); got != want || err != nil {
				t.Errorf("%s: %s is read as %q, want %q (%v)", role, key, got, want, err)
			}
		}
	}
}

// The defaults in the file's comments are valid TOML and equal the real defaults.
func TestConfigFileNamesDefaults(t *testing.T) {
	for _, role := range roles {
		c := DefaultConfig(role)
		for _, key := range Keys() {
			require.NoError(t, c.Set(key, nonDefaults[key]))
		}
		c.Node.Role = role
		data, err := c.encode()
		require.NoError(t, err)
		// Replace each value with the default from the comment above it.
		var file []string
		for line := range strings.Lines(string(data)) {
			line = strings.TrimSpace(line)
			value, isDefault := strings.CutPrefix(line, "# Default: ")
			switch {
			case isDefault:
				file = append(file, value)
			case len(file) > 0 && strings.Contains(line, " = ") && !strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "role"):
				key, _, _ := strings.Cut(line, " = ")
				file[len(file)-1] = key + " = " + file[len(file)-1]
			case strings.HasPrefix(line, "[") || strings.HasPrefix(line, "role"):
				file = append(file, line)
			}
		}
		read, err := parseConfig([]byte(strings.Join(file, "\n")))
		require.NoError(t, err)
		if want := DefaultConfig(role); !reflect.DeepEqual(read, want) {
			t.Errorf("%s: the defaults are %+v, want %+v", role, read, want)
		}
	}
}

// A key that belongs to another role is rejected, because it would have no effect.
func TestCheckUse(t *testing.T) {
	c := DefaultConfig(p2p.RoleClient)
	for key, want := range map[string]string{
		"client.account":    "",
		"keystore.password": "the valid keys are password_file",
		"validator.sponsor": "validator.sponsor has no effect here: this peer's role is client",
		"aggregator.cors":   "has no effect here",
	} {
		if err := c.CheckUse(key); want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", key, err, want)
		}
	}
	c = DefaultConfig(p2p.RoleAggregator)
	if err := c.CheckUse("keystore.password_file"); err == nil {
		t.Error("an aggregator has no accounts")
	}
	c.Node.Role = "clinet"
	require.ErrorContains(t, c.CheckUse("client.account"), `node.role is "clinet": must be`)
}

// Keys missing from the file get the role's defaults.
func TestConfigFileOverDefaults(t *testing.T) {
	c, err := parseConfig([]byte("[node]\nrole = 'validator'\n[log]\nlevel = 'debug'\n"))
	require.NoError(t, err)
	if want := DefaultConfig(p2p.RoleValidator); c.Log.Level != "debug" || len(c.P2P.Listen) != len(want.P2P.Listen) || c.Node.Name != "validator" {
		t.Errorf("config is %+v", c)
	}
}

func TestConfigFileIsStrict(t *testing.T) {
	for _, c := range []struct{ name, file, want string }{
		{"unknown key", "[p2p]\nlistn = []\n", "line 2: key p2p.listn is unknown: did you mean listen?"},
		{"key in another table", "[node]\nrpc = ''\n", "line 2: key node.rpc is unknown: did you mean chain.rpc?"},
		{"unknown table", "[rest]\nlisten = ''\n", "line 1: key rest is unknown"},
		{"key of a rule", "[[accept]]\nupto = '5'\n", "line 2: key accept.upto is unknown: did you mean up_to?"},
		{"type in a rule", "[[accept]]\nmax_depth = 'x'\n", "line 2: key accept.max_depth must be a whole number from 0 to 255"},
		{"time in a rule", "[[accept]]\nmin_margin = 'x'\n", "is not a duration"},
		{"type", "[p2p]\npublic = 'yes'\n", "line 2: key p2p.public must be true or false"},
		{"quoted number", "[p2p]\nconnections = '8'\n", "line 2: key p2p.connections must be a whole number without quotes"},
		{"list", "[p2p]\nlisten = 'x'\n", "line 2: key p2p.listen must be a list of quoted strings"},
		{"address", "[client]\naccount = '0x12'\n", "line 2: key client.account: \"0x12\" is not an address"},
		{"syntax", "[node\n", "line 1: "},
	} {
		if _, err := parseConfig([]byte(c.file)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}

func TestConfigValidate(t *testing.T) {
	const id = "/p2p/12D3KooWBHvsSSKHeragACma3HUodK5FcPUpXccLu2vHooNsDf9k"
	for _, c := range []struct {
		key, text string
		want      string // empty if the value is valid
	}{
		{"node.name", "dave-2.example", ""},
		{"node.name", "Þór", ""},
		{"node.name", "", "node.name is \"\""},
		{"node.name", "a b", "without spaces"},
		{"node.name", "../etc", "slashes"},
		{"node.name", "a\x1b[2J", "invisible characters"},
		{"node.name", "a\xff", "node.name is"},
		{"node.name", strings.Repeat("x", 65), "must be 1 to 64 bytes"},
		{"node.role", "sequencer", `node.role is "sequencer": must be validator, client or aggregator`},
		{"p2p.listen", "/ip4/127.0.0.1/4001", "p2p.listen: address \"/ip4/127.0.0.1/4001\": 4001 is not a protocol: did you mean /ip4/127.0.0.1/tcp/4001?"},
		{"p2p.listen", "/dns4/example.org/tcp/4001", "cannot listen on a host name"},
		{"p2p.announce", "/dns4/example.org/tcp/4001", ""},
		{"p2p.announce", "/ip4/0.0.0.0/tcp/4001", "p2p.announce: address \"/ip4/0.0.0.0/tcp/4001\": 0.0.0.0 is a wildcard"},
		{"p2p.announce", "/ip4/192.0.2.1/tcp/0", "port 0 cannot be dialed"},
		{"p2p.peers", "/ip4/192.0.2.1/tcp/4001" + id, ""},
		{"p2p.peers", "/ip4/192.0.2.1/tcp/4001", "p2p.peers: address \"/ip4/192.0.2.1/tcp/4001\": has no peer id"},
		{"chain.rpc", "wss://node.example/v1", ""},
		{"chain.rpc", "127.0.0.1:8545", "chain.rpc is not a URL such as"},
		{"chain.rpc", "", "chain.rpc is not a URL"},
		{"chain.rpc", "ftp://node.example", `chain.rpc has the scheme "ftp"`},
		{"chain.heads", "ws://127.0.0.1:8546", ""},
		{"chain.heads", "http://127.0.0.1:8545", "chain.heads is not a WebSocket URL such as ws://"},
		{"chain.backups", "", ""},
		{"chain.backups", "http://192.0.2.1:8545,wss://node.example/v1", ""},
		{"chain.backups", "http://192.0.2.1:8545,node.example", "chain.backups is not a URL such as"},
		{"chain.backups", "ftp://node.example", `chain.backups has the scheme "ftp"`},
		{"chain.backups", strings.Repeat("http://192.0.2.1:8545,", 9), "chain.backups has 9 URLs: the limit is 8"},
		{"delivery.webhook", "https://shop.example/orders", ""},
		{"delivery.webhook", "http://127.0.0.1:8000/orders", ""},
		{"delivery.webhook", "http://shop.example/orders", "http to shop.example would send orders unencrypted"},
		{"delivery.secret_file", "", ""},
		{"delivery.command", "order,--quiet", ""},
		{"delivery.concurrency", "256", ""},
		{"delivery.concurrency", "257", "must be from 1 to 256"},
		{"delivery.concurrency", "0", "must be from 1 to 256"},
		{"aggregator.listen", "", ""},
		{"aggregator.listen", "8080", "aggregator.listen is \"8080\": must be HOST:PORT"},
		{"aggregator.hosts", "board.example,192.0.2.1,[2001:db8::1]", ""},
		{"aggregator.hosts", "board.example:8080", "without a port"},
		{"aggregator.hosts", "*.example.com", "is not a host name"},
		{"aggregator.hosts", "https://board.example", "is not a host name"},
		{"aggregator.cors", "https://wallet.example,http://127.0.0.1:5173", ""},
		{"aggregator.cors", "*", `aggregator.cors: "*" is not an origin`},
		{"aggregator.cors", "https://*.example", "is not an origin"},
		{"aggregator.cors", "https://wallet.example/", "is not an origin"},
		{"aggregator.cors", "wallet.example", "is not an origin"},
		{"aggregator.retention_time", "0s", "must be positive"},
		{"aggregator.retention_time", "-1h", "must be positive"},
		{"aggregator.retention_size", "0B", "must be positive"},
		{"metrics.listen", "", ""},
		{"metrics.listen", "[::1]:9460", ""},
		{"metrics.listen", "9460", "metrics.listen is \"9460\": must be HOST:PORT"},
		{"metrics.listen", "127.0.0.1:http", "must be HOST:PORT"},
		{"metrics.listen", "127.0.0.1:65536", "must be HOST:PORT"},
		{"log.level", "warn, p2p=debug", ""},
		{"log.level", "verbose", `log.level is "verbose": must be debug`},
		{"log.level", "", "log.level is"},
		{"log.level", "info,p2p=loud", "log.level is"},
		{"log.level", "info,=debug", "log.level is"},
		{"log.format", "json", ""},
		{"log.format", "xml", `log.format is "xml": must be auto, text or json`},
	} {
		config := DefaultConfig(p2p.RoleValidator)
		if err := config.Set(c.key, c.text); err != nil {
			t.Errorf("%s = %q: %v", c.key, c.text, err)
			continue
		}
		switch err := config.Validate(); {
		case c.want == "" && err != nil:
			t.Errorf("%s = %q: %v", c.key, c.text, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s = %q: %v, want %q", c.key, c.text, err, c.want)
		}
	}
}

// Errors omit a node's URL, which may contain an access token.
func TestConfigErrorHidesURL(t *testing.T) {
	for _, url := range []string{"https://:secret@", "secret", "https://node.example\x00secret"} {
		c := DefaultConfig(p2p.RoleClient)
		c.Chain.RPC = url
		if err := c.Validate(); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", url, err)
		}
		c = DefaultConfig(p2p.RoleClient)
		c.Chain.Backups = []string{url}
		if err := c.Validate(); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("backup %q: %v", url, err)
		}
	}
}

func TestLogLevels(t *testing.T) {
	all, parts, err := Log{Level: "warn, p2p=debug,validator=error"}.Levels()
	if all != "warn" || len(parts) != 2 || parts["p2p"] != "debug" || parts["validator"] != "error" || err != nil {
		t.Errorf("levels are %s and %v, %v", all, parts, err)
	}
	if all, parts, err := (Log{Level: "p2p=debug"}).Levels(); all != "info" || len(parts) != 1 || err != nil {
		t.Errorf("levels are %s and %v, %v", all, parts, err)
	}
}
