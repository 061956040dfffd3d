package httpkit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
)

// Handler answers a request with a document or an error.
type Handler func(ctx context.Context, r *http.Request) (any, error)

// Taking is a handler that refuses what it does not know in a query, as [Read] does in a body: a
// filter that is misspelt would be answered with everybody's payments.
func Taking(parameters []string, h Handler) Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		if err := CheckQuery(r, parameters); err != nil {
			return nil, err
		}
		return h(ctx, r)
	}
}

// Answer makes an HTTP handler of a handler.
func (k *Kit) Answer(h Handler) http.Handler { return k.AnswerWithin(k.cfg.Limits.Request, h) }

// AnswerWithin is Answer with another limit of time.
func (k *Kit) AnswerWithin(limit time.Duration, h Handler) http.Handler {
	return k.compressed(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !setDeadlines(w, limit+k.cfg.Limits.Slow) {
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), limit)
		defer cancel()
		doc, err := h(ctx, r)
		if err != nil {
			k.Tell(w, err)
			return
		}
		switch doc := doc.(type) {
		case Octets:
			w.Header().Set("Content-Type", "application/octet-stream")
			w.Header().Set("Content-Length", strconv.Itoa(len(doc)))
			_, _ = w.Write(doc) // a client that has gone needs no answer
		case Status:
			WriteJSON(w, doc.Code, doc.Doc)
		default:
			WriteJSON(w, http.StatusOK, doc)
		}
	}))
}

// Bounded limits the time of a handler that is none of the API's.
func (k *Kit) Bounded(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if setDeadlines(w, k.cfg.Limits.Request+k.cfg.Limits.Slow) {
			h.ServeHTTP(w, r)
		}
	})
}

// setDeadlines gives a request a time to be read and answered in, so that who stalls
// holds a connection no longer. It reports false if the connection has gone.
func setDeadlines(w http.ResponseWriter, d time.Duration) bool {
	control := http.NewResponseController(w)
	at := time.Now().Add(d) // connections know no other clock
	if err := errors.Join(control.SetReadDeadline(at), control.SetWriteDeadline(at)); err != nil {
		logger.Debugw("setting a connection's deadline failed", "error", err)
		return false
	}
	return true
}

// Octets are an answer of bytes.
type Octets []byte

// Status is a document with another status than 200.
type Status struct {
	Code int
	Doc  any
}

// WriteJSON responds with a status code and a JSON body.
func WriteJSON(w http.ResponseWriter, code int, doc any) {
	var body bytes.Buffer
	encoder := json.NewEncoder(&body)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(doc); err != nil {
		logger.Errorw("encoding a response failed", "error", err)
		http.Error(w, `{"error":"the response could not be encoded","code":"INTERNAL"}`, http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(code)
	_, _ = body.WriteTo(w) // a client that has gone needs no answer
}

// Read decodes the JSON body of a request. A member that is not known is an error: it may
// be one that was misspelt.
func Read(r *http.Request, into any) error {
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		return &Error{
			Status: http.StatusUnsupportedMediaType, Code: WrongMediaType, Message: fmt.Sprintf("content type is %q", r.Header.Get("Content-Type")),
			Hint: "send JSON as application/json",
		}
	}
	body, err := io.ReadAll(r.Body) // which is bounded
	if errors.As(err, new(*http.MaxBytesError)) {
		return err
	}
	if err != nil {
		return BadRequestf("reading the body: %v", err)
	}
	if body, err = strict.Text(body); err != nil {
		return BadRequestf("the body %v", err)
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	err = d.Decode(into)
	if err == nil {
		if _, more := d.Token(); !errors.Is(more, io.EOF) {
			err = errors.New("more than one JSON document")
		}
	}
	if err != nil {
		return BadRequestf("reading the body: %v", err)
	}
	return nil
}

// Unknown answers what the API does not have: a route of another method says so.
func Unknown(mux *http.ServeMux) Handler {
	return func(_ context.Context, r *http.Request) (any, error) {
		if allowed := MethodsOf(mux, r); len(allowed) > 0 {
			return nil, &Error{
				Status: http.StatusMethodNotAllowed, Code: MethodNotAllowed, allow: strings.Join(allowed, ", "),
				Message: fmt.Sprintf("%s does not allow %s: use %s", r.URL.Path, r.Method, strings.Join(allowed, ", ")),
			}
		}
		return nil, &Error{
			Status: http.StatusNotFound, Code: NotFound, Message: fmt.Sprintf("the API has no route %s", r.URL.Path),
			Hint: "/openapi.yaml lists the routes",
		}
	}
}

// MethodsOf are the methods that a path is served for.
func MethodsOf(mux *http.ServeMux, r *http.Request) []string {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		other := r.Clone(r.Context())
		other.Method = method
		if _, pattern := mux.Handler(other); strings.HasPrefix(pattern, method+" ") {
			allowed = append(allowed, method)
		}
	}
	return allowed
}

// OpenAPIAt serves a description in a folder of this server. It says where the routes are as
// seen from there, for a proxy may serve all of them below a path of its own.
func OpenAPIAt(folder string, description []byte) http.Handler {
	root := "." + strings.Repeat("/..", strings.Count(folder, "/"))
	document := bytes.Replace(description, []byte("\n  - url: /\n"), []byte("\n  - url: "+root+"\n"), 1)
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/yaml")
		w.Header().Set("Cache-Control", "no-store")
		_, _ = w.Write(document) // a client that has gone needs no answer
	})
}
