//go:build e2e

package doctor_test

import (
	"context"
	"crypto/ecdsa"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/doctor"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// fixture has the home of a stopped validator in a committee of two, a chain, and a listener at the other validator's
// address.
type fixture struct {
	t         *testing.T
	home      *home.Home
	file      *netfile.File
	other     net.Listener
	stopChain func() // stops block production
	opts      doctor.Options

	otherSponsor *ecdsa.PrivateKey // edgar's, if a test runs that validator
}

// newFixture creates a fixture. change, if not nil, modifies the chain's config.
func newFixture(t *testing.T, change func(*devchain.Config)) *fixture {
	t.Helper()
	sponsor, otherSponsor := newKey(t), newKey(t)
	url, stop := serveChain(t, nil, func(c *devchain.Config) {
		c.Alloc = map[common.Address]map[common.Address]*uint256.Int{
			testnet.FeeToken: {
				crypto.PubkeyToAddress(sponsor.PublicKey):      uint256.NewInt(sponsorBalance),
				crypto.PubkeyToAddress(otherSponsor.PublicKey): uint256.NewInt(sponsorBalance),
			},
		}
		if change != nil {
			change(c)
		}
	})
	other, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = other.Close() }) // a test may have closed it

	w := &fixture{
		t: t, other: other, otherSponsor: otherSponsor, stopChain: stop, file: testnet.NewFile(netfile.PaymentLane, time.Second),
		opts: doctor.Options{Now: time.Now, Version: "test"},
	}
	w.file.Committees = []netfile.Committee{{Epoch: 1, End: uint64(time.Now().Add(30 * 24 * time.Hour).Unix())}}
	w.home = w.validator("dave", url, sponsor)
	w.edit(func() { w.member(0).Addresses = []string{"/ip4/127.0.0.1/tcp/1/p2p/" + w.peerID(w.home)} })
	w.edit(func() { w.seat(netfile.Key{1}, "edgar", w.address("edgar")) })
	return w
}

// serveChain serves a chain until the test ends; stop halts block production earlier. Blocks come faster than the
// network file says, to keep tests short. front optionally wraps the handler, and change optionally modifies the
// config.
func serveChain(t *testing.T, front func(http.Handler) http.Handler, change func(*devchain.Config)) (url string, stop func()) {
	t.Helper()
	cfg := devchain.DefaultConfig()
	cfg.BlockTime = 100 * time.Millisecond
	if change != nil {
		change(&cfg)
	}
	chain, err := devchain.New(cfg)
	require.NoError(t, err)
	handler := chain.Handler()
	if front != nil {
		handler = front(handler)
	}
	server := httptest.NewServer(handler)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := chain.Run(ctx); err != nil {
			t.Error(err)
		}
	}()
	stop = func() {
		cancel()
		<-ended
	}
	t.Cleanup(func() {
		stop()
		require.NoError(t, chain.Close())
		server.Close()
	})
	return server.URL, stop
}

// sponsorBalance is the fee token balance of each validator's sponsor, in units.
const sponsorBalance = 1_000_000_000

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := crypto.GenerateKey()
	require.NoError(t, err)
	return key
}

// create creates a home with an account that is not yet set in its config.
func (w *fixture) create(role p2p.Role, name, chainURL string, key *ecdsa.PrivateKey) (*home.Home, netfile.Address) {
	w.t.Helper()
	c := home.DefaultConfig(role)
	c.Node.Name, c.Chain.RPC, c.Metrics.Listen = name, chainURL, ""
	h, err := home.Create(filepath.Join(w.t.TempDir(), name), c)
	require.NoError(w.t, err)
	account, err := h.ImportAccount(key, "secret", home.RandomKDF)
	require.NoError(w.t, err)
	require.NoError(w.t, home.WriteNew(h.PasswordPath(), []byte("secret\n")))
	return h, netfile.Address(account)
}

// validator creates a validator's home and adds the validator to the committee.
func (w *fixture) validator(name, chainURL string, sponsor *ecdsa.PrivateKey) *home.Home {
	w.t.Helper()
	h, account := w.create(p2p.RoleValidator, name, chainURL, sponsor)
	h.Config().Validator.Sponsor = account
	key, err := h.VoteKey()
	require.NoError(w.t, err)
	w.seat(key.Public, name)
	w.member(len(w.members()) - 1).Sponsor = account
	return h
}

// seat adds a key to the committee.
func (w *fixture) seat(key netfile.Key, name string, addresses ...string) {
	c := &w.file.Committees[0]
	c.Members = append(c.Members, netfile.Member{Name: name, Key: key, Weight: 1, Sponsor: netfile.Address{byte(len(c.Members)), 9}, Addresses: addresses})
}

func (w *fixture) members() []netfile.Member    { return w.file.Committees[0].Members }
func (w *fixture) member(i int) *netfile.Member { return &w.file.Committees[0].Members[i] }

// edit changes the home's network file.
func (w *fixture) edit(change func()) {
	w.t.Helper()
	change()
	require.NoError(w.t, w.home.SaveNetwork(w.file))
}

func (w *fixture) peerID(h *home.Home) string {
	w.t.Helper()
	identity, err := h.Identity()
	require.NoError(w.t, err)
	return identity.PeerID().String()
}

// address returns a multiaddr with the listener's port and the named validator's peer id.
func (w *fixture) address(name string) string {
	_, port, err := net.SplitHostPort(w.other.Addr().String())
	require.NoError(w.t, err)
	return "/ip4/127.0.0.1/tcp/" + port + "/p2p/" + p2p.IdentityFromSeed(name).PeerID().String()
}

func (w *fixture) examine() []doctor.Finding {
	return doctor.Examine(w.t.Context(), w.home, w.opts)
}

// freezeClock fixes the time that the checks see, however long they take.
func (w *fixture) freezeClock(now time.Time) { w.opts.Now = func() time.Time { return now } }

// notGreen returns the yellow and red findings. It omits sync and space, which depend on the test machine.
func (w *fixture) notGreen() []doctor.Finding {
	return slices.DeleteFunc(w.examine(), func(f doctor.Finding) bool {
		return f.Level == doctor.Green || f.Check == "sync" || f.Check == "space"
	})
}

// A stopped validator's only problems are that it is not running and that the quorum lacks its vote. The examination
// leaves no file behind.
func TestStoppedHomeIsExamined(t *testing.T) {
	w := newFixture(t, nil)
	w.freezeClock(time.Now()) // keeps blocks recent on a busy machine
	before, err := os.ReadDir(w.home.DataDir())
	require.NoError(t, err)
	var red []string
	for _, f := range w.notGreen() {
		require.Equal(t, doctor.Red, f.Level, "%+v", f)
		red = append(red, f.Check)
	}
	require.Equal(t, []string{"running", "quorum"}, red)
	after, err := os.ReadDir(w.home.DataDir())
	require.NoError(t, err)
	require.Equal(t, len(before), len(after))
}

// A stopped client has no findings.
func TestStoppedClientHasNoFindings(t *testing.T) {
	w := newFixture(t, nil)
	w.member(0).Addresses = []string{w.address("dave")}
	client := w.payer("alice", w.home.Config().Chain.RPC)
	require.NoError(t, client.SaveNetwork(w.file))
	w.home = client
	w.freezeClock(time.Now())
	require.Empty(t, w.notGreen())
	require.Contains(t, w.examine(), doctor.Finding{Check: "running", Level: doctor.Green, Measured: "no peer is running, and the active committee does not depend on it"})
}
