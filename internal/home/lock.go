package home

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/private"
	"github.com/gofrs/flock"
)

// ErrInUse means that another process has the home, or its vote key.
var ErrInUse = errors.New("is in use")

// ErrOneVoter means that it is the vote key which another process has. That one may vote from
// another home: who only waits for its end would go on with data that lacks its votes.
var ErrOneVoter = errors.New("only one process may vote with a key: give this validator its own key")

// Holder says who has a home.
type Holder struct {
	PID     int       `json:"pid"`
	Command string    `json:"command"` // without flags, which may be long
	Home    string    `json:"home"`
	Since   time.Time `json:"since"`
	// Momentary: it is a command that gives the home back by itself, no peer that stays.
	Momentary bool `json:"momentary"`
}

// is reports whether two reports are of the same holding.
func (h Holder) is(other Holder) bool { return h.PID == other.PID && h.Since.Equal(other.Since) }

// String names the holder for a message.
func (h Holder) String() string {
	if h.PID == 0 {
		return "another process"
	}
	return fmt.Sprintf("pid %d (%s, since %s)", h.PID, h.Command, Clock(h.Since))
}

// Clock writes a moment as people read it everywhere: to the millisecond, with its date, in UTC.
func Clock(at time.Time) string { return at.UTC().Format("2006-01-02T15:04:05.000Z07:00") }

// Lock keeps other processes from a home, or from a vote key. The kernel frees it
// when the process ends, however that happens.
type Lock struct{ file *flock.Flock }

// Lock takes the home for a command that soon gives it back. The error wraps [ErrInUse] and
// names the holder.
func (h *Home) Lock(command string) (*Lock, error) {
	l, holder, err := h.lock(context.Background(), lockWait, lockName, h.holder(command, true))
	if errors.Is(err, ErrInUse) {
		return nil, h.inUseBy(holder)
	}
	return l, err
}

// LockToStay takes the home for a peer that runs until it is stopped. Commands that have it for
// a moment are waited for, and told to waits, until ctx ends, and what they have set in the file
// meanwhile is in force then. They see that by [Home.Wanted]. For another peer that stays the error
// is that of [Home.Lock].
func (h *Home) LockToStay(ctx context.Context, command string, waits func(Holder)) (_ *Lock, err error) {
	var last *Holder
	var next *Lock
	defer func() {
		if next != nil {
			err = errors.Join(err, next.Free())
		}
	}()
	for {
		l, holder, err := h.lock(ctx, lockWait, lockName, h.holder(command, false))
		if err == nil && last != nil {
			if err := h.reread(); err != nil {
				return nil, errors.Join(err, l.Free())
			}
		}
		if !errors.Is(err, ErrInUse) {
			return l, err
		}
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("waiting for %s, which has locked home %s: %w", holder, h.dir, err)
		}
		if next == nil && holder.Momentary {
			next, _, err = h.lock(ctx, lockWait, nextName, h.holder(command, false))
			if err != nil && !errors.Is(err, ErrInUse) && ctx.Err() == nil { // in use by another peer that waits
				return nil, err
			}
		}
		// Who has just taken the home may not have written that yet: only what is read a second
		// time tells who has it.
		again := last != nil && holder.is(*last)
		switch {
		case again && !holder.Momentary:
			return nil, h.inUseBy(holder)
		case !again && holder.Momentary:
			waits(holder)
		}
		last = &holder
	}
}

// lock takes a lock of run/.
func (h *Home) lock(ctx context.Context, wait time.Duration, name string, as Holder) (*Lock, Holder, error) {
	if err := MakeFolder(filepath.Join(h.dir, runName)); err != nil { // copies lose empty folders
		return nil, Holder{}, fmt.Errorf("locking home: %w", err)
	}
	return lock(ctx, wait, filepath.Join(h.dir, runName, name), as)
}

// holder is this process as it is told to others.
func (h *Home) holder(command string, momentary bool) Holder {
	return Holder{PID: os.Getpid(), Command: command, Home: h.dir, Since: time.Now(), Momentary: momentary}
}

func (h *Home) inUseBy(holder Holder) error {
	return fmt.Errorf("home %s %w by %s: stop it, or choose another home with --home", h.dir, ErrInUse, holder)
}

// LockFolder takes a folder that is no home: that of a chain for development, which others look for by
// [Held] with its file lock. The error wraps [ErrInUse] and names the holder.
func LockFolder(dir, command string) (*Lock, error) {
	as := Holder{PID: os.Getpid(), Command: command, Since: time.Now()}
	l, holder, err := lock(context.Background(), lockWait, filepath.Join(dir, "lock"), as)
	if errors.Is(err, ErrInUse) {
		return nil, fmt.Errorf("%s %w by %s", dir, ErrInUse, holder)
	}
	return l, err
}

// voteLocks is the folder of the locks on vote keys: one for all processes of a user,
// whatever their TMPDIR, and closed to others, who could otherwise block a validator or
// lead what is written there elsewhere.
func voteLocks() (string, error) {
	base, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("locking the vote key: no directory for the lock, set HOME: %w", err)
	}
	dir := filepath.Join(base, "allegro", "votes")
	if err := MakeFolder(dir); err != nil {
		return "", fmt.Errorf("locking the vote key: %w", err)
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return "", fmt.Errorf("locking the vote key: %w", err)
	}
	exposure, err := private.Exposure(dir, info.Mode())
	if err != nil {
		return "", fmt.Errorf("locking the vote key: %w", err)
	}
	if !info.IsDir() || exposure != "" {
		return "", fmt.Errorf("locking the vote key: other users can access %s: %s", dir, private.Remedy(dir, true))
	}
	return dir, nil
}

// LockVoteKey takes a vote key for a command, so that no second process of this user
// votes with it from a copy of the home: two signers of one key can
// contradict each other, and the proof of that costs the validator its seat. The
// error wraps [ErrInUse] and [ErrOneVoter] and names the holder.
func (h *Home) LockVoteKey(public []byte, command string) (*Lock, error) {
	dir, err := voteLocks()
	if err != nil {
		return nil, err
	}
	name := fmt.Sprintf("%x.lock", sha256.Sum256(public))
	l, holder, err := lock(context.Background(), lockWait, filepath.Join(dir, name), h.holder(command, false))
	if errors.Is(err, ErrInUse) {
		where := ""
		if holder.Home != "" {
			where = " in home " + holder.Home
		}
		return nil, fmt.Errorf("vote key 0x%x… %w by %s%s: %w", public[:4], ErrInUse, holder, where, ErrOneVoter)
	}
	return l, err
}

// Locks in run/.
const (
	lockName = "node.lock"   // of whom the home is
	nextName = "next.lock"   // of the peer that waits to have the home for good
	editName = "config.lock" // of who changes config.toml
)

func (h *Home) lockPath() string { return filepath.Join(h.dir, runName, lockName) }

// A command that looks who has a home shares its lock for a moment. A process that
// wants the lock then must not take the command for a holder.
const (
	lockWait  = 200 * time.Millisecond
	lockPause = 5 * time.Millisecond
)

// lock takes a file that says who has it. If another process still does after a while, the
// error is [ErrInUse].
func lock(ctx context.Context, wait time.Duration, path string, as Holder) (*Lock, Holder, error) {
	file := flock.New(path, flock.SetPermissions(0o600))
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	taken, err := file.TryLockContext(ctx, lockPause)
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return nil, Holder{}, fmt.Errorf("locking %s: %w", path, err)
	}
	if !taken {
		return nil, readHolder(path), ErrInUse
	}
	data, err := json.Marshal(as)
	if err == nil {
		err = errors.Join(give(path, filepath.Dir(path)), os.WriteFile(holderPath(path), data, 0o600))
	}
	if err != nil {
		return nil, Holder{}, errors.Join(fmt.Errorf("locking %s: %w", path, err), file.Unlock())
	}
	return &Lock{file}, Holder{}, nil
}

// readHolder reads who has a lock; what is not said is empty.
func readHolder(path string) (h Holder) {
	if data, err := os.ReadFile(holderPath(path)); err == nil {
		_ = json.Unmarshal(data, &h) // it may be in the middle of being written
	}
	return h
}

// Holder returns who has the home, false if nobody.
func (h *Home) Holder() (Holder, bool, error) {
	held, err := Held(h.lockPath())
	if !held {
		return Holder{}, false, err
	}
	return readHolder(h.lockPath()), true, nil
}

// Wanted reports whether a peer waits to have the home for good, see [Home.LockToStay].
func (h *Home) Wanted() (bool, error) { return Held(filepath.Join(h.dir, runName, nextName)) }

// Held reports whether a process has the lock that a file is.
func Held(path string) (bool, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	// Shared: two commands that look at once must not see each other.
	file := flock.New(path, flock.SetPermissions(0o600))
	free, err := file.TryRLock()
	if err != nil {
		return false, fmt.Errorf("checking lock %s: %w", path, err)
	}
	if free {
		return false, file.Unlock()
	}
	return true, nil
}

// Free gives the lock back.
func (l *Lock) Free() error {
	if err := l.file.Unlock(); err != nil {
		return fmt.Errorf("unlocking %s: %w", l.file.Path(), err)
	}
	return nil
}

// CommandName is a command as a lock and a log name it: the words before the first
// flag.
func CommandName(args []string) string {
	words := []string{"allegro"}
	for _, a := range args[1:] {
		if strings.HasPrefix(a, "-") {
			break
		}
		words = append(words, a)
	}
	return strings.Join(words, " ")
}
