// Package man generates manual pages in roff from a command tree: one for the program and one for each subcommand, with
// the same text as --help.
package man

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"
)

// Manual holds the pages of one program. It is safe for concurrent use as long as the commands are not modified.
type Manual struct {
	version  string
	date     string
	sections []Section
	pages    []*page // the main page comes first
}

// Section is an additional section of the main page.
type Section struct {
	Title string // in capitals, by convention
	Text  string // printed above the terms; may be empty
	Terms []Term // listed below the text
}

// Term is an entry in a definition list.
type Term struct{ Name, Meaning string }

// page documents one command.
type page struct {
	words    []string // the full command name
	command  *cli.Command
	parent   *page // nil for the main page
	children []*page
}

// name returns the page's name: the command's words joined by dashes.
func (p *page) name() string { return strings.Join(p.words, "-") }

// New returns the manual for a command tree. The tree must be fully set up, which it is once the program runs. Hidden
// commands get no page. date is the release date, such as 2027-01-31, or empty if unknown.
func New(root *cli.Command, version, date string, sections ...Section) *Manual {
	m := &Manual{version: version, date: date, sections: sections}
	m.add(&page{words: []string{root.Name}, command: root})
	return m
}

func (m *Manual) add(p *page) {
	m.pages = append(m.pages, p)
	for _, c := range p.command.VisibleCommands() {
		child := &page{words: append(slices.Clone(p.words), c.Name), command: c, parent: p}
		p.children = append(p.children, child)
		m.add(child)
	}
}

// Pages returns the names of all pages, such as allegro-qc-verify.
func (m *Manual) Pages() []string {
	var names []string
	for _, p := range m.pages {
		names = append(names, p.name())
	}
	return names
}

// Write writes the named page in roff. It returns an error if there is no such page.
func (m *Manual) Write(w io.Writer, name string) error {
	for _, p := range m.pages {
		if p.name() == name {
			_, err := io.WriteString(w, m.roff(p))
			return err
		}
	}
	return fmt.Errorf("the manual has no page %s", name)
}

func (m *Manual) roff(p *page) string {
	var r roff
	r.macro("TH", strings.ToUpper(p.name()), "1", m.date, p.words[0]+" "+m.version, "Manual for "+p.words[0])
	r.macro("SH", "NAME")
	r.line(p.name() + " - " + p.command.Usage)
	r.macro("SH", "SYNOPSIS")
	r.bold(strings.Join(p.words, " "))
	r.line(synopsis(p.command))
	if p.command.Description != "" {
		r.macro("SH", "DESCRIPTION")
		r.text(p.command.Description)
	}
	if len(p.children) > 0 {
		r.macro("SH", "COMMANDS")
		for _, b := range p.children {
			r.term(b.name()+"(1)", b.command.Usage)
		}
	}
	if flags := p.command.VisibleFlags(); len(flags) > 0 {
		r.macro("SH", "OPTIONS")
		for _, f := range flags {
			names, usage, _ := strings.Cut(cli.FlagStringer(f), "\t")
			r.term(names, usage)
		}
	}
	if p.parent == nil {
		for _, s := range m.sections {
			r.macro("SH", s.Title)
			if s.Text != "" {
				r.text(s.Text)
			}
			for _, t := range s.Terms {
				r.term(t.Name, t.Meaning)
			}
		}
		return r.String()
	}
	r.macro("SH", "SEE ALSO")
	r.line(strings.Join(p.seeAlso(), ", "))
	return r.String()
}

// synopsis returns the part of the usage line after the command's name.
func synopsis(c *cli.Command) string {
	var parts []string
	if len(c.VisibleFlags()) > 0 {
		parts = append(parts, "[OPTIONS]")
	}
	if len(c.VisibleCommands()) > 0 {
		parts = append(parts, "COMMAND")
	}
	if c.ArgsUsage != "" {
		parts = append(parts, c.ArgsUsage)
	}
	return strings.Join(parts, " ")
}

// seeAlso lists the pages of the command's ancestors and siblings.
func (p *page) seeAlso() []string {
	var pages []string
	for ancestor := p.parent; ancestor != nil; ancestor = ancestor.parent {
		pages = append(pages, ancestor.name()+"(1)")
	}
	if p.parent.parent != nil { // the main page already lists the top-level commands
		for _, sibling := range p.parent.children {
			if sibling != p {
				pages = append(pages, sibling.name()+"(1)")
			}
		}
	}
	return pages
}
