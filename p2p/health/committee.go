package health

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// endWarning is how long before the last committee ends its operators are warned. They must choose the next one at
	// least a day before the end. For a short epoch the warning starts in its last quarter.
	endWarning = 7 * 24 * time.Hour
	// testEndWarning replaces endWarning for an epoch without a start time, as in test networks.
	testEndWarning = time.Hour
)

// Term checks how long the current epoch lasts. next is the start of the next epoch, or zero if none is known.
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

// Member describes a validator of the active committee from one peer's point of view.
type Member struct {
	Name    string
	Weight  uint64
	Self    bool
	Reached bool   // it is reachable
	Mute    bool   // it reports that it is not voting
	Broke   bool   // it reports that its sponsor cannot pay the chain fee of a payment
	Problem string // why it is unreachable; empty during the first attempt
}

func (m *Member) votes() bool { return m.Reached && !m.Mute }

// Members checks for validators that are unreachable or not voting.
func Members(epoch uint64, members []Member) Finding {
	var missing []string
	for _, m := range members {
		switch {
		case m.Self: // a validator has its own conditions for this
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

// Quorum checks how much weight can be lost before certification stops. A validator that cannot pay chain fees still
// votes, but is unreliable and does not count towards the margin. A committee without a margin is healthy as long as
// all its validators are.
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

// Settling checks which validators can pay to settle certified payments. Any validator can settle in place of the
// others.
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

const maxListed = 5

// joinSome joins the first maxListed items and appends the number of the rest.
func joinSome(all []string, between string) string {
	if more := len(all) - maxListed; more > 0 {
		all = append(slices.Clip(all[:maxListed]), fmt.Sprintf("and %d more", more))
	}
	return strings.Join(all, between)
}
