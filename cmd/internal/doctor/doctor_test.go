//go:build e2e

package doctor

import (
	"errors"
	"flag"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// TestMain raises the default of -parallel, because the tests mostly wait for timeouts.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "16"); err != nil {
		panic(err)
	}
	m.Run()
}

var now = time.Unix(1_900_000_000, 0).UTC()

var errFault = errors.New("it broke")

// expectation describes one of the most severe findings of a check. measured and remedy are substrings.
type expectation struct {
	name     string
	findings []Finding
	level    Level
	check    string
	measured string
	remedy   string
}

func one(f Finding) []Finding { return []Finding{f} }

// verify checks the worst level of each case, and that a finding of that level has the expected text and remedy.
func verify(t *testing.T, cases []expectation) {
	t.Helper()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.level, Worst(c.findings), "%+v", c.findings)
			for _, f := range c.findings {
				require.NotEmpty(t, f.Check)
				require.NotEmpty(t, f.Measured)
				require.Equal(t, f.Level == Green, f.Remedy == nil, "%+v", f)
				if f.Level == c.level && f.Check == c.check && strings.Contains(f.Measured, c.measured) {
					if f.Remedy != nil {
						require.NotEmpty(t, *f.Remedy)
						require.Contains(t, *f.Remedy, c.remedy)
					}
					return
				}
			}
			t.Errorf("no %s finding of %s measured %q: %+v", c.level, c.check, c.measured, c.findings)
		})
	}
}

func TestConfigAndNetworkAreChecked(t *testing.T) {
	verify(t, []expectation{
		{"config", one(Config(nil, "")), Green, "config", "valid", ""},
		{"a fault in the config", one(Config(errFault, " --home h")), Red, "config", "it broke", "allegro config show --origin --home h"},
		{"network", one(Network(&netfile.File{Name: "lab"}, nil)), Green, "network", "lab", ""},
		{"a fault in the network file", one(Network(nil, errFault)), Red, "network", "it broke", "copy the network.toml"},
	})
}

func TestLockIsChecked(t *testing.T) {
	abroad := time.Date(2026, 12, 24, 18, 30, 0, 0, time.FixedZone("CET", 3600))
	holder := home.Holder{PID: 7, Command: "allegro client run", Since: abroad}
	left := &home.Running{PID: 9, Started: abroad}
	verify(t, []expectation{
		{"nobody", one(Lock(LockState{})), Green, "lock", "no peer is running", ""},
		{"a peer runs", one(Lock(LockState{Held: true, Holder: holder, Answers: true, Stale: left})), Green, "lock", "pid 7 (allegro client run, since 2026-12-24T17:30:00.000Z)", ""},
		{"a peer that hangs", one(Lock(LockState{Held: true, Holder: holder, NoAnswer: errFault})), Red, "lock", "pid 7 (allegro client run", "stop that process"},
		{"stale api.json", one(Lock(LockState{Stale: left})), Yellow, "lock", "remains from pid 9, started 2026-12-24T17:30:00.000Z", "restart the peer"},
		{"unreadable", one(Lock(LockState{Err: errFault})), Red, "lock", "it broke", "run/"},
	})
}

func TestPermissionsAreChecked(t *testing.T) {
	of := func(mode fs.FileMode, secret bool) []Finding {
		return Permissions([]Private{{Path: "h/x", Secret: secret, Mode: mode}, {Path: "h/y", Secret: true, Mode: 0o600}})
	}
	verify(t, []expectation{
		{"closed", of(0o600, true), Green, "permissions", "2 private files", ""},
		{"a readable key", of(0o640, true), Red, "permissions", "h/x has mode 0640", "chmod 600 h/x"},
		{"a writable key", of(0o602, true), Red, "permissions", "h/x has mode 0602", "chmod 600 h/x"},
		{"an open folder", of(fs.ModeDir|0o755, false), Yellow, "permissions", "h/x has mode 0755", "chmod 700 h/x"},
		{"a readable config", of(0o644, false), Yellow, "permissions", "h/x has mode 0644", "chmod 600 h/x"},
		{"a path with a space", Permissions([]Private{{Path: "my h/x", Mode: 0o644}}), Yellow, "permissions", "my h/x has mode 0644", "chmod 600 'my h/x'"},
		{"another's file", Permissions([]Private{{Path: "h/x", Err: errFault}}), Red, "permissions", "it broke", "user"},
		{"root's file", Permissions([]Private{{Path: "h/x", Mode: 0o600, Owner: "root"}}), Yellow, "permissions", "h/x belongs to root", "chown"},
	})
}

func TestKeysAreChecked(t *testing.T) {
	of := func(role p2p.Role, change func(*KeyState)) []Finding {
		s := KeyState{Role: role, Account: common.Address{1}}
		change(&s)
		return Keys(s, " --home h")
	}
	verify(t, []expectation{
		{"all there", of(p2p.RoleValidator, func(*KeyState) {}), Green, "keys", "validator", ""},
		{"an aggregator needs no account", of(p2p.RoleAggregator, func(s *KeyState) { s.Account = common.Address{} }), Green, "keys", "aggregator", ""},
		{"transport key", of(p2p.RoleClient, func(s *KeyState) { s.Identity = errFault }), Red, "keys", "it broke", "--kind p2p --home h"},
		{"vote key", of(p2p.RoleValidator, func(s *KeyState) { s.VoteKey = errFault }), Red, "keys", "it broke", "next committee"},
		{"no account", of(p2p.RoleClient, func(s *KeyState) { s.Account = common.Address{} }), Red, "keys", "client.account is not set in config.toml", "allegro account new --use --home h"},
		{"no sponsor", of(p2p.RoleValidator, func(s *KeyState) { s.Account = common.Address{} }), Red, "keys", "validator.sponsor is not set in config.toml", "allegro account new"},
		{"password file", of(p2p.RoleClient, func(s *KeyState) { s.Password = errFault }), Red, "keys", "it broke", "keystore.password_file"},
		{"account file", of(p2p.RoleClient, func(s *KeyState) { s.AccountKey = errFault }), Red, "keys", "it broke", "keystore/"},
		{"no password file", of(p2p.RoleClient, func(s *KeyState) { s.NoPassword = true }), Yellow, "keys", "typed at the terminal", "keystore.password_file"},
		{"an account without file or password", of(p2p.RoleClient, func(s *KeyState) { s.NoPassword, s.AccountKey = true, errFault }), Red, "keys", "it broke", "keystore/"},
	})
}

func TestSeatIsChecked(t *testing.T) {
	const id, other = "12D3KooWown", "12D3KooWother"
	of := func(change func(*SeatState)) []Finding {
		s := SeatState{Now: now, Seat: true, PeerID: id, Sponsor: netfile.Address{1}, Entries: []SeatEntry{{
			Epoch: 3, Start: now.Add(-time.Hour), End: now.Add(30 * 24 * time.Hour), Sponsor: netfile.Address{1}, Addresses: []string{"/ip4/192.0.2.1/tcp/1/p2p/" + id},
		}}}
		change(&s)
		return Seat(s, " --home h")
	}
	verify(t, []expectation{
		{"active", of(func(*SeatState) {}), Green, "seat", "in the active committee (epoch 3)", ""},
		{"in no committee", of(func(s *SeatState) { s.Entries = nil }), Red, "seat", "in no committee", "allegro id -o json --home h"},
		{"not yet active", of(func(s *SeatState) { s.Entries[0].Start = now.Add(time.Hour) }), Yellow, "seat", "epoch 3 lasts from 2030-03-17T18:46:40Z", "wait"},
		{"no longer active", of(func(s *SeatState) { s.Entries[0].End = now }), Yellow, "seat", "not in the active committee", "next committee"},
		{"another sponsor", of(func(s *SeatState) { s.Entries[0].Sponsor = netfile.Address{2} }), Red, "seat", "lists sponsor 0x02", "the same"},
		{"another peer id", of(func(s *SeatState) { s.Entries[0].Addresses = []string{"/ip4/192.0.2.1/tcp/1/p2p/" + other} }), Red, "seat", "lists this validator at /ip4/192.0.2.1/tcp/1/p2p/" + other, "transport key"},
		{"no address", of(func(s *SeatState) { s.Entries[0].Addresses = nil }), Yellow, "seat", "other peers cannot dial it", "allegro committee propose"},
	})
}

func TestStoppedPeerIsChecked(t *testing.T) {
	seat := SeatState{Now: now, Seat: true, Entries: []SeatEntry{{Epoch: 3, Start: now, End: now.Add(time.Hour)}}}
	later := seat
	later.Now = now.Add(time.Hour)
	verify(t, []expectation{
		{"active", one(Stopped(seat, " --home h")), Red, "running", "active committee (epoch 3) but is not running", "allegro validator run --home h"},
		{"no longer active", one(Stopped(later, "")), Green, "running", "does not depend on it", ""},
		{"no validator", one(Stopped(SeatState{Now: now}, "")), Green, "running", "no peer is running", ""},
	})
	for _, s := range []LockState{{Held: true}, {Answers: true}, {Err: errFault}} {
		require.False(t, s.free(), "%+v", s)
	}
	require.True(t, (&LockState{Stale: &home.Running{}}).free())
}

func TestAddressesAreChecked(t *testing.T) {
	of := func(running, announced bool, all ...AddressState) []Finding {
		return Addresses(AddressesState{Running: running, Announced: announced, Validator: true, All: all})
	}
	good := AddressState{Text: "/ip4/127.0.0.1/tcp/1", Setting: "p2p.listen", Tried: true}
	broken := good
	broken.Err = errFault
	metrics := AddressState{Text: "127.0.0.1:9", Setting: "metrics.listen", Tried: true, Err: errFault}
	untried := AddressState{Text: "/ip4/127.0.0.1/udp/1/quic-v1", Setting: "p2p.listen"}
	verify(t, []expectation{
		{"free", of(false, false, good, good), Green, "listen", "2 listen addresses are available", ""},
		{"answers", of(true, false, good, untried), Green, "listen", "1 of 2 addresses are reachable", ""},
		{"taken", of(false, false, broken), Red, "listen", "cannot listen on /ip4/127.0.0.1/tcp/1: it broke", "choose another address with p2p.listen"},
		{"metrics taken", of(false, false, good, metrics), Red, "listen", "cannot listen on 127.0.0.1:9", "choose another address with metrics.listen"},
		{"does not answer", of(true, false, broken), Red, "listen", "/ip4/127.0.0.1/tcp/1 cannot be reached", "firewall"},
		{"announced and not reached", of(true, true, broken), Yellow, "listen", "from p2p.announce", "another machine"},
		{"metrics of a peer with announced addresses", of(true, true, good, metrics), Red, "listen", "127.0.0.1:9 cannot be reached", "firewall"},
		{"a validator that only dials", of(false, false), Yellow, "listen", "has no listen address", "p2p.listen"},
		{"a client that only dials", Addresses(AddressesState{}), Green, "listen", "0 listen addresses", ""},
	})
}

func TestDiskIsChecked(t *testing.T) {
	times := func(d ...time.Duration) []Finding { return one(Sync(SyncTimes{Dir: "h/data", Times: d})) }
	space := func(bytes uint64) []Finding { return one(Space(FreeSpace{Dir: "h/data", Bytes: bytes})) }
	verify(t, []expectation{
		{"fast", times(time.Millisecond, 900*time.Millisecond, 2*time.Millisecond), Green, "sync", "2ms (median), 900ms (maximum)", ""},
		{"slow", times(20*time.Millisecond, 19*time.Millisecond, 21*time.Millisecond), Yellow, "sync", "20ms (median)", "solid-state"},
		{"stuck", times(2 * time.Second), Red, "sync", "2s (median)", "solid-state"},
		{"not writable", one(Sync(SyncTimes{Dir: "h/data", Err: errFault})), Red, "sync", "h/data cannot be written: it broke", "writable"},
		{"room", space(6 << 30), Green, "space", "6.0 GiB are free for h/data", ""},
		{"no disk", one(Space(FreeSpace{Err: errFault})), Red, "space", "it broke", "disk"},
	})
}

// chainState returns the state of a healthy node, modified by change.
func chainState(change func(*ChainState)) ChainState {
	s := ChainState{
		Node: "127.0.0.1:8545", ID: 31337, WantID: 31337, BlockTime: 5 * time.Second, MinSettle: 10 * time.Minute, Now: now, HeadSeen: now.Add(-2 * time.Second),
		Head: tempo.Header{Number: 50, Time: uint64(now.Unix()) - 3}, Finalized: tempo.Header{Number: 49, Time: uint64(now.Unix()) - 8},
	}
	change(&s)
	return s
}

func TestChainIsChecked(t *testing.T) {
	of := func(change func(*ChainState)) []Finding { return Chain(chainState(change)) }
	verify(t, []expectation{
		{"healthy", of(func(*ChainState) {}), Green, "chain", "at height 50; that block arrived 2s ago", ""},
		{"no answer", of(func(s *ChainState) { s.Err = errFault }), Red, "chain", "127.0.0.1:8545 does not respond: it broke", "chain.rpc"},
		{"another chain", of(func(s *ChainState) { s.ID = 1 }), Red, "chain", "is on chain 1, but network.toml is for chain 31337", "chain.rpc"},
		{"an old block and no new one", of(func(s *ChainState) { s.HeadSeen, s.Head.Time = time.Time{}, uint64(now.Unix())-200 }), Red, "chain", "no new block for 3m20s", "chain node"},
		{"pruned receipts", of(func(s *ChainState) { s.Prunes = true }), Yellow, "history", "has pruned its receipts", "--full"},
		{"unverified finality", of(func(s *ChainState) { s.Uncertified = true }), Yellow, "finality", "trusts its upstream node for finality", "--follow.nocertify"},
		{"no finality", of(func(s *ChainState) { s.NoFinal = errFault }), Red, "finality", "it broke", "chain node"},
	})
}

func TestClockIsChecked(t *testing.T) {
	verify(t, []expectation{
		{"right", one(Clock(chainState(func(*ChainState) {}))), Green, "clock", "agrees", ""},
		{"no block came", one(Clock(chainState(func(s *ChainState) { s.HeadSeen = time.Time{} }))), Yellow, "clock", "could not be compared", "chain node"},
		{"no answer", one(Clock(chainState(func(s *ChainState) { s.Err = errFault }))), Yellow, "clock", "could not be compared", "chain node"},
	})
}

func TestBackupsAreChecked(t *testing.T) {
	good := BackupState{Node: "a:1", ID: 5, WantID: 5}
	require.Empty(t, Backups(nil))
	verify(t, []expectation{
		{"answers", Backups([]BackupState{good, good}), Green, "backup", "2 backup nodes respond", ""},
		{"no answer", Backups([]BackupState{good, {Node: "b:1", Err: errFault}}), Yellow, "backup", "b:1 does not respond: it broke", "chain.backups"},
		{"another chain", Backups([]BackupState{{Node: "b:1", ID: 6, WantID: 5}}), Red, "backup", "b:1 is on chain 6", "chain.backups"},
	})
}

func TestSponsorIsChecked(t *testing.T) {
	of := func(balance uint64, err error) []Finding {
		return Sponsor(&SponsorState{Account: common.Address{1}, Held: *uint256.NewInt(balance), Fee: uint256.NewInt(100), Err: err})
	}
	verify(t, []expectation{
		{"funded", of(25_000, nil), Green, "sponsor", "can pay for 250 payments", ""},
		{"low", of(24_999, nil), Yellow, "sponsor", "249 payments", "fee token"},
		{"empty", of(99, nil), Red, "sponsor", "cannot pay for a payment", "fee token"},
		{"not read", of(0, errFault), Yellow, "sponsor", "it broke", "check the chain node"},
	})
	if got := Sponsor(nil); got != nil {
		t.Errorf("of a peer without a sponsor: %+v", got)
	}
}

func TestRunningPeerIsChecked(t *testing.T) {
	peer := func(change func(*Peer)) *Peer {
		p := &Peer{Self: api.Self{Version: "v1", Running: &api.Running{}}}
		p.Peers.Peers = []document.Peer{{PeerID: "12D3", Name: new("dave"), Version: new("v1")}, {PeerID: "12D4"}}
		change(p)
		return p
	}
	verify(t, []expectation{
		{"one version", Versions(peer(func(*Peer) {}), "v1"), Green, "version", "v1, like every peer that reports a version (1)", ""},
		{"another validator's version", Versions(peer(func(p *Peer) { p.Peers.Peers[0].Version = new("v2") }), "v1"), Yellow, "version", "this peer has v1, dave has v2", "agree"},
		{"a stranger's version", Versions(peer(func(p *Peer) { p.Peers.Peers[1].Version = new("v2") }), "v1"), Yellow, "version", "12D4 has v2", "agree"},
		{"an older process", Versions(peer(func(*Peer) {}), "v2"), Yellow, "version", "has version v1, but this program has v2", "restart the peer"},
	})
}

// A running peer's health conditions become findings unchanged.
func TestConditionsAreFindings(t *testing.T) {
	const broken = "it broke"
	verify(t, []expectation{
		{"ok", Conditions(&document.Health{Conditions: []document.Condition{{Name: "store", Severity: "ok", Text: "stored"}}}), Green, "store", "stored", ""},
		{"degraded", Conditions(&document.Health{Conditions: []document.Condition{{Name: "gossip", Severity: "degraded", Text: broken, Remedy: new("fix it")}}}), Yellow, "gossip", broken, "fix it"},
		{"down", Conditions(&document.Health{Conditions: []document.Condition{{Name: "quorum", Severity: "down", Text: broken, Remedy: new("fix it")}}}), Red, "quorum", broken, "fix it"},
	})
}
