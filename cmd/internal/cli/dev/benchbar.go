package dev

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/allegro-p2p/allegro/testnet/bench"
	"golang.org/x/term"
)

// benchBar tells on a terminal how far a benchmark has come, in a line that disappears.
type progressBar struct {
	out io.Writer // nil: nobody looks

	mu    sync.Mutex // guards said: reports come from everywhere
	shown string
}

func newProgressBar(out io.Writer) *progressBar {
	b := new(progressBar)
	if f, ok := out.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		b.out = out
	}
	return b
}

const barWidth = 40 // characters

// eraseLine goes to the begin of the line and empties it.
const eraseLine = "\r\x1b[K"

func (b *progressBar) show(p bench.Progress) {
	b.mu.Lock()
	defer b.mu.Unlock()
	done := int(p.Done * barWidth)
	line := strings.Repeat("█", done) + strings.Repeat("░", barWidth-done) + "  " + p.What
	if b.out != nil && line != b.shown {
		b.shown = line
		fmt.Fprintf(b.out, "%s%s", eraseLine, line)
	}
}

// clear leaves nothing of it.
func (b *progressBar) clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.shown != "" {
		b.shown = ""
		fmt.Fprintf(b.out, eraseLine)
	}
}
