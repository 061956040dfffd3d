package httpkit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
)

// Handler returns the JSON response to a request, or an error.
type Handler func(ctx context.Context, r *http.Request) (any, error)

// WithQuery wraps a handler so that it rejects query parameters other than the given ones, as [Read] rejects unknown
// fields. A misspelled filter would otherwise return all payments.
func WithQuery(parameters []string, h Handler) Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		if err := CheckQuery(r, parameters); err != nil {
			return nil, err
		}
		return h(ctx, r)
	}
}

// Handle converts a Handler to an HTTP handler with the default time limit.
func (k *Kit) Handle(h Handler) http.Handler { return k.HandleWithin(k.cfg.Limits.Request, h) }

// HandleWithin is Handle with another time limit.
func (k *Kit) HandleWithin(limit time.Duration, h Handler) http.Handler {
	return k.compressed(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !setDeadlines(w, limit+k.cfg.Limits.Slow) {
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), limit)
		defer cancel()
		doc, err := h(ctx, r)
		if err != nil {
			k.WriteError(w, err)
			return
		}
		switch doc := doc.(type) {
		case Octets:
			w.Header().Set("Content-Type", "application/octet-stream")
			w.Header().Set("Content-Length", strconv.Itoa(len(doc)))
			_, _ = w.Write(doc) // fails only if the caller has disconnected
		case Status:
			WriteJSON(w, doc.Code, doc.Doc)
		default:
			WriteJSON(w, http.StatusOK, doc)
		}
	}))
}

// Bounded applies the default time limit to a plain HTTP handler.
func (k *Kit) Bounded(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if setDeadlines(w, k.cfg.Limits.Request+k.cfg.Limits.Slow) {
			h.ServeHTTP(w, r)
		}
	})
}

// setDeadlines limits the time for reading a request and writing its response, so that a stalled caller cannot hold the
// connection. It reports false if the connection is closed.
func setDeadlines(w http.ResponseWriter, d time.Duration) bool {
	control := http.NewResponseController(w)
	at := time.Now().Add(d) // connection deadlines always use the system clock
	if err := errors.Join(control.SetReadDeadline(at), control.SetWriteDeadline(at)); err != nil {
		logger.Debugw("setting a connection's deadline failed", "error", err)
		return false
	}
	return true
}

// Octets is a binary response.
type Octets []byte

// Status is a JSON response with a status other than 200.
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
	_, _ = body.WriteTo(w) // fails only if the caller has disconnected
}

// Read decodes the JSON body of a request. An unknown field is an error, because it may be misspelled.
func Read(r *http.Request, into any) error {
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		return &Error{
			Status: http.StatusUnsupportedMediaType, Code: WrongMediaType, Message: fmt.Sprintf("content type is %q", r.Header.Get("Content-Type")),
			Hint: "send JSON as application/json",
		}
	}
	body, err := io.ReadAll(r.Body) // the server limits its size
	if errors.As(err, new(*http.MaxBytesError)) {
		return err
	}
	if err != nil {
		return BadRequestf("reading the body: %v", err)
	}
	if body, err = strict.Text(body); err != nil {
		return BadRequestf("the body %v", err)
	}
	return decode(body, into)
}

// ReadWithoutNulls is like [Read], but rejects null as the body or as the value of a field. Many languages encode an
// unset variable or NaN as null, which the decoder would treat as an omitted field and thus as its default.
func ReadWithoutNulls(r *http.Request, into any) error {
	var body json.RawMessage
	if err := Read(r, &body); err != nil {
		return err
	}
	if err := decode(body, into); err != nil {
		return err
	}
	var fields map[string]any
	if json.Unmarshal(body, &fields) != nil || fields == nil {
		return BadRequestf("the body must be a JSON object")
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if fields[name] == nil {
			return BadRequestf("%s is null: give it a value, or leave it out", name)
		}
	}
	return nil
}

// decode decodes a single JSON document without unknown fields.
func decode(body []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	err := d.Decode(into)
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

// Unknown handles requests that match no route. It returns 405 if the path exists for another method, and otherwise
// 404.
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

// MethodsOf returns the methods that mux serves for the request's path.
func MethodsOf(mux *http.ServeMux, r *http.Request) []string {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodDelete} {
		other := r.Clone(r.Context())
		other.Method = method
		if _, pattern := mux.Handler(other); strings.HasPrefix(pattern, method+" ") {
			allowed = append(allowed, method)
		}
	}
	return allowed
}

// OpenAPIAt serves an OpenAPI file under the path prefix folder. It makes the server URL relative to that prefix,
// because a proxy may serve the whole API under a prefix of its own.
func OpenAPIAt(folder string, description []byte) http.Handler {
	root := "." + strings.Repeat("/..", strings.Count(folder, "/"))
	document := bytes.Replace(description, []byte("\n  - url: /\n"), []byte("\n  - url: "+root+"\n"), 1)
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/yaml")
		w.Header().Set("Cache-Control", "no-store")
		_, _ = w.Write(document) // fails only if the caller has disconnected
	})
}
