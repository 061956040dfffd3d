package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// fullHash matches an unabbreviated hash, such as a tx id.
var fullHash = regexp.MustCompile(`0x[0-9a-f]{64}`)

// member matches a validator's name. The order of validators differs between runs.
const member = `(?:dave|edgar|frank|grace)`

// memberRow matches a table row about one validator.
var memberRow = regexp.MustCompile(`^ *` + member + ` +\d`)

// exactToken matches amounts and vote counts, which must be the same in every run.
var exactToken = regexp.MustCompile(`\$\d[\d,.]*\d|\b\d[\d,.]* (?:pathUSD|units|of each token|of \d+|needed|required)\b|` +
	`\b(?:needs|requires|threshold is|has weight|daily limit +) ?\d+|\(\d+\)|quorum margin +-?\d+|=> -?\d+|` +
	`"(?:amount|paid|refunded|left|fee|cert_count|weight|threshold)":"?\d+`)

// signerList matches the signers of a QC. Their names vary, and their number does not.
var signerList = regexp.MustCompile(`signed by ` + member + `(?:, ` + member + `)*\b`)

// shapeToken matches the tokens above, white space, and the parts of an output that differ between runs.
var shapeToken = regexp.MustCompile(exactToken.String() + `|` + signerList.String() + `|…|[0-9a-f]{16}-\d+|0x[0-9a-fA-F]+|\d{4}-\d\d-\d\dT[\d:]+Z|[+-]?\d[\d,.:]*\d|[+-]?\d|\b` + member + `(?:, ` + member + `)*\b|\baccepted +CERTIFIED\b|\b(?:INCLUDED|FINALIZED)\b|\s+`)

// acceptedLine matches a line that is printed only if a vote was seen before the quorum.
var acceptedLine = regexp.MustCompile(`^ *ACCEPTED +votes from `)

// shapeOf returns a pattern for a documented output. Words, amounts and vote counts must match exactly. Times, heights,
// hashes and the order of validators may vary, and … matches anything. If more is set, further output may follow.
func shapeOf(text string, more bool) *regexp.Regexp {
	var shape strings.Builder
	shape.WriteString(`^\s*`)
	var rows []string // the current table of validators
	for line := range strings.Lines(text + "\n") {
		if memberRow.MatchString(line) {
			rows = append(rows, shapeOfLine(line))
			continue
		}
		shape.WriteString(inAnyOrder(rows))
		rows = nil
		if acceptedLine.MatchString(line) {
			shape.WriteString(`(?:ACCEPTED\s+votes from [a-z, ]+\n\s*)?`)
			continue
		}
		shape.WriteString(shapeOfLine(line))
	}
	if !more {
		shape.WriteString(`$`)
	}
	return regexp.MustCompile(shape.String())
}

// shapeOfLine returns the pattern for one line and the white space after it.
func shapeOfLine(line string) string {
	var shape strings.Builder
	at := 0
	line = strings.TrimSpace(line)
	for _, m := range shapeToken.FindAllStringIndex(line, -1) {
		shape.WriteString(regexp.QuoteMeta(line[at:m[0]]))
		shape.WriteString(shapeOfToken(line[m[0]:m[1]]))
		at = m[1]
	}
	return shape.String() + regexp.QuoteMeta(line[at:]) + `\s*`
}

// inAnyOrder returns a pattern for any permutation of rows, which must contain no full hashes.
func inAnyOrder(rows []string) string {
	if len(rows) == 0 {
		return ""
	}
	var orders []string
	for i, first := range rows {
		orders = append(orders, first+inAnyOrder(slices.Concat(rows[:i], rows[i+1:])))
	}
	return `(?:` + strings.Join(orders, `|`) + `)`
}

// eventID matches the id of a server-sent event.
var eventID = regexp.MustCompile(`[0-9a-f]{16}-\d+`)

func shapeOfToken(found string) string {
	switch {
	case found == "…":
		return `[\s\S]*?`
	case strings.TrimSpace(found) == "":
		return `\s*`
	case exactToken.MatchString(found):
		return strings.Join(strings.Fields(regexp.QuoteMeta(found)), `\s+`)
	case signerList.MatchString(found):
		return `signed by [a-z]+` + strings.Repeat(`, [a-z]+`, strings.Count(found, ","))
	case fullHash.MatchString(found):
		return `(0x[0-9a-f]{64})`
	case strings.HasPrefix(found, "0x"):
		return `0x[0-9a-fA-F]+`
	case strings.HasPrefix(found, "accepted "): // a block may have arrived meanwhile
		return `(?:accepted\s+(?:CERTIFIED|QUEUED_ONCHAIN|INCLUDED)|final\s+FINALIZED)`
	case found == "INCLUDED" || found == "FINALIZED": // likewise
		return `(?:INCLUDED|FINALIZED)`
	case found[0] >= 'a':
		return `[a-z]+(?:, [a-z]+)*`
	case eventID.MatchString(found):
		return eventID.String()
	case strings.Contains(found, "T"):
		return `[\dTZ:-]+`
	default:
		return `[+-]?\d[\d,.:]*`
	}
}

// A shape accepts other times, heights and hashes. It refuses other words, amounts and vote counts.
func TestShapes(t *testing.T) {
	const shown = "a → b   10.00 pathUSD   0x0b15\n  ACCEPTED    votes from edgar\n  CERTIFIED   signed by dave, edgar   after 9.8 ms at height 0\n"
	for text, fits := range map[string]bool{
		shown: true,
		"a → b 10.00 pathUSD 0xABCDEF\n ACCEPTED votes from dave, edgar\n CERTIFIED signed by dave, edgar after 1,234.5 ms at height 12\n": true,
		"a → b 10.00 pathUSD 0xABCDEF\n CERTIFIED signed by dave, edgar after 1,234.5 ms at height 12\n":                                   true,
		"a → b 9.99 pathUSD 0xABCDEF\n CERTIFIED signed by dave, edgar after 1 ms at height 12\n":                                          false,
		"a → b 110.00 pathUSD 0xABCDEF\n CERTIFIED signed by dave, edgar after 1 ms at height 12\n":                                        false,
		"a → b 10.00 pathUSD 0xABCDEF\n CERTIFIED signed by dave after 1 ms at height 12\n":                                                false,
		"a → b 10.00 pathUSD 0xABCDEF\n QUEUED signed by dave, edgar after 1,234.5 ms at height 12\n":                                      false,
		"a → b 10.00 pathUSD 0xABCDEF\n CERTIFIED signed by dave, edgar after 1,234.5 ms at height 12\nand more":                           false,
		"a → b 10.00 pathUSD 0xABCDEF\n CERTIFIED signed by dave, edgar after x ms at height 12\n":                                         false,
	} {
		require.Equal(t, fits, shapeOf(shown, false).MatchString(text), "%s", text)
	}
	require.Regexp(t, shapeOf("{\"id\":\"0x3ef4…\",…}", false), "{\"id\":\"0xabcdef\",\"more\":{}}\n")
	require.NotRegexp(t, shapeOf("{\"id\":\"0x3ef4…\"}", false), "{\"tx\":\"0xabcdef\"}")
	require.Regexp(t, shapeOf("one\n", true), "one\ntwo\n")
	for shown, printed := range map[string]string{
		"Alice $5.00 · Bob": "Alice $15.00 · Bob", "1 of 2 votes": "2 of 2 votes", "weight 2 of 2": "weight 2 of 20",
		`{"paid":"100"}`: `{"paid":"1000"}`, "dave (1)": "dave (2)",
	} {
		require.Regexp(t, shapeOf(shown, false), shown)
		require.NotRegexp(t, shapeOf(shown, false), printed)
	}
	const order = "accepted  CERTIFIED  alice\n"
	require.Regexp(t, shapeOf(order, false), order)
	require.Regexp(t, shapeOf(order, false), "accepted  INCLUDED  alice\n", "a block has come")
	require.Regexp(t, shapeOf(order, false), "final     FINALIZED  alice\n")
	require.NotRegexp(t, shapeOf(order, false), "waiting   CERTIFIED  alice\n")
	require.NotRegexp(t, shapeOf(order, false), "accepted  ACCEPTED  alice\n")
	const table = "WHO    VOTE\ndave   1  yes\ngrace  1  no\nend\n"
	require.Regexp(t, shapeOf(table, false), "WHO    VOTE\nfrank  1  no\nedgar  1  yes\nend\n", "members have another order")
	require.NotRegexp(t, shapeOf(table, false), "WHO    VOTE\nfrank  1  no\nend\n", "a row is lacking")
	require.NotRegexp(t, shapeOf(table, false), "WHO    VOTE\nfrank  1  no\nedgar  1  no\nend\n")
	require.NotRegexp(t, shapeOf(table, false), "WHO    VOTE\nfrank  1  no\nedgar  1  late\nend\n")
}
