package main

import (
	"fmt"
	"net/url"

	"github.com/urfave/cli/v3"
)

// listFlags are those of a command that lists, before its home's and its output's. limit is the number of
// lines unless another one is given; 0: the peer knows.
func listFlags(limit int, filters ...cli.Flag) []cli.Flag {
	return append(append(filters, periodFlags()...),
		&cli.IntFlag{Name: "limit", Value: limit, Usage: "at most `N`", HideDefault: limit == 0},
		&cli.StringFlag{Name: "cursor", Usage: "go on behind a list that ended with this `CURSOR`"},
		homeFlag(), outputFlag(),
	)
}

// periodFlags select by date.
func periodFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "since", Usage: "only those from `DATE` on, such as 2026-12-24, which is UTC, or 2026-12-24T18:30:00+01:00"},
		&cli.StringFlag{Name: "until", Usage: "only those before `DATE`"},
	}
}

// listQuery asks for what the flags of a command say: those of every list, and its own filters.
func listQuery(cmd *cli.Command, filters ...string) (url.Values, error) {
	return flagValues(cmd, append(filters, "since", "until", "limit", "cursor")...)
}

// flagValues returns those of some flags that are set, and refuses an empty one.
func flagValues(cmd *cli.Command, names ...string) (url.Values, error) {
	query := make(url.Values)
	for _, name := range names {
		if !cmd.IsSet(name) {
			continue
		}
		value := fmt.Sprint(cmd.Value(name))
		if value == "" {
			return nil, usagef("--%s is empty: give it a value, or leave it out", name)
		}
		query.Set(name, value)
	}
	return query, nil
}

// sayMore tells people how a list goes on.
func sayMore(cmd *cli.Command, next *string) {
	if next != nil {
		fmt.Fprintf(cmd.Root().ErrWriter, "there are more: --cursor %s goes on\n", *next)
	}
}
