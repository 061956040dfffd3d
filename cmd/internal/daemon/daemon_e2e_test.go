//go:build e2e

package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// A clock that is minutes off stops nothing, because the protocol uses chain time. The peer reports it with a remedy.
func TestClockSkewIsReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	validator := w.home(p2p.RoleValidator, "dave")
	ahead := w.run(validator, func() time.Time { return time.Now().Add(5 * time.Minute) })
	w.wait(ahead, "quorum")
	self := w.wait(ahead, "block")
	require.True(t, *self.Running.Signing)
	require.Len(t, self.Running.Problems, 1)
	require.Regexp(t, `clock is 5m\d+s ahead of the chain's: set the clock`, self.Running.Problems[0])

	behind := w.run(w.home(p2p.RoleAggregator, "olivia"), func() time.Time { return time.Now().Add(-5 * time.Minute) })
	w.wait(behind, "block")
	self = w.wait(behind, "block")
	require.Regexp(t, `clock is (4m5\d|5m\d+)s behind the chain's: set the clock`, strings.Join(self.Running.Problems, "\n")) // it also has no connections
}

// After the last epoch has ended, waiting for a quorum fails with the reason, and the peer is not ready.
func TestEndedEpochIsReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := w.run(w.home(p2p.RoleValidator, "dave"), time.Now)
	w.wait(c, "quorum")
	ready := func() error { return c.Get(t.Context(), api.RouteReady, "", nil, new(document.Health)) }
	require.NoError(t, ready())
	w.clockOffset.Store(int64(25 * time.Hour))
	// The epoch ends with a finalized block, which may be any number of blocks behind.
	require.Eventually(t, func() bool {
		var self api.Self
		err := c.Get(t.Context(), api.RouteWait, "", url.Values{"for": {"block"}, "timeout": {"30s"}}, &self)
		return err == nil && strings.Contains(strings.Join(self.Running.Problems, "\n"), "ended at")
	}, time.Minute, time.Millisecond)
	err := c.Get(t.Context(), api.RouteWait, "", url.Values{"for": {"quorum"}, "timeout": {"1ms"}}, new(api.Self))
	require.ErrorContains(t, err, "ended at")
	require.ErrorContains(t, err, "no more payments can be certified")
	require.ErrorContains(t, ready(), "503")
}

// Invalid requests get an error code and a message that names the problem.
func TestErrorsOfTheAPI(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	validator := w.run(w.home(p2p.RoleValidator, "dave"), time.Now)
	client := w.run(w.home(p2p.RoleClient, "alice"), time.Now)
	w.wait(client, "block")
	to := "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"
	id := "0x" + strings.Repeat("ab", 32)
	for _, c := range []struct {
		name    string
		do      func() error
		code    string
		message string
	}{
		{"not a client", func() error {
			return validator.Post(t.Context(), api.RoutePayments, "", api.PayRequest{To: to, Amount: "1", Auto: true}, new(document.Payment))
		}, api.CodeWrongRole, "has the role validator"},
		{"too many decimals", func() error {
			return client.Post(t.Context(), api.RoutePayments, "", api.PayRequest{To: to, Amount: "10.0000001", Auto: true}, new(document.Payment))
		}, api.CodeUsage, "round it"},
		{"unknown asset", func() error {
			return client.Post(t.Context(), api.RoutePayments, "", api.PayRequest{To: to, Amount: "1", Asset: "EUR", Auto: true}, new(document.Payment))
		}, api.CodeUsage, "pathUSD"},
		{"a payment request and more", func() error {
			return client.Post(t.Context(), api.RoutePayments, "", api.PayRequest{To: to, Request: "allegro:" + to, Auto: true}, new(document.Payment))
		}, api.CodeUsage, "leave out to"},
		{"a malformed payment request", func() error {
			return client.Post(t.Context(), api.RoutePayments, "", api.PayRequest{Request: "allegro:" + to, Auto: true}, new(document.Payment))
		}, api.CodeUsage, "nothing after the payee"},
		{"a request without a note", func() error {
			return client.Post(t.Context(), api.RouteRequests, "", api.AskRequest{Amount: "1", Seconds: "0"}, new(api.PaymentRequest))
		}, api.CodeUsage, "requires a note"},
		{"a request with a hidden note", func() error {
			return client.Post(t.Context(), api.RouteRequests, "", api.AskRequest{Amount: "1", Note: "a\u202eb", Seconds: "0"}, new(api.PaymentRequest))
		}, api.CodeUsage, "not printable"},
		{"a negative lifetime", func() error {
			return client.Post(t.Context(), api.RouteRequests, "", api.AskRequest{Amount: "1", Note: "a", Seconds: "-1"}, new(api.PaymentRequest))
		}, api.CodeUsage, "whole number"},
		{"a malformed note hash", func() error { return client.Get(t.Context(), api.RouteRequest, "INV-7", nil, new(api.PaymentRequest)) }, api.CodeUsage, "64 hex digits"},
		{"an unknown order", func() error { return client.Get(t.Context(), api.RouteOrder, id, nil, new(api.Order)) }, api.CodeNotFound, "no such order"},
		{"redelivering an unknown order", func() error { return client.Post(t.Context(), api.RouteRedeliver, id, nil, new(api.Order)) }, api.CodeNotFound, "no such order"},
		{"an unknown order state", func() error {
			return client.Get(t.Context(), api.RouteOrders, "", url.Values{"state": {"paid"}}, new(api.Orders))
		}, api.CodeUsage, "expected waiting, accepted, reversed or final"},
		{"too many orders", func() error {
			return client.Get(t.Context(), api.RouteOrders, "", url.Values{"limit": {"1001"}}, new(api.Orders))
		}, api.CodeUsage, "from 1 to 1000"},
		{"orders of a validator", func() error { return validator.Get(t.Context(), api.RouteOrders, "", nil, new(api.Orders)) }, api.CodeWrongRole, "has the role validator"},
		{"a request of a validator", func() error { return validator.Get(t.Context(), api.RouteRequests, "", nil, new(api.Requests)) }, api.CodeWrongRole, "has the role validator"},
		{"no money", func() error {
			return client.Post(t.Context(), api.RoutePayments, "", api.PayRequest{To: to, Amount: "1", Auto: true}, new(document.Payment))
		}, "insufficient_funds", "spendable"},
		{"unknown payment", func() error { return client.Get(t.Context(), api.RoutePayment, id, nil, new(document.Payment)) }, api.CodeNotFound, "not known"},
		{"a malformed tx id", func() error { return client.Get(t.Context(), api.RouteQC, "0x12", nil, new(document.Payment)) }, api.CodeUsage, "64 hex digits"},
		{"a malformed multiaddr", func() error {
			return client.Post(t.Context(), api.RoutePeers, "", api.ConnectRequest{Address: "127.0.0.1:4001"}, new(document.Peers))
		}, api.CodeUsage, "did you mean /ip4/127.0.0.1/tcp/4001"},
		{"an unreachable peer", func() error {
			return client.Post(t.Context(), api.RoutePeers, "", api.ConnectRequest{Address: "/ip4/127.0.0.1/tcp/1/p2p/" + p2p.IdentityFromSeed("x").PeerID().String()}, new(document.Peers))
		}, api.CodeUnreachable, "refused"},
		{"disconnecting an unconnected peer", func() error {
			return client.Delete(t.Context(), api.RoutePeer, p2p.IdentityFromSeed("x").PeerID().String(), new(document.Peers))
		}, api.CodeUnreachable, "not connected"},
		{"disconnecting a malformed peer id", func() error { return client.Delete(t.Context(), api.RoutePeer, "x", new(document.Peers)) }, api.CodeUsage, "peer id"},
		{"unknown route", func() error { return client.Get(t.Context(), "/v1/nothing", "", nil, new(document.Peers)) }, api.CodeNotFound, "another version"},
		{"unknown profile", func() error { _, err := client.Raw(t.Context(), api.RouteProfile, "cpus", nil); return err }, api.CodeNotFound, "no profile"},
		{"not in time", func() error {
			return client.Get(t.Context(), api.RouteWait, "", url.Values{"for": {"quorum"}, "timeout": {"10ms"}}, new(api.Self))
		}, api.CodeDeadline, "dave"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := c.do()
			var failure *api.Error
			require.ErrorAs(t, err, &failure)
			require.Equal(t, c.code, failure.Code, failure.Message)
			require.Contains(t, failure.Message, c.message)
			if errors.Is(err, fastpay.InsufficientFunds) {
				require.Equal(t, "1000000", failure.Fields.Amounts["needed"])
			}
		})
	}
}

// A peer with a different network file is rejected in the handshake, and its operator sees why.
func TestWrongNetworkFileIsReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	dave := w.home(p2p.RoleValidator, "dave")
	validator := w.run(dave, time.Now)
	self := w.wait(validator, "quorum")
	w.file.Committees[0].Members[0].Addresses = self.Addresses
	w.file.Limits.DefaultLifeSeconds++
	client := w.run(w.home(p2p.RoleClient, "alice"), time.Now)
	err := client.Get(t.Context(), api.RouteWait, "", url.Values{"for": {"quorum"}, "timeout": {"3s"}}, new(api.Self))
	var failure *api.Error
	require.ErrorAs(t, err, &failure)
	require.Equal(t, api.CodeDeadline, failure.Code)
	require.Contains(t, failure.Message, "different network file")
	require.Contains(t, failure.Message, "compare the two network.toml")
}

// Every configuration key has an effect. The log keys are tested where logging is set up.
func TestEveryConfigKeyHasAnEffect(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.home(p2p.RoleValidator, "dave")
	// A probe returns a value that depends on one key.
	type probe func(t *testing.T, h *home.Home) any
	node := func(field func(p2p.Config) any) probe {
		return func(t *testing.T, h *home.Home) any {
			return field(h.Peer(&home.Inputs{File: w.file}, "test", vfs.Default).Node)
		}
	}
	self := func(field func(api.Self) any) probe {
		return func(t *testing.T, h *home.Home) any {
			require.NoError(t, h.SaveNetwork(w.file))
			d, err := New(t.Context(), h, w.options(time.Now))
			if err != nil {
				return err.Error()
			}
			defer func() { require.NoError(t, d.Close()) }()
			return field(d.Self())
		}
	}
	// Returns the node that is used after the primary one has been unreachable for a while.
	fallback := func(t *testing.T, h *home.Home) any {
		h.Config().Chain.RPC = "http://127.0.0.1:1"
		require.NoError(t, h.SaveNetwork(w.file))
		var hours atomic.Int64
		d, err := New(t.Context(), h, w.options(func() time.Time { return time.Unix(3600*hours.Add(1), 0) }))
		require.NoError(t, err)
		defer func() { require.NoError(t, d.Close()) }()
		_, err = d.Peer.Chain.ChainID(t.Context())
		require.ErrorIs(t, err, tempo.ErrUnreachable)
		node, _ := d.Peer.Chain.Node()
		return node
	}
	daemon := func(field func(*Daemon) any) probe {
		return func(_ *testing.T, h *home.Home) any { return field(&Daemon{Server: &control.Server{Home: h}}) }
	}
	// Returns the deliverer of orders, or the error that prevents it.
	deliverer := func(d *Daemon) any {
		in, err := d.Home.Inputs(time.Now)
		return fmt.Sprintf("%T %t %d %v", in.Deliverer, in.PaidInFull, in.DeliveryConcurrency, err)
	}
	// The follower subscribes to new blocks at chain.heads if that is set, and otherwise at the node.
	elsewhere, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, elsewhere.Close()) })
	announced := func(t *testing.T, h *home.Home) any {
		require.NoError(t, h.SaveNetwork(w.file))
		d, err := New(t.Context(), h, w.options(time.Now))
		require.NoError(t, err)
		defer func() { require.NoError(t, d.Close()) }()
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- d.Peer.Follower.Run(ctx, func(tempo.Update) error { return nil }) }()
		if h.Config().Chain.Heads != "" {
			conn, err := elsewhere.Accept()
			require.NoError(t, err)
			require.NoError(t, conn.Close())
		} else {
			require.Eventually(t, func() bool { return d.Peer.Follower.Status().Subscribed }, time.Minute, 10*time.Millisecond)
		}
		cancel()
		require.ErrorIs(t, <-ended, context.Canceled)
		return h.Config().Chain.Heads
	}
	linkHas := func(part string) probe {
		return func(t *testing.T, h *home.Home) any {
			h.Config().Client.Page = "https://pay.example"
			c, stop := w.start(h, time.Now)
			defer stop()
			var doc api.PaymentRequest
			require.NoError(t, c.Post(t.Context(), api.RouteRequests, "", api.AskRequest{Amount: "1", Note: time.Now().String(), Seconds: "0"}, &doc))
			return strings.Contains(*doc.Link, part)
		}
	}
	another := "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"
	peer := p2p.IdentityFromSeed("peer").PeerID().String()
	effects := map[string]struct {
		value string
		made  probe
	}{
		"node.name":       {"zoe", self(func(s api.Self) any { return s.Name })},
		"node.role":       {"client", node(func(c p2p.Config) any { return c.Role })},
		"p2p.listen":      {"/ip4/127.0.0.1/tcp/7101", node(func(c p2p.Config) any { return c.Listen })},
		"p2p.announce":    {"/ip4/192.0.2.1/tcp/7101", node(func(c p2p.Config) any { return c.Announce })},
		"p2p.peers":       {"/ip4/192.0.2.1/tcp/7101/p2p/" + peer, node(func(c p2p.Config) any { return c.Peers })},
		"p2p.browser":     {"true", node(func(c p2p.Config) any { return c.Browser })},
		"p2p.public":      {"true", node(func(c p2p.Config) any { return c.Public })},
		"p2p.certificate": {"tls.pem", node(func(c p2p.Config) any { return c.Certificate })},
		"p2p.certificate_key": {"key.pem", func(t *testing.T, h *home.Home) any {
			h.Config().P2P.Certificate = "tls.pem"
			return node(func(c p2p.Config) any { return c.CertificateKey })(t, h)
		}},
		"p2p.connections": {"5000", node(func(c p2p.Config) any { return c.Limits.ConnHigh })},
		"chain.rpc":       {"http://192.0.2.1:1", self(func(s api.Self) any { return s.Running.Chain.Node })},
		"chain.backups":   {w.url, fallback},
		"chain.heads":     {"ws://" + elsewhere.Addr().String(), announced},
		"client.account":  {another, self(func(s api.Self) any { return s.Account })},
		"client.page": {"https://pay.example", func(t *testing.T, h *home.Home) any {
			c, stop := w.start(h, time.Now)
			defer stop()
			var probe api.PaymentRequest
			require.NoError(t, c.Post(t.Context(), api.RouteRequests, "", api.AskRequest{Amount: "1", Note: "for " + h.Config().Client.Page + ".", Seconds: "0"}, &probe))
			return probe.Link == nil
		}},
		"client.shop_name":  {"Bob", linkHas("&shop=Bob&sig=")},
		"client.return_url": {"https://shop.example", linkHas("&back=https://shop.example&sig=")},
		"client.all_accounts": {"true", func(t *testing.T, h *home.Home) any {
			_, err := h.NewAccount("secret", home.RandomKDF)
			require.NoError(t, err)
			c, stop := w.start(h, time.Now)
			defer stop()
			var list api.Accounts
			require.NoError(t, c.Get(t.Context(), api.RouteAccounts, "", nil, &list))
			return len(list.Accounts)
		}},
		"delivery.webhook":      {"https://shop.example/orders", daemon(deliverer)},
		"delivery.paid_in_full": {"true", daemon(deliverer)},
		"delivery.concurrency":  {"64", daemon(deliverer)},
		"delivery.command":      {"true,--version", daemon(deliverer)},
		"delivery.secret_file": {"other", func(_ *testing.T, h *home.Home) any {
			h.Config().Delivery.Webhook = "https://shop.example/orders"
			return deliverer(&Daemon{Server: &control.Server{Home: h}})
		}},
		"api.daily_limit": {"5", func(t *testing.T, h *home.Home) any {
			var in home.Inputs
			require.NoError(t, errors.Join(h.SaveNetwork(w.file), in.ReadNetwork(h)))
			return in.DailyLimit
		}},
		"client.max_fee": {"0.01", func(t *testing.T, h *home.Home) any {
			var in home.Inputs
			require.NoError(t, errors.Join(h.SaveNetwork(w.file), in.ReadNetwork(h)))
			return in.MaxFee
		}},
		"self_settle.max_fee_per_hour": {"0.01", func(t *testing.T, h *home.Home) any {
			in, err := h.Inputs(time.Now)
			require.NoError(t, err)
			return in.SelfSettleFee
		}},
		"api.listen": {"127.0.0.1:1", func(_ *testing.T, h *home.Home) any { return h.Config().ServesAPI() }},
		"api.hosts": {"wallet.example", func(t *testing.T, h *home.Home) any {
			h.Config().API.Listen = "127.0.0.1:0"
			require.NoError(t, h.MakeTokens())
			c, stop := w.start(h, time.Now)
			defer stop()
			return w.caller(nil, w.wait(c, "api").Running.APIURL, "").with("Host", "wallet.example").send("/openapi.yaml", "").StatusCode
		}},
		"aggregator.listen":            {"127.0.0.1:1", func(_ *testing.T, h *home.Home) any { return h.Config().Aggregator.Listen }}, // see TestPortInUse
		"aggregator.hosts":             {"board.example", daemon(func(d *Daemon) any { return d.pageConfig().Hosts })},
		"aggregator.cors":              {"https://wallet.example", daemon(func(d *Daemon) any { return d.pageConfig().Origins })},
		"aggregator.trusted_proxies":   {"127.0.0.1", daemon(func(d *Daemon) any { return d.pageConfig().Proxies })},
		"aggregator.reads_per_second":  {"7", daemon(func(d *Daemon) any { return d.pageConfig().Limits.Requests })},
		"aggregator.writes_per_second": {"7", daemon(func(d *Daemon) any { return d.pageConfig().Limits.Writes })},
		"aggregator.streams":           {"7", daemon(func(d *Daemon) any { return d.pageConfig().Limits.Streams })},
		"aggregator.retention_time":    {"1h", daemon(func(d *Daemon) any { return retention(d.Home).Time })},
		"aggregator.retention_size":    {"1MB", daemon(func(d *Daemon) any { return retention(d.Home).Bytes })},
		"metrics.listen":               {"127.0.0.1:1", func(_ *testing.T, h *home.Home) any { return h.Config().Metrics.Listen }}, // see TestPortInUse
		"validator.sponsor":            {another, self(func(s api.Self) any { return s.Account })},
		"validator.hourly_budget": {"5", func(t *testing.T, h *home.Home) any {
			budget, err := h.Config().Validator.Budget(0)
			require.NoError(t, err)
			return budget
		}},
		"keystore.password_file": {"other", func(_ *testing.T, h *home.Home) any { return h.PasswordPath() }},
	}
	for _, key := range home.Keys() {
		if strings.HasPrefix(key, "log.") {
			continue
		}
		t.Run(key, func(t *testing.T) {
			effect, ok := effects[key]
			require.True(t, ok, "no probe covers this key")
			role := p2p.RoleClient
			switch key {
			case "node.role", "node.name":
				role = p2p.RoleAggregator
			case "validator.sponsor", "validator.hourly_budget":
				role = p2p.RoleValidator
			}
			h := w.home(role, "p-"+strings.ReplaceAll(key, ".", "-"))
			before := effect.made(t, h)
			require.NoError(t, h.Config().Set(key, effect.value))
			require.NotEqual(t, before, effect.made(t, h))
		})
	}
}

// At the end of an epoch, running peers switch to the next committee: they join its topics, and its validators connect
// and sign.
func TestNextCommitteeBecomesActive(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	dave, edgar := w.home(p2p.RoleValidator, "dave"), w.home(p2p.RoleValidator, "edgar")
	// Dave is the only validator until the change, and then Edgar joins. The margin is for a slow start of the peers.
	changeAt := time.Now().Add(peer.JoinBefore*time.Second + 5*time.Minute)
	change := uint64(changeAt.Unix())
	both := w.file.Committees[0]
	w.file.Committees = []netfile.Committee{
		{Epoch: 1, End: change, Members: both.Members[:1]},
		{Epoch: 2, Start: change, End: both.End, Members: both.Members},
	}
	first := w.run(dave, time.Now)
	w.file.Committees[0].Members = []netfile.Member{both.Members[0]}
	w.file.Committees[0].Members[0].Addresses = w.wait(first, "quorum").Addresses
	w.file.Committees[1].Members = []netfile.Member{w.file.Committees[0].Members[0], both.Members[1]}
	second := w.run(edgar, time.Now)
	topics := func() (names []string) {
		var doc document.Topics
		require.NoError(t, first.Get(t.Context(), api.RouteTopics, "", nil, &doc))
		for _, topic := range doc.Topics {
			if topic.Kind == "cert" {
				names = append(names, topic.Name)
			}
		}
		return names
	}
	require.Len(t, topics(), 1)
	w.clockOffset.Store(int64(time.Until(changeAt) - 4*time.Second))

	for _, peer := range []*api.Client{first, second} {
		var c document.Committee
		for {
			require.NoError(t, peer.Get(t.Context(), api.RouteCommittee, "", nil, &c))
			if c.Epoch == "2" {
				break
			}
			w.wait(peer, "block")
		}
		self := w.wait(peer, "quorum")
		require.Equal(t, uint64(2), self.Running.Ready.Weight)
		require.True(t, *self.Running.Signing)
	}
	require.Len(t, topics(), 2, "the old topics are left a while later")
}

// A peer of any role stops with the reason, before it reads anything, if its node is on another chain than the
// network's or than the one in its store.
func TestWrongChainIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.home(p2p.RoleValidator, "dave")
	for _, role := range []p2p.Role{p2p.RoleClient, p2p.RoleAggregator} {
		h := w.home(role, "p-"+string(role))
		w.file.Chain.ID++
		require.ErrorContains(t, w.runUntilFailure(h), "chain 31337 is at", role)
		w.file.Chain.ID--

		h = w.home(role, "q-"+string(role))
		client, stop := w.start(h, time.Now)
		w.wait(client, "block")
		stop()
		other := newWorld(t)
		require.NoError(t, h.Config().Set("chain.rpc", other.url))
		require.ErrorIs(t, w.runUntilFailure(h), peer.ErrWrongChain, role)
	}
}

// A node without its own consensus only repeats another node's finality. On a public chain the peer reports that.
func TestUnverifiedFinalityIsLabelled(t *testing.T) {
	t.Parallel()
	w := newWorldOn(t, 42431) // the embedded chain behaves like such a node
	w.home(p2p.RoleValidator, "dave")
	client, stop := w.start(w.home(p2p.RoleClient, "alice"), time.Now)
	defer stop()
	self := w.wait(client, "block")
	require.Contains(t, strings.Join(self.Running.Problems, "\n"), "or later without --follow.nocertify")
}

// If root runs a peer in another user's home, all files still belong to that user.
func TestRootLeavesTheHomeToItsOwner(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Fatal("this test changes file owners: run it as root")
	}
	const another = 65534
	w := newWorld(t)
	w.home(p2p.RoleValidator, "dave")
	h := w.home(p2p.RoleClient, "alice")
	require.NoError(t, os.Remove(h.DataDir()))
	each := func(visit func(path string, info fs.FileInfo)) {
		require.NoError(t, filepath.WalkDir(h.Dir(), func(path string, entry fs.DirEntry, err error) error {
			require.NoError(t, err)
			info, err := entry.Info()
			if !errors.Is(err, fs.ErrNotExist) { // the database has just removed it
				require.NoError(t, err)
				visit(path, info)
			}
			return nil
		}))
	}
	each(func(path string, _ fs.FileInfo) { require.NoError(t, os.Lchown(path, another, another)) })
	_, stop := w.start(h, time.Now)
	files := 0
	look := func(path string, info fs.FileInfo) {
		files++
		require.EqualValues(t, another, info.Sys().(*syscall.Stat_t).Uid, path)
	}
	each(look)
	stop()
	each(look)
	require.Greater(t, files, 20)
}
