package doctor

import (
	"errors"

	"github.com/allegro-p2p/allegro/internal/home"
)

// LockState describes the lock on a home.
type LockState struct {
	Held     bool
	Holder   home.Holder
	Answers  bool  // the holder's API responds
	NoAnswer error // why it does not
	// Stale is the content of run/api.json, or nil if the file is missing. It is stale unless Held is set.
	Stale *home.Running
	Err   error // error from reading the lock or that file
}

func measureLock(h *home.Home, o Options) LockState {
	s := LockState{Answers: o.Running != nil, NoAnswer: o.NoAnswer}
	s.Holder, s.Held, s.Err = h.Holder()
	left, err := h.Running()
	if err == nil {
		s.Stale = &left
	} else if !errors.Is(err, home.ErrNotRunning) && s.Err == nil {
		s.Err = err
	}
	return s
}

// free reports whether it is certain that no peer is running in the home.
func (s *LockState) free() bool { return s.Err == nil && !s.Held && !s.Answers }

// Lock evaluates the lock on a home.
func Lock(s LockState) Finding {
	switch {
	case s.Err != nil:
		return bad(Red, "lock", "check the directory run/ in the home directory", "%v", s.Err)
	case s.Held && !s.Answers:
		return bad(Red, "lock", "read its log; if it hangs, stop that process and restart the peer", "%s has locked the home directory, but its API does not respond: %v", s.Holder, s.NoAnswer)
	case s.Held:
		return green("lock", "%s is running in this home", s.Holder)
	case s.Stale != nil:
		return bad(Yellow, "lock", "restart the peer, which replaces the file; its log shows how the last run ended",
			"no peer is running, but run/api.json remains from pid %d, started %s, which did not shut down cleanly", s.Stale.PID, home.Clock(s.Stale.Started))
	}
	return green("lock", "no peer is running: the home directory is not locked")
}
