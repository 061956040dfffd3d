package top

import (
	"bytes"
	"slices"
	"strings"

	"charm.land/bubbles/v2/key"
	"charm.land/bubbles/v2/textinput"
	"charm.land/bubbles/v2/viewport"
	tea "charm.land/bubbletea/v2"
	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// Model is the state of the display. It is updated by key presses, terminal resizes and snapshots. It has no clock: all
// times come from the snapshot.
type Model struct {
	root          *cli.Command // the command tree, to add --home to suggested commands
	contacts      contacts.Book
	width, height int // of the terminal, in cells; 0 until known

	snapshot *api.Snapshot // nil until the first one arrives
	failed   error         // error of the last request
	frozen   bool          // ignore new snapshots

	screen screen
	topic  int // index of the topic on topicScreen
	offset int // scroll position on topicScreen and peersScreen

	selected  string           // tx id of the payment under the cursor; empty selects the first
	inspected document.Payment // shown on paymentScreen
	detail    viewport.Model   // scrolls its details

	filter    textinput.Model
	filtering bool // keys go to the filter
}

// screen selects the content between the header and the footer.
type screen int

const (
	overviewScreen screen = iota
	topicScreen
	peersScreen
	paymentScreen
)

// Snapshot and Failed are the messages for a successful and a failed request.
type (
	Snapshot struct{ *api.Snapshot }
	Failed   struct{ Err error }
)

// keyMap holds the key bindings and their help text.
var keyMap = struct {
	quit, topics, peers, freeze, filter, inspect, back, up, down key.Binding
}{
	quit:    key.NewBinding(key.WithKeys("q", "ctrl+c"), key.WithHelp("q", "quit")),
	topics:  key.NewBinding(key.WithKeys("t"), key.WithHelp("t", "topics")),
	peers:   key.NewBinding(key.WithKeys("p"), key.WithHelp("p", "peers")),
	freeze:  key.NewBinding(key.WithKeys("f"), key.WithHelp("f", "freeze")),
	filter:  key.NewBinding(key.WithKeys("/"), key.WithHelp("/", "filter")),
	inspect: key.NewBinding(key.WithKeys("enter"), key.WithHelp("enter", "inspect")),
	back:    key.NewBinding(key.WithKeys("esc"), key.WithHelp("esc", "back")),
	up:      key.NewBinding(key.WithKeys("up", "k"), key.WithHelp("↑↓", "move")),
	down:    key.NewBinding(key.WithKeys("down", "j"), key.WithHelp("↑↓", "move")),
}

func New(root *cli.Command, contacts contacts.Book) Model {
	filter := textinput.New()
	filter.Prompt = "/"
	filter.CharLimit = 80
	filter.SetVirtualCursor(false)
	detail := viewport.New()
	detail.SoftWrap = true
	return Model{root: root, contacts: contacts, filter: filter, detail: detail}
}

// Init implements [tea.Model]. It starts nothing, because [Run] sends the snapshots.
func (m Model) Init() tea.Cmd { return nil }

// Update implements [tea.Model].
func (m Model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width, m.height = msg.Width, msg.Height
		m.detail.SetWidth(m.width)
		m.detail.SetHeight(m.middleHeight())
		m.filter.SetWidth(max(m.width/2, 1))
		m.renderInspected()
	case Snapshot:
		m.failed = nil
		if !m.frozen {
			m.snapshot = msg.Snapshot
			m.refreshInspected()
		}
	case Failed:
		m.failed = msg.Err
	case tea.KeyPressMsg:
		return m.handleKey(msg)
	}
	return m, nil
}

func (m Model) handleKey(msg tea.KeyPressMsg) (tea.Model, tea.Cmd) {
	if m.filtering {
		return m.handleFilterKey(msg)
	}
	switch {
	case key.Matches(msg, keyMap.quit):
		return m, tea.Quit
	case key.Matches(msg, keyMap.topics):
		if m.screen == topicScreen && m.snapshot != nil && len(m.snapshot.Topics) > 0 {
			m.topic = (m.topic + 1) % len(m.snapshot.Topics)
		}
		m.screen, m.offset = topicScreen, 0
	case key.Matches(msg, keyMap.peers):
		m.screen, m.offset = peersScreen, 0
	case key.Matches(msg, keyMap.freeze):
		m.frozen = !m.frozen
	case key.Matches(msg, keyMap.filter):
		m.filtering = true
		return m, m.filter.Focus()
	case key.Matches(msg, keyMap.back):
		m = m.back()
	case key.Matches(msg, keyMap.inspect):
		m.inspect()
	case m.screen == paymentScreen:
		var cmd tea.Cmd
		m.detail, cmd = m.detail.Update(msg)
		return m, cmd
	case key.Matches(msg, keyMap.up):
		m.move(-1)
	case key.Matches(msg, keyMap.down):
		m.move(1)
	}
	return m, nil
}

// handleFilterKey handles a key while the filter is being edited. Enter applies the filter and esc clears it.
func (m Model) handleFilterKey(msg tea.KeyPressMsg) (tea.Model, tea.Cmd) {
	switch msg.String() {
	case "ctrl+c":
		return m, tea.Quit
	case "esc":
		m.filter.Reset()
		fallthrough
	case "enter":
		m.filtering = false
		m.filter.Blur()
		return m, nil
	}
	var cmd tea.Cmd
	m.filter, cmd = m.filter.Update(msg)
	m.offset = 0
	return m, cmd
}

// back returns to the overview, or clears the filter if the overview is already shown.
func (m Model) back() Model {
	if m.screen == overviewScreen {
		m.filter.Reset()
	}
	m.screen, m.offset = overviewScreen, 0
	return m
}

// move moves the cursor on the overview, and scrolls the list on other screens.
func (m *Model) move(by int) {
	if m.screen != overviewScreen {
		m.offset = max(m.offset+by, 0)
		return
	}
	visible := m.visiblePayments()
	if len(visible) == 0 {
		return
	}
	at := min(max(m.cursor(visible)+by, 0), len(visible)-1)
	m.selected = visible[at].TxID
}

// cursor returns the index of the selected payment, or 0 if it is not visible.
func (m *Model) cursor(visible []document.Payment) int {
	return max(slices.IndexFunc(visible, func(p document.Payment) bool { return p.TxID == m.selected }), 0)
}

// inspect opens the payment under the cursor.
func (m *Model) inspect() {
	visible := m.visiblePayments()
	if m.screen != overviewScreen || len(visible) == 0 {
		return
	}
	m.inspected = visible[m.cursor(visible)]
	m.selected, m.screen = m.inspected.TxID, paymentScreen
	m.renderInspected()
	m.detail.GotoTop()
}

// refreshInspected updates the inspected payment from a new snapshot. A payment that has left the snapshot keeps its
// last state.
func (m *Model) refreshInspected() {
	for _, p := range m.snapshot.Payments {
		if p.TxID == m.inspected.TxID {
			m.inspected = p
			m.renderInspected()
		}
	}
}

// renderInspected formats the inspected payment like allegro tx show.
func (m *Model) renderInspected() {
	if m.inspected.TxID == "" {
		return
	}
	var text bytes.Buffer
	if err := (cli.Printer{Out: &text, Contacts: m.contacts}).Details(&m.inspected); err != nil {
		text.WriteString(err.Error()) // unreachable: writing to a buffer cannot fail
	}
	m.detail.SetContent(strings.TrimRight(text.String(), "\n"))
}

// visiblePayments returns the payments that match the filter.
func (m *Model) visiblePayments() []document.Payment {
	if m.snapshot == nil {
		return nil
	}
	var visible []document.Payment
	for i := range m.snapshot.Payments {
		if p := &m.snapshot.Payments[i]; m.matches(m.paymentCells(p)...) {
			visible = append(visible, *p)
		}
	}
	return visible
}

// matches reports whether a row contains the filter text, ignoring case.
func (m *Model) matches(cells ...string) bool {
	return strings.Contains(strings.ToLower(strings.Join(cells, " ")), strings.ToLower(m.filter.Value()))
}
