package link

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Alarm wakes its owner at a moment, within a tenth of a millisecond. Go's own timers are
// up to a millisecond late in a process that is idle, which is as long as a payment takes.
// One wait at a time; Close ends it.
type Alarm struct{ timer *os.File }

// NewAlarm returns an alarm, which is to be closed.
func NewAlarm() (*Alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("creating a timer: %w", err)
	}
	return &Alarm{os.NewFile(uintptr(fd), "timer")}, nil
}

// Wait blocks until a moment. The error is that of an alarm that was closed.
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
		return os.ErrClosed // nothing else keeps the file from us
	case failed != nil:
		return fmt.Errorf("setting a timer: %w", failed)
	}
	var rung [8]byte
	if _, err := a.timer.Read(rung[:]); err != nil {
		return fmt.Errorf("waiting for a timer: %w", err)
	}
	return nil
}

// Close ends the alarm.
func (a *Alarm) Close() error { return a.timer.Close() }
