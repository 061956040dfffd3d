package home

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// The value that an error suggests is accepted.
func TestKeyAcceptsTheValueThatItsErrorSuggests(t *testing.T) {
	homes := map[p2p.Role]*Home{p2p.RoleValidator: newHome(t, p2p.RoleValidator), p2p.RoleClient: newHome(t, p2p.RoleClient), p2p.RoleAggregator: newHome(t, p2p.RoleAggregator)}
	const id = "/p2p/12D3KooWBHvsSSKHeragACma3HUodK5FcPUpXccLu2vHooNsDf9k"
	for _, tt := range []struct {
		key, wrong, asked string // asked is a substring of the error
		right             string // defaults to asked
	}{
		{"node.name", "the shop", "without spaces, slashes", "the-shop"},
		{"node.name", "", "1 to 64 bytes", strings.Repeat("n", 64)},
		{"p2p.listen", "127.0.0.1:4001", "/ip4/127.0.0.1/tcp/4001", ""},
		{"p2p.listen", "/dns4/example.org/tcp/4001", "/ip4/0.0.0.0", "/ip4/0.0.0.0/tcp/4001"},
		{"p2p.listen", "/ip4/127.0.0.1/tcp/4001" + id, "unexpected " + id, "/ip4/127.0.0.1/tcp/4001"},
		{"p2p.listen", "/ip4/127.0.0.1/sctp/4001", "use tcp/PORT or udp/PORT/quic-v1", "/ip4/127.0.0.1/udp/4001/quic-v1"},
		{"p2p.announce", "/ip4/0.0.0.0/tcp/4001", "use one of the peer's addresses", "/ip4/192.0.2.1/tcp/4001"},
		{"p2p.announce", "/ip4/192.0.2.1/tcp/0", "use the port that the peer listens on", "/ip4/192.0.2.1/tcp/4001"},
		{"p2p.announce", "/dnsaddr/example.org", "use dns4 or dns6 with a port", "/dns4/example.org/tcp/4001"},
		{"p2p.peers", "/ip4/192.0.2.1/tcp/4001", "append /p2p/ and the id", "/ip4/192.0.2.1/tcp/4001" + id},
		{"p2p.browser", "yes", "neither true nor false", "true"},
		{"chain.rpc", "127.0.0.1:8545", "http://127.0.0.1:8545", ""},
		{"chain.rpc", "ftp://127.0.0.1:8545", "must be http, https, ws or wss", "ws://127.0.0.1:8545"},
		{"client.account", "alice", "0x and 40 hex digits", "0xa1f30c5e401c2e48ad6022eb617d8e43ed0ad5bc"},
		{"delivery.webhook", "shop.example/orders", "https://shop.example/orders", ""},
		{"delivery.webhook", "http://shop.example/orders", "http to 127.0.0.1, [::1] or localhost", "http://[::1]/orders"},
		{"delivery.webhook", "ftp://shop.example/orders", "use https", "https://shop.example/orders"},
		{"delivery.webhook", "https://me@shop.example/orders", "contains a user name: remove it", "https://shop.example/orders"},
		{"delivery.webhook", "https://shop.example/orders#new", "has a #fragment, which is never sent: remove it", "https://shop.example/orders"},
		{"delivery.secret_file", "", "set it to the file with the secret", "keys/webhook"},
		{"aggregator.listen", "8080", "HOST:PORT such as 127.0.0.1:9460, or empty", "127.0.0.1:9460"},
		{"aggregator.listen", "8080", "or empty", " "},
		{"aggregator.hosts", "https://board.example:443", "board.example", ""},
		{"aggregator.cors", "wallet.example/", "https://wallet.example", ""},
		{"aggregator.retention_time", "30 days", "720h", ""},
		{"aggregator.retention_time", "0s", "must be positive", "1s"},
		{"aggregator.retention_size", "10 GiB", "10GB", ""},
		{"aggregator.retention_size", "0B", "must be positive", "1B"},
		{"metrics.listen", "localhost", "127.0.0.1:9460", ""},
		{"log.level", "loud", "info,p2p=debug", ""},
		{"log.format", "xml", "must be auto, text or json", "json"},
	} {
		h := homes[p2p.RoleValidator]
		for role, other := range homes {
			if c := other.Config(); c.CheckUse(tt.key) == nil {
				h = homes[role]
			}
		}
		_, err := h.Set(tt.key, tt.wrong)
		require.ErrorContains(t, err, tt.asked, "%s = %q", tt.key, tt.wrong)
		right := tt.right
		if right == "" {
			right = tt.asked
		}
		_, err = h.Set(tt.key, strings.TrimSpace(right))
		require.NoError(t, err, "%s = %q was refused before", tt.key, tt.wrong)
	}
}

// A file with several errors can be fixed one key at a time.
func TestFaultsAreFixedOneByOne(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	require.NoError(t, os.WriteFile(h.ConfigPath(), []byte("[node]\nrole = 'client'\n[chain]\nrpc = 'node'\n[log]\nlevel = 'loud'\nformat = 'xml'\n"), 0o600))
	_, err := h.Set("log.format", "yaml")
	require.ErrorContains(t, err, `log.format is "yaml"`)
	for _, fix := range [][2]string{{"log.format", "json"}, {"chain.rpc", "http://127.0.0.1:8545"}, {"log.level", "info"}} {
		_, err := h.Set(fix[0], fix[1])
		require.NoError(t, err)
	}
	h, err = Open(h.Dir(), noEnv)
	require.NoError(t, err)
	require.NoError(t, h.Validate())
	_, err = h.Set("log.level", "loud")
	require.Error(t, err, "a valid file stays valid")
}

// Following the error's advice switches from the webhook to a command.
func TestOneOfTwoDeliveriesIsChosen(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	set := func(key, text string) error { _, err := h.Set(key, text); return err }
	require.NoError(t, set("delivery.webhook", "https://shop.example/orders"))
	require.ErrorContains(t, set("delivery.command", "cat"), "clear one of them")
	require.NoError(t, set("delivery.webhook", ""))
	require.NoError(t, set("delivery.command", "cat"))
}

// Following the advice in an error about a file makes the file usable.
func TestFileIsAcceptedAfterItsErrorRemedy(t *testing.T) {
	h := newHome(t, p2p.RoleValidator)
	require.NoError(t, os.WriteFile(h.PasswordPath(), []byte("\nsecret"), 0o644))
	read := func() error { _, _, err := h.Password(); return err }
	require.ErrorContains(t, read(), "chmod 600 "+h.PasswordPath())
	require.NoError(t, os.Chmod(h.PasswordPath(), 0o600))
	require.ErrorContains(t, read(), "the first line of "+h.PasswordPath()+" is empty: write the password there")
	require.NoError(t, os.WriteFile(h.PasswordPath(), []byte("secret"), 0o600))
	require.NoError(t, read())
	require.NoError(t, os.Remove(h.PasswordPath()))
	require.ErrorContains(t, read(), "or set keystore.password_file to another file")
	other := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(other, []byte("secret"), 0o600))
	require.NoError(t, h.Config().Set("keystore.password_file", other))
	require.NoError(t, read())

	require.ErrorContains(t, h.NewVoteKey(), "move it away first")
	require.NoError(t, os.Rename(h.VoteKeyPath(), other))
	require.NoError(t, h.NewVoteKey())
}
