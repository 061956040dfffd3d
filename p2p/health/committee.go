package health

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// lastDays is how long before the last committee ends its operators should choose the next one: that
	// has to be done a day before. Where terms are short it is a quarter of one.
	endWarning = 7 * 24 * time.Hour
	// lastHour is the same where the term has no beginning, as in networks that are made for a
	// test.
	testEndWarning = time.Hour
)

// Term judges how long the committee in office stays. next is when the one after it begins;
// zero if none is known.
func Term(epoch uint64, start, end, next, now time.Time) Finding {
	const remedy = "have the validators' operators choose the next committee (allegro committee propose)"
	left, soon := end.Sub(now), min(endWarning, end.Sub(start)/4)
	if start.Unix() == 0 {
		soon = testEndWarning
	}
	switch {
	case left <= 0 && next.IsZero():
		return Bad(Down, remedy, "the last committee, epoch %d, ended at %s: no more payments can be certified", epoch, end.Format(time.RFC3339))
	case left <= 0:
		return Bad(Down, "wait for the next epoch", "epoch %d has ended and the next one begins at %s: no payments can be certified until then", epoch, next.Format(time.RFC3339))
	case next.IsZero() && left < soon:
		return Bad(Degraded, remedy, "the last committee, epoch %d, ends at %s, in %s", epoch, end.Format(time.RFC3339), left.Round(time.Minute))
	}
	return Good("the committee of epoch %d is active until %s", epoch, end.Format(time.RFC3339))
}

// Member is a member of the committee in office as a peer sees it.
type Member struct {
	Name    string
	Weight  uint64
	Self    bool
	Reached bool   // it can be asked for its vote
	Mute    bool   // it gives none all the same, as it says
	Broke   bool   // its sponsor cannot pay for a payment, as it says
	Problem string // why it is not reached; empty while that is being found out
}

// votes reports whether the member's vote can be had.
func (m *Member) votes() bool { return m.Reached && !m.Mute }

// Members judges who of a committee is missing.
func Members(epoch uint64, members []Member) Finding {
	var missing []string
	for _, m := range members {
		switch {
		case m.Self: // which knows why itself
		case m.Reached && m.Mute:
			missing = append(missing, fmt.Sprintf("%s (weight %d) reports that it is not voting", m.Name, m.Weight))
		case !m.Reached && m.Problem != "":
			missing = append(missing, fmt.Sprintf("%s (weight %d) is unreachable: %s", m.Name, m.Weight, m.Problem))
		}
	}
	if len(missing) > 0 {
		return Bad(Degraded, "ask their operators whether the validators are running, and check their addresses in network.toml: allegro committee show", "%s", joinSome(missing, "; "))
	}
	return Good("all other validators are reachable (%d in epoch %d)", len(members), epoch)
}

// Quorum judges how much weight may be lost before nothing is certified. Who cannot pay the chain's fees
// still votes, but a committee cannot lean on him: he is no part of the margin. A committee that allows for no
// loss is no fault as long as nobody is lost.
func Quorum(members []Member, threshold uint64) Finding {
	var votes, unfundedWeight, total, lightest uint64
	var silent, unfunded []string
	for _, m := range members {
		total += m.Weight
		if !m.votes() {
			silent = append(silent, m.Name)
			continue
		}
		votes += m.Weight
		if m.Broke {
			unfundedWeight += m.Weight
			unfunded = append(unfunded, m.Name+" (its sponsor cannot pay)")
		}
		if !m.Self && (lightest == 0 || m.Weight < lightest) {
			lightest = m.Weight
		}
	}
	measured := fmt.Sprintf("weight %d of %d is reachable, %d is required", votes, total, threshold)
	if votes < threshold {
		return Bad(Down, fmt.Sprintf("restore validators with a total weight of %d: until then no payments can be certified", threshold-votes), "%s: no votes from %s", measured, joinSome(silent, ", "))
	}
	margin := int64(votes-threshold) - int64(unfundedWeight)
	if len(silent)+len(unfunded) == 0 || margin >= int64(lightest) {
		return Good("%s: margin %d", measured, margin)
	}
	remedy := "restore the missing validators"
	if len(unfunded) > 0 {
		remedy = "restore any missing validators, and fund the sponsors that cannot pay"
	}
	next := ""
	if votes-threshold < lightest {
		next = ", and losing one more validator stops certification"
	}
	return Bad(Degraded, remedy, "%s: without %s the margin is %d%s", measured, joinSome(slices.Concat(silent, unfunded), ", "), margin, next)
}

// Settling judges who can put certified payments on the chain: each member does it for the others.
func Settling(members []Member) Finding {
	var unfunded []string
	able := false
	for _, m := range members {
		able = able || m.Reached && !m.Broke
		if m.Broke {
			unfunded = append(unfunded, m.Name)
		}
	}
	const remedy = "fund their sponsor accounts, which network.toml lists"
	switch {
	case len(unfunded) == 0:
		return Good("no validator reports that it cannot pay chain fees")
	case !able:
		return Bad(Down, remedy, "no reachable validator can pay chain fees, so certified payments cannot settle: %s", joinSome(unfunded, ", "))
	}
	return Bad(Degraded, remedy, "other validators have to pay the chain fees for %s", joinSome(unfunded, ", "))
}

// maxListed bounds who is named in a sentence.
const maxListed = 5

// listed names some, and says how many more there are.
func joinSome(all []string, between string) string {
	if more := len(all) - maxListed; more > 0 {
		all = append(slices.Clip(all[:maxListed]), fmt.Sprintf("and %d more", more))
	}
	return strings.Join(all, between)
}
