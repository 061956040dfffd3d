package top

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"charm.land/bubbles/v2/help"
	"charm.land/bubbles/v2/key"
	tea "charm.land/bubbletea/v2"
	"charm.land/lipgloss/v2"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/charmbracelet/x/ansi"
)

// The styles use the terminal's own sixteen colours. Colour only repeats information that is also in the text.
var (
	titleStyle   = lipgloss.NewStyle().Bold(true)
	headingStyle = lipgloss.NewStyle().Bold(true).Foreground(lipgloss.Cyan)
	cursorStyle  = lipgloss.NewStyle().Reverse(true)
	goodStyle    = lipgloss.NewStyle().Foreground(lipgloss.Green)
	warnStyle    = lipgloss.NewStyle().Foreground(lipgloss.Yellow)
	badStyle     = lipgloss.NewStyle().Foreground(lipgloss.Red)
)

const (
	headerHeight = 4 // lines; the last is empty unless there is a problem
	footerHeight = 2 // lines
	// maxSideLines limits the peers and topics on the overview. Their own screens show all of them.
	maxSideLines = 8
)

// middleHeight returns the number of lines between header and footer.
func (m *Model) middleHeight() int { return max(m.height-headerHeight-footerHeight, 1) }

// View implements [tea.Model].
func (m Model) View() tea.View {
	view := tea.NewView(m.draw())
	view.AltScreen, view.WindowTitle = true, "allegro top"
	return view
}

// draw renders exactly as many lines as the terminal has, truncated to its width.
func (m *Model) draw() string {
	if m.width == 0 {
		return ""
	}
	var lines []string
	if m.snapshot == nil {
		lines = []string{titleStyle.Render("allegro top"), "waiting for the peer's response …"}
		if m.failed != nil {
			lines[1] = m.failure()
		}
	} else {
		lines = m.header()
		switch m.screen {
		case topicScreen:
			lines = append(lines, m.topicLines()...)
		case peersScreen:
			lines = append(lines, m.peerLines()...)
		case paymentScreen:
			lines = append(lines, strings.Split(m.detail.View(), "\n")...)
		default:
			lines = append(lines, m.overviewLines()...)
		}
	}
	end := max(m.height-footerHeight, 0)
	lines = slices.Grow(lines, end)[:max(min(len(lines), end), 0)]
	for len(lines) < end {
		lines = append(lines, "")
	}
	lines = append(lines, m.latencyLine(), m.helpLine())
	for i, line := range lines {
		lines[i] = strings.TrimRight(ansi.Truncate(line, m.width, "…"), " ")
	}
	return strings.Join(lines[max(len(lines)-m.height, 0):], "\n")
}

// header renders the peer's name, the chain height and any problem.
func (m *Model) header() []string {
	s := m.snapshot
	r := s.Self.Running
	title := titleStyle.Render(fmt.Sprintf("allegro top  %s", s.Self.Name)) + fmt.Sprintf(" (%s)  %s", s.Self.Role, m.blockText())
	if m.frozen {
		title += "  " + warnStyle.Render("FROZEN at "+timeOfDay(&s.Micros))
	}
	quorum := fmt.Sprintf("%d of %d reachable, %d required", r.Ready.Weight, r.Ready.Total, r.Ready.Threshold)
	if r.Ready.Quorum {
		quorum = goodStyle.Render("quorum: " + quorum)
	} else {
		quorum = badStyle.Render("NO QUORUM: " + quorum)
	}
	lines := []string{title, quorum + "   lead p50 " + m.leadText(), m.countsText(), ""}
	switch problems := cli.Problems(m.root, &s.Self); {
	case m.failed != nil:
		lines[3] = m.failure()
	case len(problems) > 0:
		lines[3] = warnStyle.Render(format.Printable(problems[0]))
		if len(problems) > 1 {
			lines[3] = warnStyle.Render(fmt.Sprintf("%s (and %d more: allegro id)", format.Printable(problems[0]), len(problems)-1))
		}
	}
	return lines
}

// failure renders the error of the last request.
func (m *Model) failure() string {
	return badStyle.Render("no response, retrying: " + format.Printable(m.failed.Error()))
}

// blockText renders the height and the time until the next block.
func (m *Model) blockText() string {
	chain := m.snapshot.Self.Running.Chain
	if chain.Height == nil || chain.HeadSeen == nil {
		return "no block seen yet"
	}
	text := "height " + *chain.Height
	seen, err := strconv.ParseInt(*chain.HeadSeen, 10, 64)
	now, nerr := strconv.ParseInt(m.snapshot.Micros, 10, 64)
	if err != nil || nerr != nil {
		return text
	}
	left := time.Duration(m.snapshot.BlockTimeSeconds)*time.Second - time.Duration(now-seen)*time.Microsecond
	if left < 0 {
		return fmt.Sprintf("%s, the next block is %.1f s late", text, -left.Seconds())
	}
	return fmt.Sprintf("%s, next block in %.1f s", text, left.Seconds())
}

// leadText renders the median time from a QC to the next block.
func (m *Model) leadText() string {
	leads := m.micros(func(p *document.Payment) *string { return p.LeadMicros })
	if len(leads) == 0 {
		return "–"
	}
	slices.Sort(leads)
	return leads[len(leads)/2].Round(10 * time.Millisecond).String()
}

// micros collects one duration from each payment that has it, oldest first.
func (m *Model) micros(of func(*document.Payment) *string) (all []time.Duration) {
	for i := len(m.snapshot.Payments) - 1; i >= 0; i-- {
		if text := of(&m.snapshot.Payments[i]); text != nil {
			if n, err := strconv.ParseInt(*text, 10, 64); err == nil {
				all = append(all, time.Duration(n)*time.Microsecond)
			}
		}
	}
	return all
}

// countsText summarizes rejections and drops.
func (m *Model) countsText() string {
	s := m.snapshot
	refused := "refused " + countsText(s.RefusedPayments) + " payments, " + countsText(s.RefusedMessages) + " messages"
	dropped := "dropped " + countsText(s.Dropped)
	if len(s.Dropped) > 0 {
		dropped = badStyle.Render(dropped)
	}
	return dropped + "   " + refused
}

// countsText formats the sum of counts, and the largest count with its name.
func countsText(counts map[string]uint64) string {
	var sum uint64
	most := ""
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		sum += counts[name]
		if most == "" || counts[name] > counts[most] {
			most = name
		}
	}
	if most == "" {
		return "0"
	}
	return fmt.Sprintf("%d (%s %d)", sum, most, counts[most])
}

// latencyLine renders the latencies of recent QCs.
func (m *Model) latencyLine() string {
	if m.snapshot == nil {
		return ""
	}
	times := m.micros(func(p *document.Payment) *string { return p.LatencyMicros })
	if len(times) == 0 {
		return "QC latency  no QC yet"
	}
	sorted := slices.Sorted(slices.Values(times))
	text := fmt.Sprintf("  p50 %s ms  p99 %s ms", format.Millis(sorted[len(sorted)/2]), format.Millis(sorted[len(sorted)*99/100]))
	room := max(m.width-len("QC latency  ")-len(text), 0)
	return "QC latency  " + sparkline(times[max(len(times)-room, 0):]) + text
}

// helpLine renders the filter while it is being edited, and otherwise the keys of the current screen.
func (m *Model) helpLine() string {
	if m.filtering {
		return m.filter.View() + "  enter applies, esc cancels"
	}
	keys := []key.Binding{keyMap.quit, keyMap.topics, keyMap.peers, keyMap.freeze, keyMap.filter}
	if m.screen == overviewScreen {
		keys = append(keys, keyMap.up, keyMap.inspect)
	} else {
		keys = append(keys, keyMap.up, keyMap.back)
	}
	h := help.New()
	h.SetWidth(m.width)
	return h.ShortHelpView(keys)
}
