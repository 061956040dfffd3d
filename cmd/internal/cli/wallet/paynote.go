package wallet

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"github.com/allegro-p2p/allegro/client/notes"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// noteTimeout limits the wait for a note to be sent. It is short because the payment has already succeeded.
const noteTimeout = 10 * time.Second

var noteDeliveries = map[notes.Delivery]string{
	notes.Sent:    "sent, encrypted for the payee",
	notes.Pending: "not sent yet: this home's peer retries while it is running",
	notes.NoKey:   "only its hash was sent: the payee's note key is unknown",
	notes.Unfit:   fmt.Sprintf("only its hash was sent: the text is longer than %d bytes or is not UTF-8", p2p.MaxNoteText),
	notes.Failed:  "only its hash was sent: no validator accepted the text",
}

// awaitNote waits until the payment's note has been sent, because a temporary peer stops with this command, and prints
// the outcome. It returns no error, so that a script never pays again because of a note.
func (p *paymentFlow) awaitNote(ctx context.Context, doc *document.Payment, deadline time.Time) (reply api.NoteDelivery) {
	if doc.Note == nil {
		return reply
	}
	wait := time.Millisecond
	if cli.StageOf(doc).Rank() >= p.target.Rank() {
		wait = max(wait, min(time.Until(deadline), noteTimeout))
	}
	if err := p.session.Get(ctx, api.RouteNote, doc.TxID, url.Values{"timeout": {wait.String()}}, &reply); err != nil {
		cli.Note(p.cmd, "could not check whether the note was sent: %s", format.Printable(err.Error()))
	}
	if reply.Delivery != "" && !p.asJSON {
		fmt.Fprintf(p.printer.Out, "  %-10s  %s\n", "note", noteDeliveries[reply.Delivery])
	}
	return reply
}
