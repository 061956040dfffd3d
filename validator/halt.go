package validator

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// halt permanently stops a validator from signing. The process keeps running, so that it serves sync and reports the
// reason. It is safe for concurrent use.
type halt struct {
	reason  atomic.Pointer[error]
	signing prometheus.Gauge
	stopped chan struct{} // closed when a reason is set
}

// set stops signing. Only the first reason is kept.
func (h *halt) set(reason error) {
	if h.reason.CompareAndSwap(nil, &reason) {
		h.signing.Set(0)
		close(h.stopped)
		logger.Errorw("this validator has stopped signing", "reason", reason)
	}
}

func (h *halt) get() error {
	if reason := h.reason.Load(); reason != nil {
		return *reason
	}
	return nil
}
