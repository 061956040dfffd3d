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

// progressBar shows a benchmark's progress on one terminal line, which it erases afterwards.
type progressBar struct {
	out io.Writer // nil if the output is not a terminal

	mu    sync.Mutex // guards shown; progress is reported concurrently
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

// eraseLine moves to the start of the line and clears it.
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

func (b *progressBar) clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.shown != "" {
		b.shown = ""
		fmt.Fprint(b.out, eraseLine)
	}
}
