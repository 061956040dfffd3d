package man

import (
	"fmt"
	"strings"
)

// roff builds a manual page with the man macros.
type roff struct{ strings.Builder }

// escaped makes every character of text literal: dashes stay ASCII so that they can be copied, and nothing is read as
// an escape sequence or macro.
func escaped(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "`", `\(ga`, "'", `\(aq`, "^", `\(ha`, "~", `\(ti`).Replace(text)
	if strings.HasPrefix(text, ".") {
		text = `\&` + text
	}
	return text
}

func (r *roff) macro(name string, args ...string) {
	r.WriteString("." + name)
	for _, a := range args {
		fmt.Fprintf(r, ` "%s"`, strings.NewReplacer(`\`, `\e`, `"`, `\(dq`).Replace(a))
	}
	r.WriteString("\n")
}

// line writes one line of a paragraph.
func (r *roff) line(text string) {
	if text = strings.TrimSpace(text); text != "" {
		r.WriteString(escaped(text) + "\n")
	}
}

func (r *roff) bold(text string) { r.WriteString(`\fB` + escaped(text) + `\fR` + "\n") }

// term writes an entry of a definition list.
func (r *roff) term(name, meaning string) {
	r.macro("TP")
	r.bold(name)
	r.line(meaning)
}

// wrapWidth is the column at which command descriptions are wrapped.
const wrapWidth = 80

// text writes paragraphs separated by blank lines. Lines are reflowed, except that a line break is kept if the next
// word would have fitted before it, since such a break is deliberate.
func (r *roff) text(text string) {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for i, line := range lines {
		if strings.TrimSpace(line) == "" {
			r.macro("PP")
			continue
		}
		r.line(line)
		if i+1 == len(lines) {
			continue
		}
		if next, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " "); next != "" && len(line)+1+len(next) <= wrapWidth {
			r.macro("br")
		}
	}
}
