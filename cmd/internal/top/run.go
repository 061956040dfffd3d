package top

import (
	"context"
	"errors"
	"io"
	"net/url"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/allegro-p2p/allegro/internal/api"
)

// measureEvery is how often the peer is asked to measure round-trip times. Without that it has none for inbound
// connections.
const measureEvery = 10 * time.Second

// Poller fetches snapshots from a running peer.
type Poller struct {
	Client   *api.Client
	Interval time.Duration
	Timeout  time.Duration // for each request
}

// Each calls handle with every snapshot or request error, until ctx ends or handle returns an error.
func (r *Poller) Each(ctx context.Context, handle func(*api.Snapshot, error) error) error {
	ticks := time.NewTicker(r.Interval)
	defer ticks.Stop()
	var measured time.Time
	for {
		query := url.Values{}
		if time.Since(measured) >= measureEvery {
			measured = time.Now()
			query.Set("measure", "true")
		}
		s, err := r.fetch(ctx, query)
		if ctx.Err() != nil {
			return nil // an interrupt is the normal way to stop
		}
		if err := handle(s, err); err != nil {
			return err
		}
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func (r *Poller) fetch(ctx context.Context, query url.Values) (*api.Snapshot, error) {
	limited, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	s := new(api.Snapshot)
	if err := r.Client.Get(limited, api.RouteSnapshot, "", query, s); err != nil {
		return nil, err
	}
	return s, nil
}

// Run shows the model on a terminal, and updates it from the poller until the user quits or ctx ends.
func Run(ctx context.Context, r *Poller, m Model, in io.Reader, out io.Writer) error {
	reading, stop := context.WithCancel(ctx)
	p := tea.NewProgram(m, tea.WithContext(ctx), tea.WithInput(in), tea.WithOutput(out), tea.WithoutSignalHandler())
	read := make(chan error, 1)
	go func() {
		read <- r.Each(reading, func(s *api.Snapshot, err error) error {
			if err != nil {
				p.Send(Failed{Err: err})
			} else {
				p.Send(Snapshot{Snapshot: s})
			}
			return nil
		})
	}()
	_, err := p.Run()
	stop()
	err = errors.Join(err, <-read)
	if ctx.Err() != nil {
		return nil // an interrupt is the normal way to stop
	}
	return err
}
