package control

import (
	"context"
	"net/http"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func (s *Server) serveSnapshot(ctx context.Context, r *http.Request) (any, error) {
	if err := s.measureIfAsked(ctx, r); err != nil {
		return nil, err
	}
	doc := api.Snapshot{
		Schema: api.SnapshotSchema, Micros: document.Micros(s.Peer.Now()), Self: s.Self(), BlockTimeSeconds: s.File.Chain.BlockTimeSeconds,
		Peers: s.Describer.Peers().Peers, Topics: s.Describer.Topics().Topics, Payments: []document.Payment{},
	}
	var newest []fastpay.ID
	s.replica.Read(func(b *fastpay.Board) { newest = b.Newest(api.SnapshotPayments) })
	for _, id := range newest {
		if payment, ok, err := s.Payment(id); err != nil {
			return nil, err
		} else if ok {
			doc.Payments = append(doc.Payments, payment)
		}
	}
	return &doc, doc.ReadCounters(s.Registry)
}
