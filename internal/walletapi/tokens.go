package walletapi

import (
	"crypto/subtle"
	"net/http"
	"strings"

	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// role is what a token may do. Each includes those before it.
type role int

const (
	stranger role = iota
	invoicer
	payer
)

var (
	errNoToken = &httpkit.Error{
		Status: http.StatusUnauthorized, Code: codeUnauthorized, Message: "the request has no token of this wallet",
		Hint: "send the header Authorization: Bearer TOKEN; allegro client api shows the tokens",
	}
	errInvoicesOnly = &httpkit.Error{
		Status: http.StatusForbidden, Code: codeForbidden, Message: "this token only makes and reads invoices", Hint: "use the pay token",
	}
)

func (s *Server) roleOf(r *http.Request) role {
	words := strings.Fields(r.Header.Get("Authorization"))
	switch {
	case len(words) != 2 || !strings.EqualFold(words[0], "Bearer"):
	case subtle.ConstantTimeCompare([]byte(words[1]), []byte(s.cfg.Tokens.Pay)) == 1:
		return payer
	case subtle.ConstantTimeCompare([]byte(words[1]), []byte(s.cfg.Tokens.Invoice)) == 1:
		return invoicer
	}
	return stranger
}

// only lets those through who have a role.
func (s *Server) only(need role, h http.Handler) http.Handler {
	return s.kit.Bounded(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch has := s.roleOf(r); {
		case has == stranger:
			s.kit.Tell(w, errNoToken)
		case has < need:
			s.kit.Tell(w, errInvoicesOnly)
		default:
			h.ServeHTTP(w, r)
		}
	}))
}
