package control

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

// serveWatch streams one line of JSON whenever a payment changes, for all payments or for the one in ?id=.
func (s *Server) serveWatch(w http.ResponseWriter, r *http.Request) error {
	next := s.watchAll()
	if text := r.URL.Query().Get("id"); text != "" {
		id, err := ParseID(text)
		if err != nil {
			return err
		}
		s.fetch(r.Context(), id)
		if _, known, err := s.role.History.Record(id); !known {
			return cmp.Or(err, UnknownPayment(id))
		}
		next = s.watchOne(id)
	}
	encoder, flush := lineEncoder(w)
	for {
		historyChanged, boardChanged := s.role.History.Changed(), s.replica.Changed()
		docs, err := next()
		if err != nil {
			logger.Warnw("watching payments failed", "error", err)
			return nil
		}
		if slices.ContainsFunc(docs, func(doc document.Payment) bool { return encoder.Encode(doc) != nil }) || flush() != nil {
			return nil // the reader has disconnected
		}
		select {
		case <-historyChanged:
		case <-boardChanged:
		case <-r.Context().Done():
			return nil
		}
	}
}

// watchAll returns a function that describes the payments that have changed since its last call.
func (s *Server) watchAll() func() ([]document.Payment, error) {
	version := s.role.History.Version()
	return func() (docs []document.Payment, err error) {
		for {
			var records []replica.Record
			if records, version, err = s.role.History.Since(version, maxPage); err != nil {
				return nil, err
			}
			if docs = append(docs, s.describeAll(records)...); len(records) < maxPage {
				return docs, nil
			}
		}
	}
}

// watchOne returns a function that describes a payment if its description has changed since the last call. The
// description of an unfinished payment includes the validators' heights, so it also changes with each block.
func (s *Server) watchOne(id fastpay.ID) func() ([]document.Payment, error) {
	var last []byte
	return func() ([]document.Payment, error) {
		doc, ok, err := s.Payment(id)
		if !ok {
			return nil, err
		}
		line, err := json.Marshal(doc)
		if err != nil || bytes.Equal(line, last) {
			return nil, err
		}
		last = line
		return []document.Payment{doc}, nil
	}
}
