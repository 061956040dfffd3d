package inspect

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
)

// awaitPeer connects to the home's peer, and waits up to timeout for it to start. Unlike a [cli.Session], it never
// starts a temporary peer.
func awaitPeer(ctx context.Context, h *home.Home, timeout time.Duration) (*api.Client, error) {
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client, err := cli.AwaitRunning(waiting, h)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), cli.NotRunningError(h, timeout))
	}
	return client, nil
}

// show returns an action that fetches a route and prints the response, either as JSON or with print.
func show[T any](route string, print func(cmd *cli.Command, doc *T) error) cli.ActionFunc {
	return cli.WithSession(func(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
		doc := new(T)
		if err := s.Get(ctx, route, "", nil, doc); err != nil {
			return err
		}
		if asJSON {
			return cli.WriteJSON(cmd.Root().Writer, doc)
		}
		return print(cmd, doc)
	})
}

// stream prints each line of a streaming route until ctx ends, either unchanged as JSON or with print.
func stream[T any](ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool, route string, query url.Values, print func(cli.Printer, *T)) error {
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	err = s.Lines(ctx, route, query, func(line []byte) error {
		if asJSON {
			_, err := p.Out.Write(append(bytes.TrimSpace(line), '\n'))
			return err
		}
		doc := new(T)
		if err := json.Unmarshal(line, doc); err != nil {
			return fmt.Errorf("reading the peer's response: %w", err)
		}
		print(p, doc)
		return nil
	})
	if ctx.Err() != nil {
		return nil // an interrupt is the normal way to stop
	}
	return err
}

// argQuery returns a query that sets key to the command's optional argument.
func argQuery(cmd *cli.Command, name, key string) (url.Values, error) {
	query := url.Values{}
	arg, err := cli.OptionalArg(cmd, name)
	if cmd.Args().Present() {
		query.Set(key, arg)
	}
	return query, err
}
