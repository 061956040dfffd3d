package control

import (
	"errors"
	"net/http"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p"
)

// serveTail streams incoming gossip, one line of JSON per message. ?topic= selects a topic by its full name or its kind.
func (s *Server) serveTail(w http.ResponseWriter, r *http.Request) error {
	topic := r.URL.Query().Get("topic")
	if joined := s.Describer.Topics(); topic != "" {
		if _, err := joined.Named(topic); err != nil {
			return httpkit.BadRequestf("%v", err)
		}
	}
	tail, err := s.node.Tail()
	if errors.Is(err, p2p.ErrTooManyTails) {
		return &api.Error{Status: http.StatusTooManyRequests, Code: api.CodeBusy, Message: err.Error()}
	}
	if err != nil {
		return err
	}
	defer tail.Close()
	encoder, flush := lineEncoder(w)
	if flush() != nil { // once the reader has the headers, it misses no message
		return nil
	}
	messages := s.Describer.Messages(r.URL.Query().Get("decode") != "")
	var dropped uint64
	for {
		m, err := tail.Next(r.Context())
		if err != nil {
			return nil // the reader has disconnected, or the peer is stopping
		}
		dropped += m.Dropped
		if topic != "" && m.Topic != topic && m.Kind != topic {
			continue
		}
		m.Dropped, dropped = dropped, 0
		if encoder.Encode(messages.Of(&m)) != nil || flush() != nil {
			return nil
		}
	}
}
