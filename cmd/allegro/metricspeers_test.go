package main

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/vitals"
)

// pages serves the texts in order, and then repeats the last one.
func pages(t *testing.T, texts ...string) string {
	t.Helper()
	var served atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		n := min(int(served.Add(1)), len(texts))
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		_, _ = w.Write([]byte(texts[n-1]))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestMetricsOfManyPeers(t *testing.T) {
	closed := httptest.NewServer(http.NotFoundHandler())
	closed.Close()
	first, second := pages(t, scrape(t, "first"), scrape(t, "second")), pages(t, scrape(t, "second"))
	r := command(t, nil, "metrics", "--interval", "10ms", first, second)
	r.expect(t, cli.ExitOK, first+"/metrics   rates over 0.0", "\n\n"+second+"/metrics   rates over", "warn  (warn p99 > 100ms, bad p99 > 1s)", ">100ms", "bad   (warn > 0, bad > 0/s)")
	for line := range strings.Lines(r.stdout) {
		if strings.HasSuffix(line, " \n") {
			t.Errorf("%q ends in spaces", line)
		}
	}
	// Peers that respond are shown, and the exit code reports that one did not.
	r = command(t, nil, "metrics", "--interval", "10ms", "-o", "json", closed.URL, second)
	if r.exit != cli.ExitUnreachable || !strings.Contains(r.errors, closed.URL) {
		t.Errorf("exit code %d, %s", r.exit, r.errors)
	}
	var d vitals.Document
	decodeOne(t, r.stdout, &d)
	if len(d.Peers) != 2 || d.Peers[0].Error == nil || d.Peers[0].Vitals != nil || d.Peers[1].Error != nil || len(d.Peers[1].Vitals) != len(vitals.All) {
		t.Errorf("document is %+v", d)
	}
	r = command(t, nil, "metrics", "--interval", "10ms", second, closed.URL)
	if r.exit != cli.ExitUnreachable || !strings.Contains(r.stdout, "  no metrics: no response from "+closed.URL) {
		t.Errorf("exit code %d, printed %s", r.exit, r.stdout)
	}
}

// --watch prints one JSON object per line until interrupted, and continues while a peer is down.
func TestMetricsWatch(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var interrupt atomic.Pointer[context.CancelFunc]
	defer cancel()
	interrupt.Store(&cancel)
	var served atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch served.Add(1) {
		case 3:
			w.WriteHeader(http.StatusInternalServerError)
			return
		case 6:
			(*interrupt.Load())()
		}
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		_, _ = w.Write([]byte(scrape(t, "first")))
	}))
	defer server.Close()
	r := commandWithin(t, ctx, nil, "metrics", "--watch", "5ms", "-o", "json", server.URL)
	r.expect(t, cli.ExitOK)
	lines := strings.Split(strings.TrimSpace(r.stdout), "\n")
	if len(lines) < 4 {
		t.Fatalf("%d lines:\n%s", len(lines), r.stdout)
	}
	for i, line := range lines[:4] {
		var d vitals.Document
		decodeOne(t, line, &d)
		if away := i == 1; (d.Peers[0].Error != nil) != away || (d.Peers[0].Vitals == nil) != away {
			t.Errorf("line %d is %s", i, line)
		}
	}
	// In text output each report has a timestamp.
	again, cancelAgain := context.WithCancel(t.Context())
	defer cancelAgain()
	interrupt.Store(&cancelAgain)
	served.Store(3)
	r = commandWithin(t, again, nil, "metrics", "--watch", "5ms", "--all", server.URL)
	r.expect(t, cli.ExitOK, "--- ", `allegro_tx_stage_total`)
}

// scrape returns a metrics page from the test data of package vitals.
func scrape(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile("../internal/vitals/testdata/" + name + ".txt")
	if err != nil {
		t.Error(err)
	}
	return string(data)
}
