//go:build e2e

package top

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/top/toptest"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/charmbracelet/x/ansi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// newModel returns a model of the given size that has received a snapshot and key presses.
func newModel(t *testing.T, width, height int, s *api.Snapshot, keys ...string) Model {
	t.Helper()
	m := after(t, New(new(cli.Command), contacts.New(map[string]common.Address{"alice": toptest.Alice, "bob": toptest.Bob})), tea.WindowSizeMsg{Width: width, Height: height}, Snapshot{s})
	return press(t, m, keys...)
}

// after applies events to a model.
func after(t *testing.T, m Model, events ...tea.Msg) Model {
	t.Helper()
	for _, e := range events {
		next, _ := m.Update(e)
		m = next.(Model)
	}
	return m
}

// press applies keys, named as by [tea.KeyPressMsg.String].
func press(t *testing.T, m Model, keys ...string) Model {
	t.Helper()
	for _, k := range keys {
		m = after(t, m, keyPress(k))
	}
	return m
}

func keyPress(name string) tea.KeyPressMsg {
	switch name {
	case "enter":
		return tea.KeyPressMsg{Code: tea.KeyEnter}
	case "esc":
		return tea.KeyPressMsg{Code: tea.KeyEscape}
	case "up":
		return tea.KeyPressMsg{Code: tea.KeyUp}
	case "down":
		return tea.KeyPressMsg{Code: tea.KeyDown}
	case "ctrl+c":
		return tea.KeyPressMsg{Code: 'c', Mod: tea.ModCtrl}
	}
	return tea.KeyPressMsg{Code: []rune(name)[0], Text: name}
}

// drawn returns the screen without colours.
func drawn(m Model) string { return ansi.Strip(m.View().Content) }

// TestTopViews compares each screen with a golden file.
func TestTopViews(t *testing.T) {
	stuck := toptest.Snapshot()
	stuck.Self.Running.Ready = document.Readiness{Weight: 1, Threshold: 2, Total: 2, Missing: []string{"edgar is not reached: connection refused"}}
	stuck.Self.Running.Problems = []string{"the chain node at 127.0.0.1:8545 has shown no new block for 21s: look at the node", "edgar is not reached: connection refused"}
	stuck.Self.Running.Chain.HeadSeen = toptest.Micros(-11_000)
	empty := &api.Snapshot{Self: toptest.Snapshot().Self, Micros: *toptest.Micros(0)}
	empty.Self.Running.Chain = api.Chain{}
	for _, c := range []struct {
		name     string
		snapshot *api.Snapshot
		keys     []string
		events   []tea.Msg
	}{
		{"overview", toptest.Snapshot(), nil, nil},
		{"topic", toptest.Snapshot(), []string{"t", "t"}, nil},
		{"peers", toptest.Snapshot(), []string{"p"}, nil},
		{"payment", toptest.Snapshot(), []string{"down", "down", "enter"}, nil},
		{"waiting", toptest.Snapshot(), []string{"enter"}, nil},
		{"filter", toptest.Snapshot(), []string{"/", "c", "e", "r", "t", "i"}, nil},
		{"frozen", toptest.Snapshot(), []string{"f"}, nil},
		{"stuck", stuck, nil, nil},
		{"away", toptest.Snapshot(), nil, []tea.Msg{Failed{Err: errors.New("the peer does not answer")}}},
		{"empty", empty, nil, nil},
	} {
		for _, size := range []struct{ width, height int }{{80, 24}, {120, 40}} {
			t.Run(fmt.Sprintf("%s at %dx%d", c.name, size.width, size.height), func(t *testing.T) {
				got := drawn(after(t, newModel(t, size.width, size.height, c.snapshot, c.keys...), c.events...)) + "\n"
				path := filepath.Join("testdata", fmt.Sprintf("%s_%dx%d.txt", c.name, size.width, size.height))
				if *update {
					require.NoError(t, os.WriteFile(path, []byte(got), 0o644))
				}
				want, err := os.ReadFile(path)
				require.NoError(t, err)
				if got != string(want) {
					t.Errorf("it shows\n%s\nwant\n%s", got, want)
				}
			})
		}
	}
}

// At any size, each screen has exactly the terminal's height and at most its width.
func TestTopFitsTheTerminal(t *testing.T) {
	crowd := toptest.Snapshot()
	for i := range 60 {
		crowd.Peers = append(crowd.Peers, document.Peer{PeerID: fmt.Sprintf("12D3KooWCrowd%04d", i), State: "ready"})
		crowd.Payments = append(crowd.Payments, toptest.Payment(10+i, "CERTIFIED"))
	}
	for _, keys := range [][]string{nil, {"t"}, {"p"}, {"enter"}, {"/", "x"}} {
		for _, size := range []struct{ width, height int }{{1, 1}, {3, 2}, {20, 5}, {39, 8}, {80, 24}, {81, 25}, {200, 60}} {
			m := newModel(t, size.width, size.height, crowd, keys...)
			lines := strings.Split(drawn(m), "\n")
			if len(lines) != size.height {
				t.Errorf("%v at %dx%d has %d lines", keys, size.width, size.height, len(lines))
			}
			for _, line := range lines {
				if ansi.StringWidth(line) > size.width {
					t.Errorf("%v at %dx%d is too wide: %q", keys, size.width, size.height, line)
				}
			}
		}
	}
	if got := drawn(after(t, New(new(cli.Command), contacts.Book{}), Snapshot{toptest.Snapshot()})); got != "" {
		t.Errorf("before its size is known it shows %q", got)
	}
	m := after(t, New(new(cli.Command), contacts.Book{}), tea.WindowSizeMsg{Width: 80, Height: 24})
	if got := drawn(m); !strings.Contains(got, "waiting for the peer's response") {
		t.Errorf("before the first snapshot it shows %q", got)
	}
	if got := drawn(after(t, m, Failed{Err: errors.New("gone")})); !strings.Contains(got, "no response, retrying: gone") {
		t.Errorf("without a snapshot it shows %q", got)
	}
	// Resizing keeps the current screen.
	m = after(t, newModel(t, 80, 24, crowd, "enter"), tea.WindowSizeMsg{Width: 100, Height: 30})
	if got := drawn(m); !strings.Contains(got, "payment 0x") || strings.Count(got, "\n") != 29 {
		t.Errorf("after a resize it shows\n%s", got)
	}
}

func TestTopKeys(t *testing.T) {
	shows := func(m Model, what string, texts ...string) {
		t.Helper()
		got := drawn(m)
		for _, text := range texts {
			if !strings.Contains(got, text) {
				t.Errorf("%s does not show %q:\n%s", what, text, got)
			}
		}
	}
	hides := func(m Model, what, text string) {
		t.Helper()
		if got := drawn(m); strings.Contains(got, text) {
			t.Errorf("%s shows %q:\n%s", what, text, got)
		}
	}
	show := func(keys ...string) Model { return newModel(t, 100, 30, toptest.Snapshot(), keys...) }
	for _, k := range []string{"q", "ctrl+c"} {
		if _, cmd := show().Update(keyPress(k)); cmd == nil || cmd() != tea.Quit() {
			t.Errorf("%s does not end it", k)
		}
	}
	shows(show("t"), "t", "TOPIC /allegro/2/0011aabb/tx", "1 of 4")
	shows(show("t", "t", "t"), "t t t", "TOPIC /allegro/2/0011aabb/head", "3 of 4")
	shows(show("t", "t", "t", "t", "t"), "t five times", "1 of 4")
	shows(show("p"), "p", "ALL PEERS  3", "connection refused")
	shows(show("p", "t"), "p t", "TOPIC ", "1 of 4")
	shows(show("p", "esc"), "p esc", "PAYMENTS  5")
	shows(show("enter"), "enter", "payment "+toptest.Payment(5, "").TxID, "waiting for   edgar: too late to settle")
	shows(show("j", "j", "k", "enter"), "j j k enter", "payment "+toptest.Payment(4, "").TxID)
	shows(show("up", "enter"), "up above the first", "payment "+toptest.Payment(5, "").TxID)
	shows(show("down", "down", "down", "down", "down", "down", "enter"), "down below the last", "payment "+toptest.Payment(1, "").TxID, "vote          2027-01-15T08:00:01.006Z  edgar (weight 1)")
	shows(show("enter", "esc"), "enter esc", "PAYMENTS  5")
	hides(show("p", "enter"), "enter among the peers", "payment 0x")
	hides(newModel(t, 80, 24, toptest.Snapshot(), "enter"), "the top of a payment", "head")

	// A filter applies to payments and peers until it is cleared.
	filtered := show("/", "F", "i", "n", "a")
	shows(filtered, "a filter", `filter "Fina"`, "/Fina", "08:00:02.000")
	hides(filtered, "a filter", "08:00:03.000")
	shows(press(t, filtered, "q"), "q in a filter", "/Finaq")
	kept := press(t, filtered, "enter")
	shows(kept, "a kept filter", `filter "Fina"`, "q quit")
	shows(press(t, kept, "enter"), "enter behind a filter", "payment "+toptest.Payment(2, "").TxID)
	hides(press(t, kept, "esc"), "esc in the overview", `filter "Fina"`)
	hides(press(t, filtered, "esc"), "esc in a filter", `filter "Fina"`)
	if _, cmd := filtered.Update(keyPress("ctrl+c")); cmd == nil || cmd() != tea.Quit() {
		t.Error("ctrl+c in a filter does not end it")
	}
	hides(show("/", "n", "o", "b", "o", "d", "y", "enter", "enter"), "enter without a payment", "payment 0x")
	shows(show("/", "n", "o", "b", "o", "d", "y", "enter", "down"), "down without a payment", "none")
	hides(show("/", "e", "d", "g", "a", "r", "enter", "p"), "filtered peers", "dave")
	shows(show("/", "e", "d", "g", "a", "r", "enter", "p"), "filtered peers", "edgar")
	shows(show("/", "e", "d", "g", "a", "r", "enter", "t"), "filtered subscribers", "edgar")
	hides(show("/", "e", "d", "g", "a", "r", "enter", "t"), "filtered subscribers", "dave")

	// A frozen display ignores snapshots, and an inspected payment is updated by them.
	next := toptest.Snapshot()
	next.Self.Running.Chain.Height = new("43")
	next.Payments[0] = toptest.Payment(5, "CERTIFIED")
	frozen := after(t, show("f"), Snapshot{next})
	shows(frozen, "f", "height 42", "FROZEN at 08:00:10.000Z")
	shows(after(t, press(t, frozen, "f"), Snapshot{next}), "f f", "height 43")
	shows(after(t, show("enter"), Snapshot{next}), "a payment that moves on", "stage         CERTIFIED")
	next.Payments = next.Payments[1:]
	shows(after(t, show("enter"), Snapshot{next}), "a payment that is no more among the latest", "payment "+toptest.Payment(5, "").TxID)
	shows(after(t, show(), Failed{Err: errors.New("gone")}, Snapshot{next}), "a peer that is back", "height 43")
	hides(after(t, show(), Failed{Err: errors.New("gone")}, Snapshot{next}), "a peer that is back", "no response")

	// Lists that are longer than the screen scroll.
	crowd := toptest.Snapshot()
	for i := range 60 {
		crowd.Peers = append(crowd.Peers, document.Peer{PeerID: fmt.Sprintf("12D3KooWCrowd%04d", i), State: "ready"})
	}
	hides(newModel(t, 100, 30, crowd, "p", "down", "down"), "down among the peers", "dave")
	shows(newModel(t, 100, 30, crowd, "p", "down", "up"), "down up among the peers", "dave")
	long := press(t, newModel(t, 100, 12, toptest.Snapshot(), "enter"), "down", "down", "down")
	hides(long, "down in a payment", "payment 0x")
}

func TestSparkline(t *testing.T) {
	for _, c := range []struct {
		millis []time.Duration
		want   string
	}{
		{nil, ""}, {[]time.Duration{0}, "▁"}, {[]time.Duration{5}, "█"}, {[]time.Duration{1, 2, 4, 8, 7}, "▂▃▅██"},
	} {
		if got := sparkline(c.millis); got != c.want {
			t.Errorf("%v is drawn %s, want %s", c.millis, got, c.want)
		}
	}
}

func TestMain(m *testing.M) {
	time.Local = time.UTC // the golden files contain times of day
	m.Run()
}
