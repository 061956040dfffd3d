package walletapi

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// The event types. Event n of the order book has two positions in a stream: 2n-1 for the first type and 2n for the
// second.
const (
	eventOrder   = "order"   // the message, as a webhook receives it
	eventInvoice = "invoice" // the current state of the order's invoice, if it has one
)

// eventBatch is the number of the order book's events that are written at once.
const eventBatch = 64

// streamStart is the position before all events.
var streamStart = httpkit.EventID{Mark: "0"}

// fingerprint distinguishes an event from one with the same number in another home, or in this home before a backup was
// restored.
func fingerprint(e *orders.Event) string {
	sum := sha256.Sum256(e.Message.Body)
	return hex.EncodeToString(sum[:8])
}

// feed is one reader's position in the order book's events.
type feed struct {
	wallet Wallet
	types  []string
	at     httpkit.EventID
}

// openFeed finds the position at which a reader resumes. If that is unknown, the reader starts after the newest event.
func (h *httpAPI) openFeed(r *http.Request) (_ httpkit.Feed, known bool, err error) {
	if err := httpkit.CheckQuery(r, []string{"types", "since"}); err != nil {
		return nil, false, err
	}
	f := &feed{wallet: h.wallet}
	if f.types, err = parseTypes(r.URL.Query().Get("types"), h.accessOf(r)); err != nil {
		return nil, false, err
	}
	last, given, err := httpkit.LastEventID(r)
	if err != nil {
		return nil, false, err
	}
	if given {
		if err := f.seek(last.Place); err != nil || f.at == last {
			return f, true, err
		}
	}
	newest, _ := h.wallet.Orders().LastEvent()
	return f, !given, f.seek(2 * newest)
}

// parseTypes parses ?types=. The default is all types that the token may read.
func parseTypes(text string, granted access) ([]string, error) {
	allowed := []string{eventInvoice}
	if granted == payAccess {
		allowed = append(allowed, eventOrder)
	}
	if text == "" {
		return allowed, nil
	}
	types := strings.Split(text, ",")
	for _, word := range types {
		switch {
		case slices.Contains(allowed, word):
		case word == eventOrder:
			return nil, errInvoicesOnly
		default:
			return nil, httpkit.BadRequestf("types: %q is not an event type: expected order or invoice", word)
		}
	}
	return types, nil
}

// seek moves to a position, or to the start if that position does not exist.
func (f *feed) seek(position uint64) error {
	f.at = streamStart
	if position == 0 {
		return nil
	}
	events, err := f.wallet.Orders().Events((position-1)/2, 1)
	if len(events) > 0 {
		f.at = httpkit.EventID{Mark: fingerprint(&events[0]), Place: position}
	}
	return err
}

// At implements [httpkit.Feed].
func (f *feed) At() httpkit.EventID { return f.at }

// Next implements [httpkit.Feed].
func (f *feed) Next(out *httpkit.Stream) (<-chan struct{}, error) {
	book := f.wallet.Orders()
	_, more := book.LastEvent()
	events, err := book.Events(f.at.Place/2, eventBatch)
	for i := 0; i < len(events) && err == nil; i++ {
		err = f.write(out, &events[i])
	}
	if err != nil {
		logger.Errorw("streaming events failed", "error", err)
	}
	if len(events) == eventBatch {
		more = nil
	}
	return more, err
}

// write sends the parts of an event that the reader has selected and not yet received.
func (f *feed) write(out *httpkit.Stream, e *orders.Event) error {
	first := httpkit.EventID{Mark: fingerprint(e), Place: 2*e.Number - 1}
	if f.at.Place < first.Place && slices.Contains(f.types, eventOrder) {
		out.Event(first.String(), eventOrder, e.Message.Body)
	}
	f.at = httpkit.EventID{Mark: first.Mark, Place: 2 * e.Number}
	if e.Order.Match == nil || !slices.Contains(f.types, eventInvoice) {
		return nil
	}
	inv, err := f.wallet.FindInvoiceOf(&e.Order)
	if errors.Is(err, ErrNoInvoice) {
		return nil // an earlier version has pruned the invoice
	}
	if err != nil {
		return err
	}
	data, err := json.Marshal(inv)
	if err == nil {
		out.Event(f.at.String(), eventInvoice, data)
	}
	return err
}
