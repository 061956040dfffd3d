package walletapi

import (
	"crypto/subtle"
	"net/http"
	"strings"

	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// access is the level that a bearer token grants. Each level includes the lower ones.
type access int

const (
	noAccess access = iota
	invoiceAccess
	payAccess
)

var (
	errNoToken = &httpkit.Error{
		Status: http.StatusUnauthorized, Code: "UNAUTHORIZED", Message: "the request has no valid token for this wallet",
		Hint: "send the header Authorization: Bearer TOKEN; allegro client api shows the tokens",
	}
	errInvoicesOnly = &httpkit.Error{
		Status: http.StatusForbidden, Code: "FORBIDDEN", Message: "this token can only create and read invoices", Hint: "use the pay token",
	}
)

func (h *httpAPI) accessOf(r *http.Request) access {
	words := strings.Fields(r.Header.Get("Authorization"))
	switch {
	case len(words) != 2 || !strings.EqualFold(words[0], "Bearer"):
	case subtle.ConstantTimeCompare([]byte(words[1]), []byte(h.tokens.Pay)) == 1:
		return payAccess
	case subtle.ConstantTimeCompare([]byte(words[1]), []byte(h.tokens.Invoice)) == 1:
		return invoiceAccess
	}
	return noAccess
}

// require rejects requests whose token grants less than need.
func (h *httpAPI) require(need access, next http.Handler) http.Handler {
	return h.kit.Bounded(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch granted := h.accessOf(r); {
		case granted == noAccess:
			h.kit.WriteError(w, errNoToken)
		case granted < need:
			h.kit.WriteError(w, errInvoicesOnly)
		default:
			next.ServeHTTP(w, r)
		}
	}))
}
