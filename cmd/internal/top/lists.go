package top

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"charm.land/lipgloss/v2"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// overviewLines renders peers and topics side by side, with the payments below.
func (m *Model) overviewLines() []string {
	half := m.width / 2
	left := []string{headingStyle.Render("PEERS")}
	for _, p := range m.sortedPeers() {
		left = append(left, formatColumns(half, []int{12, 11, 9, 8}, peerName(&p), format.Or(p.Role, p.State), roundTrip(&p), format.Number(p.Score)))
	}
	right := []string{headingStyle.Render("TOPICS")}
	for _, t := range m.snapshot.Topics {
		right = append(right, formatColumns(m.width-half, []int{9, 13, m.width}, t.Kind, fmt.Sprintf("mesh %d of %d", len(t.Mesh), len(t.Peers)), meshNames(&t)))
	}
	side := min(max(len(left), len(right)), maxSideLines, max(m.middleHeight()/2, 2))
	if len(left) > side {
		left = append(left[:side-1], fmt.Sprintf("and %d more: p", len(left)-side+1))
	}
	var lines []string
	for i := range side {
		var l, r string
		if i < len(left) {
			l = left[i]
		}
		if i < len(right) {
			r = right[i]
		}
		lines = append(lines, strings.TrimRight(pad(l, half)+r, " "))
	}
	lines = append(lines, "", m.paymentHeading())
	return append(lines, m.paymentLines(m.middleHeight()-len(lines))...)
}

// paymentHeading counts the payments by stage.
func (m *Model) paymentHeading() string {
	const unvoted = "NEW"
	stages := make(map[string]int)
	for _, p := range m.snapshot.Payments {
		stages[format.Or(p.Stage, unvoted)]++
	}
	text := headingStyle.Render("PAYMENTS") + fmt.Sprintf("  %d", len(m.snapshot.Payments))
	for _, s := range append([]fastpay.Stage{unvoted}, fastpay.Stages()...) {
		if stage := string(s); stages[stage] > 0 {
			text += fmt.Sprintf("  %s %d", stageStyle(stage).Render(stage), stages[stage])
		}
	}
	if f := m.filter.Value(); f != "" {
		text += "  " + warnStyle.Render("filter "+strconv.Quote(f))
	}
	return text
}

func stageStyle(stage string) lipgloss.Style {
	switch s := fastpay.Stage(stage); {
	case s.BadEnd():
		return badStyle
	case s.Rank() >= fastpay.StageCertified.Rank():
		return goodStyle
	default:
		return warnStyle
	}
}

// timeOfDay formats a timestamp without its date.
func timeOfDay(micros *string) string {
	text := format.Clock(micros)
	return text[strings.Index(text, "T")+1:]
}

// paymentCells returns the columns of a payment's row.
func (m *Model) paymentCells(p *document.Payment) []string {
	names := cli.Printer{Contacts: m.contacts}
	latency, lead := "–", "–"
	if p.LatencyMicros != nil {
		latency = format.MicrosAsMillis(p.LatencyMicros)
	}
	if p.LeadMicros != nil {
		lead = "lead " + format.MicrosAsMillis(p.LeadMicros)
	}
	return []string{
		timeOfDay(p.FirstSeenMicros), names.Name(p.From) + " → " + names.Name(p.To), format.Amount(p.Amount, p.Decimals, p.Symbol),
		format.Or(p.Stage, "NEW"), fmt.Sprintf("%d/%d", p.Weight, p.Threshold), latency, lead, p.TxID,
	}
}

var paymentWidths = []int{14, 18, 15, 15, 5, 9, 15, 67}

// paymentLines renders up to n payments around the cursor.
func (m *Model) paymentLines(n int) []string {
	visible := m.visiblePayments()
	if len(visible) == 0 {
		return []string{"  none yet"}
	}
	at := m.cursor(visible)
	first := min(max(at-n+1, 0), max(len(visible)-n, 0))
	var lines []string
	for i := first; i < min(first+n, len(visible)); i++ {
		cells := m.paymentCells(&visible[i])
		if i == at {
			lines = append(lines, cursorStyle.Render(pad("▸ "+formatColumns(m.width-2, paymentWidths, cells...), m.width)))
			continue
		}
		cells[3] = stageStyle(cells[3]).Render(cells[3])
		lines = append(lines, "  "+formatColumns(m.width-2, paymentWidths, cells...))
	}
	return lines
}

// topicLines renders the peers of the selected topic.
func (m *Model) topicLines() []string {
	if len(m.snapshot.Topics) == 0 {
		return []string{"no topics joined"}
	}
	at := m.topic % len(m.snapshot.Topics)
	t := m.snapshot.Topics[at]
	lines := []string{
		headingStyle.Render("TOPIC "+t.Name) + fmt.Sprintf("  %d of %d  mesh %d of %d", at+1, len(m.snapshot.Topics), len(t.Mesh), len(t.Peers)),
		formatColumns(m.width, topicWidths, "NAME", "MESH", "ROUND TRIP", "SCORE", "PEER ID"),
	}
	var list []string
	for _, name := range t.Peers {
		p := m.peer(name.PeerID)
		inMesh := slices.ContainsFunc(t.Mesh, func(other document.PeerName) bool { return other.PeerID == name.PeerID })
		cells := []string{peerName(&p), map[bool]string{true: "mesh", false: "no"}[inMesh], roundTrip(&p), format.Number(p.Score), p.PeerID}
		if m.matches(cells...) {
			list = append(list, formatColumns(m.width, topicWidths, cells...))
		}
	}
	return m.scrolled(lines, list)
}

var (
	topicWidths = []int{16, 6, 12, 10, 54}
	peerWidths  = []int{14, 11, 10, 10, 15, 11, 8, 54}
)

// peer returns the peer with an id. Only the id is set if the peer has just disconnected.
func (m *Model) peer(id string) document.Peer {
	for _, p := range m.snapshot.Peers {
		if p.PeerID == id {
			return p
		}
	}
	return document.Peer{PeerID: id}
}

// peerLines renders all peers.
func (m *Model) peerLines() []string {
	lines := []string{
		headingStyle.Render("ALL PEERS") + fmt.Sprintf("  %d", len(m.snapshot.Peers)),
		formatColumns(m.width, peerWidths, "NAME", "ROLE", "STATE", "DIRECTION", "TRANSPORT", "ROUND TRIP", "SCORE", "PROBLEM OR PEER ID"),
	}
	var list []string
	for _, p := range m.sortedPeers() {
		cells := []string{peerName(&p), format.Or(p.Role, "–"), p.State, format.Or(p.Direction, "–"), format.Or(p.Transport, "–"), roundTrip(&p),
			format.Number(p.Score), format.Printable(format.Or(p.Problem, p.PeerID))}
		if m.matches(append(cells, p.PeerID)...) {
			list = append(list, formatColumns(m.width, peerWidths, cells...))
		}
	}
	return m.scrolled(lines, list)
}

// scrolled returns the heading, followed by the list from the scroll offset on.
func (m *Model) scrolled(heading, list []string) []string {
	room := max(m.middleHeight()-len(heading), 1)
	first := min(m.offset, max(len(list)-room, 0))
	return append(heading, list[first:]...)
}

// sortedPeers returns the peers, ready ones first and then by name.
func (m *Model) sortedPeers() []document.Peer {
	peers := slices.Clone(m.snapshot.Peers)
	slices.SortStableFunc(peers, func(a, b document.Peer) int {
		ready := func(p document.Peer) string {
			return map[bool]string{true: "0", false: "1"}[p.State == string(p2p.PeerReady)]
		}
		named := func(p document.Peer) string { return format.Or(p.Name, "~"+format.Or(p.Role, "")) } // unnamed peers sort last
		return strings.Compare(ready(a)+named(a), ready(b)+named(b))
	})
	return peers
}

func peerName(p *document.Peer) string { return format.Or(p.Name, format.ShortPeer(p.PeerID)) }

func roundTrip(p *document.Peer) string {
	if p.LatencyMicros == nil {
		return "–"
	}
	return format.MicrosAsMillis(p.LatencyMicros)
}

// meshNames lists the peers in a topic's mesh.
func meshNames(t *document.Topic) string {
	var names []string
	for _, p := range t.Mesh {
		names = append(names, format.Or(p.Name, format.ShortPeer(p.PeerID)))
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}
