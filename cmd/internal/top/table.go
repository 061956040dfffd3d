package top

import (
	"slices"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"
)

// minColumn is the smallest width of a truncated column. A column with less room is omitted.
const minColumn = 10

// formatColumns lays out as many cells as fit in width, each truncated to its column.
func formatColumns(width int, widths []int, cells ...string) string {
	var b strings.Builder
	for i, cell := range cells {
		room := min(widths[i], width)
		if room < widths[i] && room < minColumn {
			break
		}
		b.WriteString(pad(ansi.Truncate(cell, max(room-1, 0), "…"), room))
		width -= room
	}
	return strings.TrimRight(b.String(), " ")
}

// pad pads or truncates text to width.
func pad(text string, width int) string {
	text = ansi.Truncate(text, max(width, 0), "…")
	return text + strings.Repeat(" ", max(width-ansi.StringWidth(text), 0))
}

// sparkline draws durations as bars, scaled to the longest.
func sparkline(times []time.Duration) string {
	columns := []rune("▁▂▃▄▅▆▇█")
	var b strings.Builder
	for _, d := range times {
		share := float64(d) / float64(max(slices.Max(times), 1))
		b.WriteRune(columns[min(int(share*float64(len(columns))), len(columns)-1)])
	}
	return b.String()
}
