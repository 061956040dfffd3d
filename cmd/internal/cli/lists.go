package cli

import (
	"context"
	"fmt"
	"net/url"

	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// ListFlags returns the flags of a list command: the given filters, the period, paging, --home and --output. limit is
// the default page size; 0 leaves it to the peer.
func ListFlags(limit int, filters ...Flag) []Flag {
	return append(append(filters, PeriodFlags()...),
		&IntFlag{Name: "limit", Value: limit, Usage: "list at most `N` entries", HideDefault: limit == 0},
		&StringFlag{Name: "cursor", Usage: "continue an earlier list from its `CURSOR`"},
		HomeFlag(), OutputFlag(),
	)
}

// PeriodFlags returns the flags --since and --until.
func PeriodFlags() []Flag {
	return []Flag{
		&StringFlag{Name: "since", Usage: "only entries from `DATE` on, such as 2026-12-24 (UTC) or 2026-12-24T18:30:00+01:00"},
		&StringFlag{Name: "until", Usage: "only entries before `DATE`; the same day as --since selects that day", Action: noteEmptyPeriod},
	}
}

// noteEmptyPeriod explains a period that cannot contain any entry. The peer reports malformed dates.
func noteEmptyPeriod(_ context.Context, cmd *Command, to string) error {
	if since, until, err := httpkit.ParsePeriod(cmd.String("since"), to); err == nil && to != "" && !since.Before(until) {
		Note(cmd, "the period is empty: --until is exclusive and must be after --since")
	}
	return nil
}

// ListQuery returns the query for the paging and period flags of [ListFlags] and for the named filters.
func ListQuery(cmd *Command, filters ...string) (url.Values, error) {
	return FlagValues(cmd, append(filters, "since", "until", "limit", "cursor")...)
}

// FlagValues returns the values of the named flags that are set. It refuses an empty value.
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

// PrintCursor prints the flag that fetches the next page of a list, if there is one.
func PrintCursor(cmd *Command, next *string) {
	if next != nil {
		fmt.Fprintf(cmd.Root().ErrWriter, "there are more entries: continue with --cursor %s\n", *next)
	}
}
