package p2p

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/libp2p/go-libp2p"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestConfigValidate(t *testing.T) {
	w := NewWorld(t, 2)
	good := func(i int) Config {
		cfg := w.Config(i)
		cfg.Identity = IdentityFromSeed("config")
		cfg.Sink, cfg.Responder = nopRole{}, nopRole{}
		return cfg
	}
	for _, i := range []int{-1, 0} {
		cfg := good(i)
		require.NoError(t, cfg.Validate())
	}
	for want, change := range map[string]func(c *Config){
		"Identity is required":                  func(c *Config) { c.Identity = Identity{} },
		"role \"king\" is unknown":              func(c *Config) { c.Role = "king" },
		"version has 0 bytes":                   func(c *Config) { c.Version = "" },
		"Rules is required":                     func(c *Config) { c.Rules = nil },
		"is not in the network file":            func(c *Config) { c.Committee = common.Hash{7} },
		"Sink and":                              func(c *Config) { c.Sink = nil },
		"Responder are required":                func(c *Config) { c.Responder = nil },
		"Jitter is required":                    func(c *Config) { c.Jitter = nil },
		"unset for other roles":                 func(c *Config) { c.Role = RoleClient },
		"validator key has 3 bytes":             func(c *Config) { c.ValidatorKey = []byte{1, 2, 3} },
		"SignHello are required":                func(c *Config) { c.SignHello = nil },
		"listen address":                        func(c *Config) { c.Listen = []string{"/ip4/1"} },
		"announce address":                      func(c *Config) { c.Announce = []string{"/ip4/0.0.0.0/tcp/1"} },
		"mutually exclusive":                    func(c *Config) { c.Browser, c.Transport = true, []libp2p.Option{libp2p.NoTransports} },
		"peer address":                          func(c *Config) { c.Peers = []string{"/ip4/1.2.3.4/tcp/1"} },
		"member \"dave\": key":                  func(c *Config) { c.Members = []Member{{Name: "dave"}} },
		"member \"dave\": address":              func(c *Config) { c.Members = []Member{{Name: "dave", Key: w.Now.Key(0), Addrs: []string{"x"}}} },
		"queue length is 0":                     func(c *Config) { c.Limits.Queue = 0 },
		"dial timeout is 0s":                    func(c *Config) { c.Limits.DialTimeout = 0 },
		"redial minimum is 0s":                  func(c *Config) { c.Limits.RedialMin = 0 },
		"redial maximum 1ns is below":           func(c *Config) { c.Limits.RedialMax = 1 },
		"hello timeout is 0s":                   func(c *Config) { c.Limits.HelloTimeout = 0 },
		"submit timeout is 0s":                  func(c *Config) { c.Limits.SubmitTimeout = 0 },
		"sync timeout is 0s":                    func(c *Config) { c.Limits.SyncTimeout = 0 },
		"drain timeout is 0s":                   func(c *Config) { c.Limits.DrainTimeout = 0 },
		"connection grace is 0s":                func(c *Config) { c.Limits.ConnGrace = 0 },
		"hello rate of 0":                       func(c *Config) { c.Limits.HelloRate.PerSecond = 0 },
		"submit rate of 500 per second":         func(c *Config) { c.Limits.SubmitRate.Burst = 0 },
		"sync rate of -1":                       func(c *Config) { c.Limits.SyncRate.PerSecond = -1 },
		"connection watermarks are 128 and 128": func(c *Config) { c.Limits.ConnLow, c.Limits.ConnHigh = 128, 128 },
	} {
		cfg := good(0)
		change(&cfg)
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
		if _, err := New(cfg); err == nil {
			t.Errorf("a node with a config of error %q is built", want)
		}
	}
}

// nopRole is a sink and responder that does nothing.
type nopRole struct{}

func (nopRole) GossipPayment(PeerID, fastpay.Payment) error    { return nil }
func (nopRole) GossipBatch(PeerID, *fastpay.Batch) error       { return nil }
func (nopRole) GossipHead(PeerID, *fastpay.Head) error         { return nil }
func (nopRole) GossipEvidence(PeerID, *fastpay.Evidence) error { return nil }

func (nopRole) Submit(context.Context, PeerID, []fastpay.Payment) []SubmitResult { return nil }

func (nopRole) Sync(context.Context, PeerID, SyncRequest) (SyncResponse, error) {
	return SyncResponse{}, nil
}

func TestMissingSinkCapabilitiesAreLogged(t *testing.T) {
	for _, c := range []struct {
		role    Role
		sink    Sink
		missing []any
	}{
		{RoleClient, struct{ NewsSink }{}, nil},
		{RoleClient, struct{ PaymentsSink }{}, []any{"News"}},
		{RoleValidator, struct{ PaymentsSink }{}, nil},
		{RoleValidator, struct{ NewsSink }{}, []any{"GossipPayments"}},
	} {
		core, logs := observer.New(zap.InfoLevel)
		resolveSinks(&Config{Role: c.role, Sink: c.sink}, zap.New(core).Sugar())
		var missing []any
		for _, entry := range logs.All() {
			missing = append(missing, entry.ContextMap()["missing"])
		}
		if !slices.Equal(missing, c.missing) {
			t.Errorf("%s with %T: logged %v as missing, want %v", c.role, c.sink, missing, c.missing)
		}
	}
}
