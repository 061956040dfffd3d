//go:build e2e

package doctor_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/doctor"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// waitLimit is far longer than any wait takes on a slow machine.
const waitLimit = 2 * time.Minute

// waitFor polls until a condition holds.
func waitFor(t *testing.T, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > waitLimit {
			t.Fatalf("the condition was not met within %s", waitLimit)
		}
	}
}

// cause is a fault in a home, chain or network, with the finding that it must produce.
type cause struct {
	check    string
	level    doctor.Level
	measured string // a substring
	chain    func(*devchain.Config)
	do       func(w *fixture)
}

// Configurations of faulty chains.
var (
	// manual produces no blocks.
	manual = func(age time.Duration) func(*devchain.Config) {
		return func(c *devchain.Config) { c.Manual, c.GenesisTime = true, time.Now().Add(-age) }
	}
	// lagging finalizes blocks late, and has a genesis block of the given age.
	lagging = func(blocks uint64, age time.Duration) func(*devchain.Config) {
		return func(c *devchain.Config) { c.FinalityLag, c.GenesisTime = blocks, time.Now().Add(-age) }
	}
	otherChain = func(c *devchain.Config) { c.ChainID = 5 }
)

// deadURL is the URL of a node that is down.
const deadURL = "http://127.0.0.1:1"

// clockOff offsets the clock.
func clockOff(by time.Duration) func(*fixture) {
	return func(w *fixture) { w.opts.Now = func() time.Time { return time.Now().Add(by) } }
}

// remove removes a file of the home.
func remove(path func(*home.Home) string) func(*fixture) {
	return func(w *fixture) { require.NoError(w.t, os.Remove(path(w.home))) }
}

// setting changes the config.
func setting(change func(*home.Config)) func(*fixture) {
	return func(w *fixture) { change(w.home.Config()) }
}

// network changes the network file.
func network(change func(*fixture)) func(*fixture) {
	return func(w *fixture) { w.edit(func() { change(w) }) }
}

// stoppedCauses returns the faults that doctor detects in a stopped peer's home.
func stoppedCauses() []cause {
	const red, yellow = doctor.Red, doctor.Yellow
	return []cause{
		{"config", red, "node.name", nil, setting(func(c *home.Config) { c.Node.Name = "" })},
		{"network", red, "network.toml", nil, remove((*home.Home).NetworkPath)},
		{"limits", yellow, "limits.min_settle_seconds is", nil, func(w *fixture) { w.edit(func() { w.file.Chain.ID = 7 }) }},

		{"lock", yellow, "remains from pid 9", nil, func(w *fixture) { require.NoError(w.t, w.home.SaveRunning(home.Running{PID: 9})) }},
		{"lock", red, "its API does not respond", nil, func(w *fixture) {
			lock, err := w.home.Lock("allegro validator run")
			require.NoError(w.t, err)
			w.t.Cleanup(func() { require.NoError(w.t, lock.Free()) })
		}},
		{"lock", red, "reading api.json", nil, func(w *fixture) {
			require.NoError(w.t, os.MkdirAll(filepath.Join(w.home.Dir(), "run", "api.json"), 0o700))
		}},

		{"permissions", red, "validator.key has mode 0644", nil, func(w *fixture) { require.NoError(w.t, os.Chmod(w.home.VoteKeyPath(), 0o644)) }},
		{"permissions", yellow, "dave has mode 0755", nil, func(w *fixture) { require.NoError(w.t, os.Chmod(w.home.Dir(), 0o755)) }},
		{"permissions", red, "not a directory", nil, func(w *fixture) {
			keys := filepath.Dir(w.home.VoteKeyPath())
			require.NoError(w.t, os.Rename(keys, keys+".old"))
			require.NoError(w.t, os.WriteFile(keys, nil, 0o600))
		}},

		{"keys", red, "vote key", nil, remove((*home.Home).VoteKeyPath)},
		{"keys", red, "has been exported", nil, func(w *fixture) {
			ticket, err := home.PrepareImport(w.t.TempDir())
			require.NoError(w.t, err)
			require.NoError(w.t, w.home.Export(ticket, filepath.Join(w.t.TempDir(), "export")))
		}},
		{"keys", red, "transport key", nil, remove((*home.Home).IdentityPath)},
		{"keys", red, "wrong password", nil, func(w *fixture) {
			require.NoError(w.t, os.WriteFile(w.home.PasswordPath(), []byte("wrong\n"), 0o600))
		}},
		{"keys", red, "password file", nil, remove((*home.Home).PasswordPath)},
		{"keys", red, "validator.sponsor is not set in config.toml", nil, setting(func(c *home.Config) { c.Validator.Sponsor = netfile.Address{} })},
		{"keys", yellow, "at the terminal", nil, setting(func(c *home.Config) { c.Keystore.PasswordFile = "" })},

		{"seat", red, "in no committee", nil, network(func(w *fixture) { w.member(0).Key = netfile.Key{2} })},
		{"seat", red, "lists sponsor", nil, network(func(w *fixture) { w.member(0).Sponsor = netfile.Address{8} })},
		{"seat", red, "lists this validator at", nil, network(func(w *fixture) { w.member(0).Addresses = []string{w.address("frank")} })},
		{"seat", yellow, "has no address for this validator", nil, network(func(w *fixture) { w.member(0).Addresses = nil })},
		{"seat", yellow, "is not in the active committee: epoch 1 lasts from", nil, network(func(w *fixture) { w.file.Committees[0].Start = uint64(time.Now().Add(time.Hour).Unix()) })},
		{"running", red, "active committee (epoch 1) but is not running", nil, func(*fixture) {}},

		{"listen", red, "address already in use", nil, func(w *fixture) { w.home.Config().Metrics.Listen = w.other.Addr().String() }},
		{"listen", yellow, "has no listen address", nil, setting(func(c *home.Config) { c.P2P.Listen = nil })},
		{"sync", red, "cannot be written", nil, remove((*home.Home).DataDir)},
		{"space", red, "no such file", nil, remove((*home.Home).DataDir)},

		{"chain", red, "is on chain 5, but network.toml is for chain 31337", otherChain, func(*fixture) {}},
		{"backup", yellow, "127.0.0.1:1 does not respond", nil, setting(func(c *home.Config) { c.Chain.Backups = []string{deadURL} })},
		{"backup", red, "is on chain 5", nil, func(w *fixture) {
			url, _ := serveChain(w.t, nil, otherChain)
			w.home.Config().Chain.Backups = []string{url}
		}},
		{"sponsor", yellow, "could not be read", nil, func(w *fixture) { w.home.Config().Chain.RPC, _ = serveChain(w.t, refusing("0x70a08231"), nil) }}, // balanceOf
		{"fee-token", yellow, "has 0.00 of the fee token", nil, shop(func(*fixture) {})},
		{"fee-token", yellow, "max_fee_per_hour is 0.00", nil, shop(setting(func(c *home.Config) { c.SelfSettle.MaxFeePerHour = "0" }))},
		{"fee-token", yellow, "could not be read", nil, shop(func(w *fixture) { w.home.Config().Chain.RPC, _ = serveChain(w.t, refusing("0x70a08231"), nil) })},
		{"clock", yellow, "could not be compared", nil, func(w *fixture) { w.stopChain() }},
	}
}

// shop replaces the home by that of a wallet that accepts payments at CERTIFIED, and then applies change.
func shop(change func(*fixture)) func(*fixture) {
	return func(w *fixture) {
		h, account := w.create(p2p.RoleClient, "bob", w.home.Config().Chain.RPC, newKey(w.t))
		h.Config().Client.Account, h.Config().Accept = account, []home.Accept{{At: "certified"}}
		w.home = h
		w.edit(func() { change(w) })
	}
}

// measuredCauses returns the faults of a stopped peer that are evaluated by package health.
func measuredCauses() []cause {
	const red, yellow = doctor.Red, doctor.Yellow
	return []cause{
		{"term", red, "no more payments can be certified", nil, network(func(w *fixture) { w.file.Committees[0].End = uint64(time.Now().Add(-time.Minute).Unix()) })},
		{"chain", red, "refused", nil, setting(func(c *home.Config) { c.Chain.RPC = deadURL })},
		{"chain", red, "has reported no new block for 1m", manual(time.Minute), func(*fixture) {}},
		{"block-time", yellow, "network.toml specifies 5s", fastBlocks, slowFile},
		{"finality", yellow, "is behind the latest block by", lagging(1_000, 0), func(w *fixture) {
			w.edit(func() { w.file.Limits.MinSettleSeconds = 600 })
			untilHeight(4)(w)
		}},
		{"finality", red, "reports no finalized block", nil, func(w *fixture) { w.home.Config().Chain.RPC, _ = serveChain(w.t, refusing(`"finalized"`), nil) }},
		{"sponsor", red, "has no token 0x0700", nil, network(func(w *fixture) { w.file.Fees.FeeToken = netfile.Address{7} })},
		{"sponsor", red, "cannot pay for a payment", nil, setting(func(c *home.Config) { c.Validator.Sponsor = netfile.Address{8} })},
		{"sponsor", yellow, "enough for 100 payments", nil, network(expensiveGas)},
		{"clock", yellow, "ahead of the chain's", nil, clockOff(66 * time.Second)},
		{"committee", yellow, "edgar (weight 1) is unreachable: dial tcp", nil, func(w *fixture) { require.NoError(w.t, w.other.Close()) }},
		{"committee", yellow, "no TCP address", nil, network(func(w *fixture) {
			w.member(1).Addresses = []string{"/ip4/127.0.0.1/udp/1/quic-v1/p2p/" + p2p.IdentityFromSeed("edgar").PeerID().String()}
		})},
		{"quorum", red, "weight 1 of 2", nil, func(*fixture) {}}, // this validator is stopped
	}
}

// expensiveGas raises the gas price so that the sponsor can pay for only 100 payments.
func expensiveGas(w *fixture) {
	price := uint256.NewInt(sponsorBalance / 100 * 1_000_000_000_000 / fastpay.PaymentGas)
	w.file.Fees.MaxFeePerGas = []netfile.Amount{netfile.Amount(*price)}
}

// fastBlocks configures many blocks per second.
func fastBlocks(c *devchain.Config) { c.BlockTime = 10 * time.Millisecond }

// slowFile sets a block time of five seconds in the network file, and waits for enough blocks to measure the real one.
func slowFile(w *fixture) {
	w.edit(func() { w.file.Chain.BlockTimeSeconds, w.file.Limits.MinSettleSeconds = 5, 50 })
	untilHeight(health.BlocksOfPace)(w)
}

// untilHeight waits until the chain reaches a height.
func untilHeight(height uint64) func(*fixture) {
	return func(w *fixture) {
		chain, err := tempo.Dial(w.t.Context(), w.home.Config().Chain.RPC, tempo.Options{})
		require.NoError(w.t, err)
		defer chain.Close()
		waitFor(w.t, func() bool {
			head, err := chain.Header(w.t.Context(), tempo.Latest)
			require.NoError(w.t, err)
			return head.Number >= height
		})
	}
}

// refusing wraps a node so that requests containing words fail.
func refusing(words string) func(node http.Handler) http.Handler {
	return func(node http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(r.Body)
			if err != nil {
				w.WriteHeader(http.StatusBadRequest)
				return
			}
			var call struct {
				ID json.RawMessage `json:"id"`
			}
			if strings.Contains(string(body), words) && json.Unmarshal(body, &call) == nil {
				w.Header().Set("Content-Type", "application/json")
				io.WriteString(w, `{"jsonrpc":"2.0","id":`+string(call.ID)+`,"error":{"code":-39001,"message":"unknown block"}}`)
				return
			}
			again := httptest.NewRequest(r.Method, r.URL.String(), strings.NewReader(string(body)))
			again.Header = r.Header
			node.ServeHTTP(w, again)
		})
	}
}
