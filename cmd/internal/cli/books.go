package cli

import (
	"context"
	"errors"
	"net/url"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
)

const (
	// catchUpTimeout is the default wait for the books. It covers the 30 s for which a payment in a block waits for its
	// details.
	catchUpTimeout = time.Minute
	// briefCatchUp is the wait for the books of a running peer, which has had time to catch up.
	briefCatchUp = 2 * time.Second
)

// BooksFlags adds the flags that [Session.CatchUp] reads.
func BooksFlags(flags []Flag) []Flag {
	return append(flags,
		&DurationFlag{Name: "catch-up", Value: catchUpTimeout, Usage: "wait at most `DURATION` for the books to catch up with the chain"},
		&BoolFlag{Name: "stale", Usage: "continue with a warning if the books have not caught up"},
	)
}

// WithBooks is [WithSession] for an action that reads a wallet's books. The command must have the [BooksFlags].
func WithBooks(run func(ctx context.Context, cmd *Command, s *Session, asJSON bool) error) ActionFunc {
	return WithSession(func(ctx context.Context, cmd *Command, s *Session, asJSON bool) error {
		if err := s.CatchUp(ctx, false); err != nil {
			return err
		}
		return run(ctx, cmd, s, asJSON)
	})
}

// CatchUp waits until the wallet's books agree with the chain, and fails if they do not. It only warns with --stale, and
// for a running peer unless strict is set, because an operator needs that peer's lists during an outage.
func (s *Session) CatchUp(ctx context.Context, strict bool) error {
	wait, warn := s.cmd.Duration("catch-up"), s.cmd.Bool("stale") || !strict && !s.Temporary() && !s.borrowed
	if wait <= 0 {
		return Usagef("--catch-up %s: must be positive", wait)
	}
	if warn && !s.cmd.IsSet("catch-up") {
		wait = briefCatchUp
	}
	err := s.Get(ctx, api.RouteCatchUp, "", url.Values{"timeout": {wait.String()}}, new(struct{}))
	reply, replied := errors.AsType[*api.Error](err)
	switch {
	case !replied:
		return err
	case reply.Code == api.CodeWrongRole:
		return nil // only a wallet has books
	case reply.Code == api.CodeNotFound:
		Note(s.cmd, "the peer runs an older version, which does not check that its books are up to date")
	case reply.Code != api.CodeBehind:
		return err
	case warn:
		Note(s.cmd, "%s", reply.Message)
	default:
		return WithHint(WithCode(ExitDeadline, err), reply.Hint+"; --catch-up waits longer, and --stale continues anyway")
	}
	return nil
}
