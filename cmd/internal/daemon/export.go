package daemon

import (
	"net/http"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/internal/api"
)

// serveExport streams a client's orders and refunds as CSV.
func (d *Daemon) serveExport(w http.ResponseWriter, r *http.Request) {
	e, err := d.exportOf(r)
	if err != nil {
		told := api.ErrorOf(err)
		write(w, told.Status, map[string]*api.Error{"error": told})
		return
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	if err := d.client.Export(w, e); err != nil {
		logger.Infow("an export of orders was cut short", "error", err)
		panic(http.ErrAbortHandler) // the connection breaks, so that nobody takes a part for the whole
	}
}

func (d *Daemon) exportOf(r *http.Request) (e client.Export, err error) {
	if d.client == nil {
		return e, d.wrongRole("being paid is")
	}
	q := r.URL.Query()
	e = client.Export{Assets: d.File.Assets, DecimalComma: q.Get("decimal_comma") == "true"}
	if e.Since, e.Until, err = periodOf(q.Get("since"), q.Get("until")); err != nil {
		return e, err
	}
	e.Account, err = optionalAddress("payee", q.Get("payee"))
	return e, err
}
