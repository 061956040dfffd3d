package httpkit

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/fair"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"
)

// maxRateLimiters limits the addresses whose request rate is tracked, at about 200 bytes each. An evicted address
// starts with a full burst again.
const maxRateLimiters = 8_192

// guard rejects requests before routing: those with an unknown Host header (DNS rebinding), writes from an unlisted
// origin, and those above the rate limit of their address.
type guard struct {
	hosts       []string // lower case
	origins     []string // as browsers send them
	originCheck *http.CrossOriginProtection
	reads       *lru.Cache[fair.Source, *rate.Limiter]
	writes      *lru.Cache[fair.Source, *rate.Limiter]
	proxies     proxies
	limits      *Limits
	hints       *Hints
	now         func() time.Time
}

func newGuard(cfg *Config) (*guard, error) {
	g := &guard{
		hosts: []string{"localhost"}, originCheck: http.NewCrossOriginProtection(),
		proxies: cfg.Proxies, limits: &cfg.Limits, hints: &cfg.Hints, now: cfg.Now,
	}
	for _, h := range cfg.Hosts {
		if err := netfile.CheckHost(h); err != nil {
			return nil, err
		}
		g.hosts = append(g.hosts, strings.ToLower(h))
	}
	for _, o := range cfg.Origins {
		origin := browserOrigin(o)
		if err := g.originCheck.AddTrustedOrigin(origin); err != nil {
			return nil, fmt.Errorf("origin %q must be a scheme and a host, such as https://example.org: %w", o, err)
		}
		g.origins = append(g.origins, origin)
	}
	var err error
	if g.reads, err = lru.New[fair.Source, *rate.Limiter](maxRateLimiters); err != nil {
		return nil, err
	}
	g.writes, err = lru.New[fair.Source, *rate.Limiter](maxRateLimiters)
	return g, err
}

// check returns the error for a rejected request, or nil.
func (g *guard) check(r *http.Request) *Error {
	if !g.allowsHost(r.Host) {
		return &Error{
			Status: http.StatusMisdirectedRequest, Code: WrongHost, Message: fmt.Sprintf("this server does not serve the host %q", r.Host),
			Hint: g.hints.WrongHost,
		}
	}
	if err := g.originCheck.Check(r); err != nil {
		refusal := &Error{
			Status: http.StatusForbidden, Code: WrongOrigin, Message: fmt.Sprintf("pages of origin %q may not write here", r.Header.Get("Origin")),
			Hint: g.hints.WrongOrigin,
		}
		if origin := r.Header.Get("Origin"); origin == "" || origin == "null" {
			refusal.Hint = "a page that was opened as a file has no origin to allow: serve it from a web server"
		}
		return refusal
	}
	if !g.limiter(r).AllowN(g.now(), 1) {
		return &Error{Status: http.StatusTooManyRequests, Code: RateLimited, Message: "too many requests from this address", Hint: "wait a second"}
	}
	return nil
}

// allowsHost reports whether a Host header names this server. A foreign site can point its own name at this address,
// but it cannot send an IP address or localhost as the host. A browser also cannot omit the header, as load balancers
// do when they request /healthz over HTTP/1.0.
func (g *guard) allowsHost(host string) bool {
	if host == "" {
		return true
	}
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	}
	if _, err := netip.ParseAddr(name); err == nil {
		return true
	}
	return slices.Contains(g.hosts, strings.ToLower(name))
}

// limiter returns the rate limiter for a request's network address and kind, read or write.
func (g *guard) limiter(r *http.Request) *rate.Limiter {
	limiters, every, burst := g.reads, g.limits.Requests, g.limits.Burst
	if !IsRead(r.Method) {
		limiters, every, burst = g.writes, g.limits.Writes, g.limits.WriteBurst
	}
	from := g.proxies.sourceOf(r)
	if l, known := limiters.Get(from); known {
		return l
	}
	fresh := rate.NewLimiter(rate.Limit(every), burst)
	if l, known, _ := limiters.PeekOrAdd(from, fresh); known {
		return l // a concurrent request has added one
	}
	return fresh
}

// IsRead reports whether an HTTP method only reads.
func IsRead(method string) bool {
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}

// browserOrigin normalizes an origin as browsers do: lower case, and without the scheme's default port. It returns an
// invalid origin unchanged.
func browserOrigin(origin string) string {
	u, err := url.Parse(strings.ToLower(origin))
	if err != nil {
		return origin
	}
	if port := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]; port != "" {
		u.Host = strings.TrimSuffix(u.Host, port)
	}
	return u.String()
}

// handleCORS sets the CORS headers for a listed origin. It responds to a preflight request, and then reports true.
func (g *guard) handleCORS(w http.ResponseWriter, r *http.Request) bool {
	w.Header().Add("Vary", "Origin")
	origin := r.Header.Get("Origin")
	if !slices.Contains(g.origins, origin) {
		return false
	}
	h := w.Header()
	h.Set("Access-Control-Allow-Origin", origin)
	h.Set("Access-Control-Expose-Headers", "Retry-After")
	if r.Method != http.MethodOptions || r.Header.Get("Access-Control-Request-Method") == "" {
		return false
	}
	h.Set("Access-Control-Allow-Methods", "GET, HEAD, POST")
	h.Set("Access-Control-Allow-Headers", "Content-Type, Idempotency-Key, Last-Event-ID")
	h.Set("Access-Control-Max-Age", "600")
	w.WriteHeader(http.StatusNoContent)
	return true
}

// setSecurityHeaders keeps browsers from executing, framing or embedding a response. The aggregator's page sets its own
// policy.
func setSecurityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}

// bytesPerRequest is the part of a response that counts as a further request.
const bytesPerRequest = 16 << 10

// chargeResponse makes a large response count as several requests, even if that overdraws the limit.
func (g *guard) chargeResponse(r *http.Request, bytes int) {
	limiter := g.limiter(r)
	limiter.ReserveN(g.now(), min(bytes/bytesPerRequest, limiter.Burst()))
}
