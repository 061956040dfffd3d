package main

import "slices"

// A mutant is the product with one rule disabled.
type mutant struct {
	name  string
	rule  string // the section of docs/spec.md, and the rule that the mutant breaks
	edits []edit
	// searched is set if the exhaustive search runs the edited code. It then goes first, because it is the cheaper tool.
	searched bool
}

var catalogue = slices.Concat(objects, voting, funds, persistence, committees, fees, settlement, wallets, stages,
	payees, vaults, contract, checksAtStart, subBlocks, limits, operations, nodes, formats, gossip, proposals)

// decision returns a mutant of a pure decision, which both tools can catch.
func decision(name, rule string, edits ...edit) mutant { return mutant{name, rule, edits, true} }

// behavior returns a mutant that only the simulator can catch.
func behavior(name, rule string, edits ...edit) mutant { return mutant{name, rule, edits, false} }

// An edit puts code around one expression or statement of a function. It never removes source text, so the edits of
// several mutants can nest.
type edit struct {
	file     file
	function string // without the receiver
	// text is the whole expression, or the beginning of the statement. It must match once within the function. An empty
	// text selects the first statement.
	text      string
	statement bool
	// prefix and suffix surround the match. In prefix, $name stands for the mutant's quoted name.
	prefix, suffix string
}

// A file is the path of a source file within the module. Its methods return edits of the function fn.
type file string

// never makes a condition false.
func (f file) never(fn, condition string) edit {
	return f.replace(fn, condition, "false")
}

// always makes a condition true.
func (f file) always(fn, condition string) edit {
	return f.replace(fn, condition, "true")
}

// replace substitutes another value for an expression. Both are always evaluated, so neither may have side effects.
func (f file) replace(fn, expression, with string) edit {
	return edit{f, fn, expression, false, "mutated($name, " + with + ", ", ")"}
}

// skip omits a statement.
func (f file) skip(fn, statement string) edit {
	return edit{f, fn, statement, true, "if !mutant($name) { ", " }"}
}

// before runs code before a statement.
func (f file) before(fn, statement, code string) edit {
	return edit{f, fn, statement, true, "if mutant($name) { " + code + " }; ", ""}
}

// first runs code at the start of the function.
func (f file) first(fn, code string) edit { return f.before(fn, "", code) }
