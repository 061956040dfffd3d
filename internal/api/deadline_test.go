package api

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// slowPeer is a transport that responds after a delay, and records the request's timeout.
type slowPeer struct {
	delay   time.Duration
	timeout string
}

func (p *slowPeer) RoundTrip(r *http.Request) (*http.Response, error) {
	p.timeout = r.URL.Query().Get("timeout")
	if _, err := io.Copy(io.Discard, r.Body); err != nil {
		return nil, err
	}
	select {
	case <-time.After(p.delay):
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(`"signed"`))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// A peer with a slow disk signs a payment in time, but responds after the deadline.
func TestPostUntilLeavesTheDeadlineToThePeer(t *testing.T) {
	for name, test := range map[string]struct {
		left, delay time.Duration
		timeout     string
		err         error
	}{
		"late response":    {left: time.Second, delay: 5 * time.Second, timeout: "1s"},
		"overdue response": {left: time.Second, delay: time.Minute, timeout: "1s", err: ErrUnreachable},
		"past deadline":    {left: -time.Minute, delay: time.Second, timeout: "1ms"},
		"distant deadline": {left: 100 * time.Hour, timeout: "24h0m0s"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				peer := &slowPeer{delay: test.delay}
				c := &Client{http.Client{Transport: peer}}
				var response string
				err := c.PostUntil(t.Context(), time.Now().Add(test.left), RoutePayments, PayRequest{To: "bob"}, &response)
				require.ErrorIs(t, err, test.err)
				require.NotErrorIs(t, err, ErrNotSent)
				require.Equal(t, test.err == nil, response == "signed")
				require.Equal(t, test.timeout, peer.timeout)
			})
		})
	}
}
