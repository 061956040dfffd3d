//go:build !linux

package link

import (
	"os"
	"sync"
	"time"
)

// Alarm is a timer with the accuracy of Go's timers. It supports one Wait at a time, which Close interrupts.
type Alarm struct {
	closed chan struct{}
	once   sync.Once
}

// NewAlarm returns an Alarm, which the caller must close.
func NewAlarm() (*Alarm, error) { return &Alarm{closed: make(chan struct{})}, nil }

// Wait blocks until the given time. It returns an error if the Alarm is closed.
func (a *Alarm) Wait(until time.Time) error {
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-a.closed:
		return os.ErrClosed
	}
}

// Close releases the Alarm and interrupts Wait.
func (a *Alarm) Close() error {
	a.once.Do(func() { close(a.closed) })
	return nil
}
