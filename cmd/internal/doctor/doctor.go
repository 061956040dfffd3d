// Package doctor diagnoses a running or stopped peer. Each check first measures some state and then evaluates it. The
// evaluations are pure functions, so tests can produce every finding.
package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
)

// Level is the severity of a finding.
type Level string

const (
	Green  Level = "green"  // healthy
	Yellow Level = "yellow" // payments continue, but the peer needs attention
	Red    Level = "red"    // the peer is not working, or will soon stop working
)

// Finding is the result of one check.
type Finding struct {
	Check    string  `json:"check"`
	Level    Level   `json:"level"`
	Measured string  `json:"measured"`
	Remedy   *string `json:"remedy"` // null if the level is green
}

func green(check, format string, args ...any) Finding {
	return Finding{Check: check, Level: Green, Measured: fmt.Sprintf(format, args...)}
}

func bad(level Level, check, remedy, format string, args ...any) Finding {
	return Finding{Check: check, Level: level, Measured: fmt.Sprintf(format, args...), Remedy: &remedy}
}

// fromHealth converts the result of a health check, which running peers also use, to a Finding.
func fromHealth(check string, f health.Finding) Finding {
	out := Finding{Check: check, Level: levels[f.Severity], Measured: f.Text}
	if f.Remedy != "" {
		out.Remedy = &f.Remedy
	}
	return out
}

var levels = map[health.Severity]Level{health.OK: Green, health.Degraded: Yellow, health.Down: Red}

// Peer is the status that a running peer reports through its API.
type Peer struct {
	Self   api.Self
	Peers  document.Peers
	Health document.Health
}

// Options configures [Examine].
type Options struct {
	// Running is the status of the home's peer, or nil if it is stopped or does not respond. NoAnswer is the error in
	// the latter case.
	Running  *Peer
	NoAnswer error
	Now      func() time.Time
	Version  string // of this program
	Flag     string // --home flag for suggested commands: empty, or with a leading space
}

// Examine runs all checks on a home and its peer. It changes nothing, apart from a temporary file in the data
// directory.
func Examine(ctx context.Context, h *home.Home, o Options) []Finding {
	e := &examination{ctx: ctx, home: h, Options: o}
	e.add(Config(h.Validate(), o.Flag))
	file, err := h.Network()
	var rules *fastpay.Rules
	if err == nil {
		rules, err = file.Rules()
	}
	e.add(Network(file, err))
	lock := measureLock(h, o)
	e.add(Lock(lock))
	e.add(Permissions(measurePermissions(h))...)
	e.add(Keys(measureKeys(h), o.Flag)...)
	if err == nil {
		e.add(Limits(file)...)
		seat := measureSeat(h, file, o)
		e.add(Seat(seat, o.Flag)...)
		if seat.Known && lock.free() {
			e.add(Stopped(seat, o.Flag))
		}
	}
	e.add(Addresses(e.measureAddresses())...)
	e.add(Sync(measureSync(h.DataDir(), createTempFile)))
	if o.Running != nil {
		e.add(Conditions(&o.Running.Health)...)
		e.add(Versions(o.Running, o.Version)...)
	} else {
		e.add(Space(measureSpace(h.DataDir())))
	}
	if err != nil {
		return e.findings // the remaining checks need the network file
	}
	e.add(Backups(e.measureBackups(file))...)
	e.add(FeeToken(e.measureFeeToken(file, rules), o.Flag)...)
	if o.Running == nil {
		e.examineStopped(file, rules)
	} else {
		e.examineSoleValidator(file.MembersOf(rules.CommitteeAt(e.unixNow()).ID()))
	}
	return e.findings
}

// examineStopped runs the health checks that a running peer would report itself.
func (e *examination) examineStopped(file *netfile.File, rules *fastpay.Rules) {
	now := e.unixNow()
	e.add(fromHealth("term", peer.Term(rules, now)))
	chain := e.measureChain(file)
	e.add(Chain(chain)...)
	e.add(Clock(chain))
	e.add(Sponsor(e.measureSponsor(file, rules, &chain))...)
	c := rules.CommitteeAt(now)
	members := e.measureMembers(file, c)
	e.add(fromHealth("committee", health.Members(c.Epoch(), members)))
	e.add(fromHealth("quorum", health.Quorum(members, c.Quorum())))
}

// examination is the state of one call to Examine.
type examination struct {
	Options
	ctx      context.Context
	home     *home.Home
	findings []Finding
}

func (e *examination) add(f ...Finding) { e.findings = append(e.findings, f...) }

func (e *examination) unixNow() uint64 { return uint64(max(e.Now().Unix(), 0)) }

// Config evaluates the result of validating the effective config.
func Config(err error, flag string) Finding {
	if err != nil {
		return bad(Red, "config", "allegro config show --origin"+flag+" shows the source of each value", "%v", err)
	}
	return green("config", "config.toml and the environment are valid")
}

// Network evaluates the result of loading the network file.
func Network(f *netfile.File, err error) Finding {
	if err != nil {
		return bad(Red, "network", "copy the network.toml of another peer into the home directory", "%v", err)
	}
	return green("network", "%s", f)
}

// Worst returns the most severe level among findings.
func Worst(findings []Finding) Level {
	worst := Green
	for _, f := range findings {
		if f.Level == Red || f.Level == Yellow && worst == Green {
			worst = f.Level
		}
	}
	return worst
}
