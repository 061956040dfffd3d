package cli

import (
	"fmt"
	"net/url"
)

// ListFlags are those of a command that lists, before its home's and its output's. limit is the number of
// lines unless another one is given; 0: the peer knows.
func ListFlags(limit int, filters ...Flag) []Flag {
	return append(append(filters, PeriodFlags()...),
		&IntFlag{Name: "limit", Value: limit, Usage: "list at most `N` entries", HideDefault: limit == 0},
		&StringFlag{Name: "cursor", Usage: "continue an earlier list from its `CURSOR`"},
		HomeFlag(), OutputFlag(),
	)
}

// PeriodFlags select by date.
func PeriodFlags() []Flag {
	return []Flag{
		&StringFlag{Name: "since", Usage: "only entries from `DATE` on, such as 2026-12-24 (UTC) or 2026-12-24T18:30:00+01:00"},
		&StringFlag{Name: "until", Usage: "only entries before `DATE`"},
	}
}

// ListQuery asks for what the flags of a command say: those of every list, and its own filters.
func ListQuery(cmd *Command, filters ...string) (url.Values, error) {
	return FlagValues(cmd, append(filters, "since", "until", "limit", "cursor")...)
}

// FlagValues returns those of some flags that are set, and refuses an empty one.
func FlagValues(cmd *Command, names ...string) (url.Values, error) {
	query := make(url.Values)
	for _, name := range names {
		if !cmd.IsSet(name) {
			continue
		}
		value := fmt.Sprint(cmd.Value(name))
		if value == "" {
			return nil, Usagef("--%s is empty: give it a value, or leave it out", name)
		}
		query.Set(name, value)
	}
	return query, nil
}

// PrintCursor tells people how a list goes on.
func PrintCursor(cmd *Command, next *string) {
	if next != nil {
		fmt.Fprintf(cmd.Root().ErrWriter, "there are more entries: continue with --cursor %s\n", *next)
	}
}
