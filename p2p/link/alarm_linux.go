package link

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Alarm is a timer that is accurate to a tenth of a millisecond. Go's timers are up to a millisecond late in an idle
// process, which is as long as a whole payment takes. It supports one Wait at a time, which Close interrupts.
type Alarm struct{ timer *os.File }

// NewAlarm returns an Alarm, which the caller must close.
func NewAlarm() (*Alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("creating a timer: %w", err)
	}
	return &Alarm{os.NewFile(uintptr(fd), "timer")}, nil
}

// Wait blocks until the given time. It returns an error if the Alarm is closed.
func (a *Alarm) Wait(until time.Time) error {
	left := time.Until(until)
	if left <= 0 {
		return nil
	}
	var failed error
	conn, err := a.timer.SyscallConn()
	if err == nil {
		err = conn.Control(func(fd uintptr) {
			failed = unix.TimerfdSettime(int(fd), 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(left))}, nil)
		})
	}
	switch {
	case err != nil:
		return os.ErrClosed // these calls fail only on a closed file
	case failed != nil:
		return fmt.Errorf("setting a timer: %w", failed)
	}
	var rung [8]byte
	if _, err := a.timer.Read(rung[:]); err != nil {
		return fmt.Errorf("waiting for a timer: %w", err)
	}
	return nil
}

// Close releases the Alarm and interrupts Wait.
func (a *Alarm) Close() error { return a.timer.Close() }
