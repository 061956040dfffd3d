package control

import (
	"fmt"
	"io"
	"net/http"
	"runtime/pprof"
	"runtime/trace"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// Default and maximum duration of a CPU profile or an execution trace.
const defaultProfileSeconds, maxProfileSeconds = 30, 3600

// serveProfile responds with a profile of the Go runtime. Profiles reveal the contents of the process and slow it down,
// so they are served on the control socket only.
//
// It does not use net/http/pprof, whose import would add routes to http.DefaultServeMux in every program that uses
// package client.
func serveProfile(w http.ResponseWriter, r *http.Request) error {
	switch kind := r.PathValue("id"); kind {
	case "cpu":
		return record(w, r, pprof.StartCPUProfile, pprof.StopCPUProfile)
	case "trace":
		return record(w, r, trace.Start, trace.Stop)
	case "heap", "allocs", "goroutine":
		debug, err := httpkit.ParseNumber(r, "debug", 0, 0, 2)
		if err != nil {
			return err
		}
		return pprof.Lookup(kind).WriteTo(w, debug) // fails only if the caller has disconnected
	default:
		return &api.Error{Status: http.StatusNotFound, Code: api.CodeNotFound, Message: fmt.Sprintf("there is no profile %q", kind)}
	}
}

// record runs a profiler for the duration in ?seconds=, or until the request ends.
func record(w io.Writer, r *http.Request, start func(io.Writer) error, stop func()) error {
	seconds, err := httpkit.ParseNumber(r, "seconds", defaultProfileSeconds, 1, maxProfileSeconds)
	if err != nil {
		return err
	}
	if err := start(w); err != nil {
		return err
	}
	defer stop()
	_ = wake.Sleep(r.Context(), time.Duration(seconds)*time.Second) // a profile that was cut short is still valid
	return nil
}
