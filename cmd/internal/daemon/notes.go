package daemon

import (
	"context"
	"net/http"

	"github.com/allegro-p2p/allegro/internal/api"
)

func (d *Daemon) serveNote(ctx context.Context, r *http.Request) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("sending notes is")
	}
	id, err := parseID(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	ctx, cancel, err := within(ctx, r)
	if err != nil {
		return nil, err
	}
	defer cancel()
	delivery, err := d.client.NoteDelivery(ctx, id)
	return api.NoteDelivery{Delivery: delivery}, err
}
