// Package doctor examines a peer, whether it runs or not: each check measures something
// and judges what it has measured. The judgements are pure, so that tests cause each of
// them.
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

// Level says how bad a finding is.
type Level string

const (
	Green  Level = "green"  // as it should be
	Yellow Level = "yellow" // payments go on, and somebody should look
	Red    Level = "red"    // the peer does not do its work, or soon will not
)

// Finding is what one check came to.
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

// judged is the finding about something that a peer which runs judges itself.
func fromHealth(check string, f health.Finding) Finding {
	out := Finding{Check: check, Level: levels[f.Severity], Measured: f.Text}
	if f.Remedy != "" {
		out.Remedy = &f.Remedy
	}
	return out
}

// levels are those of severities.
var levels = map[health.Severity]Level{health.OK: Green, health.Degraded: Yellow, health.Down: Red}

// Peer is what the running peer of a home says of itself.
type Peer struct {
	Self   api.Self
	Peers  document.Peers
	Health document.Health
}

// Options are what an examination needs beside a home.
type Options struct {
	// Running is what the peer says that runs in the home; nil if none does, or it does
	// not answer, and NoAnswer says why it does not.
	Running  *Peer
	NoAnswer error
	Now      func() time.Time
	Version  string // of this program
	Flag     string // --home, for commands in remedies: empty or with a space before it
}

// Examine examines the peer of a home. Nothing of it is changed; a file is written to its
// data folder for a moment.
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
		return e.findings // what follows compares with the network file
	}
	e.add(Backups(e.measureBackups(file))...)
	e.add(FeeToken(e.measureFeeToken(file, rules), o.Flag)...)
	if o.Running == nil {
		e.examineStopped(file, rules)
	}
	return e.findings
}

// examineStopped measures what a peer that runs knows of itself.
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

// examination is one in the making.
type examination struct {
	Options
	ctx      context.Context
	home     *home.Home
	findings []Finding
}

func (e *examination) add(f ...Finding) { e.findings = append(e.findings, f...) }

func (e *examination) unixNow() uint64 { return uint64(max(e.Now().Unix(), 0)) }

// Config judges the config in force.
func Config(err error, flag string) Finding {
	if err != nil {
		return bad(Red, "config", "allegro config show --origin"+flag+" shows the source of each value", "%v", err)
	}
	return green("config", "config.toml and the environment are valid")
}

// Network judges the network file.
func Network(f *netfile.File, err error) Finding {
	if err != nil {
		return bad(Red, "network", "copy the network.toml of another peer into the home directory", "%v", err)
	}
	return green("network", "%s", f)
}

// Worst is the worst level of findings.
func Worst(findings []Finding) Level {
	worst := Green
	for _, f := range findings {
		if f.Level == Red || f.Level == Yellow && worst == Green {
			worst = f.Level
		}
	}
	return worst
}
