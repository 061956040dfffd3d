package doctor

import (
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// SeatState describes a peer's committee memberships in the network file.
type SeatState struct {
	Now time.Time
	// Known is false if a validator's keys are missing, so that it cannot be looked up.
	Known bool
	Seat  bool // the peer is a validator; the fields below are used only then
	// Key (the vote key), PeerID and Sponsor come from the home.
	Key     netfile.Key
	PeerID  string
	Sponsor netfile.Address
	Entries []SeatEntry
}

// SeatEntry is the validator's entry in one committee.
type SeatEntry struct {
	Epoch      uint64
	Start, End time.Time
	Sponsor    netfile.Address
	Addresses  []string // each ends in /p2p/ and a peer id
}

func measureSeat(h *home.Home, file *netfile.File, o Options) SeatState {
	s := SeatState{Now: o.Now(), Sponsor: h.Config().Validator.Sponsor}
	if h.Config().Node.Role != p2p.RoleValidator {
		s.Known = true
		return s
	}
	identity, err := h.Identity()
	key, kerr := h.VoteKey()
	if err != nil || kerr != nil {
		return s // the keys check reports missing keys
	}
	s.Known, s.Seat, s.PeerID, s.Key = true, true, identity.PeerID().String(), key.Public
	all := file.AllCommittees()
	for i, c := range all {
		end := c.End
		if i+1 < len(all) {
			end = min(end, all[i+1].Start) // the next committee takes over then
		}
		for _, m := range c.Members {
			if m.Key == s.Key {
				s.Entries = append(s.Entries, SeatEntry{c.Epoch, timeOf(c.Start), timeOf(end), m.Sponsor, m.Addresses})
			}
		}
	}
	return s
}

// activeEntry returns the validator's entry in the active committee, or nil if it is not a member.
func (s *SeatState) activeEntry() *SeatEntry {
	for i := range s.Entries {
		if e := &s.Entries[i]; !s.Now.Before(e.Start) && s.Now.Before(e.End) {
			return e
		}
	}
	return nil
}

// timeOf converts a chain timestamp.
func timeOf(seconds uint64) time.Time { return time.Unix(int64(min(seconds, 1<<40)), 0).UTC() }

// Seat evaluates a validator's entry in the network file.
func Seat(s SeatState, flag string) []Finding {
	if !s.Seat {
		return nil
	}
	const check = "seat"
	var out []Finding
	remedy := "send the output of allegro id -o json" + flag + " to an operator of the committee, who adds it with allegro committee propose"
	if len(s.Entries) == 0 {
		return append(out, bad(Red, check, remedy, "vote key %s is in no committee of network.toml", s.Key))
	}
	active := s.activeEntry()
	if active == nil {
		e := s.Entries[len(s.Entries)-1]
		return append(out, bad(Yellow, check, "wait for its epoch, or have the key added to the next committee", "vote key %s is not in the active committee: epoch %d lasts from %s to %s", s.Key, e.Epoch, e.Start.Format(time.RFC3339), e.End.Format(time.RFC3339)))
	}
	if active.Sponsor != s.Sponsor {
		out = append(out, bad(Red, check, "set the same sponsor in both files", "network.toml lists sponsor %s for this validator, but config.toml has %s", active.Sponsor, s.Sponsor))
	}
	if others := otherPeers(active.Addresses, s.PeerID); len(others) > 0 {
		out = append(out, bad(Red, check, "use the transport key of that peer id, or have the addresses corrected", "network.toml lists this validator at %s, but its peer id is %s", strings.Join(others, ", "), s.PeerID))
	}
	if len(active.Addresses) == 0 {
		out = append(out, bad(Yellow, check, remedy, "network.toml has no address for this validator: other peers cannot dial it"))
	}
	if len(out) == 0 {
		out = append(out, green(check, "vote key %s is in the active committee (epoch %d)", s.Key, active.Epoch))
	}
	return out
}

// Stopped evaluates a peer that is not running. That is a problem only for a validator in the active committee.
func Stopped(s SeatState, flag string) Finding {
	const check = "running"
	if active := s.activeEntry(); active != nil {
		return bad(Red, check, "allegro validator run"+flag, "this validator is in the active committee (epoch %d) but is not running: it signs nothing", active.Epoch)
	}
	return green(check, "no peer is running, and the active committee does not depend on it")
}

// otherPeers returns the addresses that have a different peer id.
func otherPeers(addresses []string, peerID string) (out []string) {
	for _, a := range addresses {
		if !strings.HasSuffix(a, "/p2p/"+peerID) {
			out = append(out, a)
		}
	}
	return out
}
