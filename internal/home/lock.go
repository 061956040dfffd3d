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

// ErrInUse means that another process has locked the home or its vote key.
var ErrInUse = errors.New("is in use")

// ErrVoteKeyInUse means that another process has locked the vote key. Do not wait for that process and then continue: it
// may be voting from another home, so this home's database would lack its votes.
var ErrVoteKeyInUse = errors.New("only one process may vote with a key: give this validator its own key")

// Holder describes the process that holds a lock.
type Holder struct {
	PID     int       `json:"pid"`
	Command string    `json:"command"` // without flags, which may be long
	Home    string    `json:"home"`
	Since   time.Time `json:"since"`
	// Momentary is true for a command that will soon release the lock, and false for a long-running peer.
	Momentary bool `json:"momentary"`
}

// equal reports whether both records describe the same acquisition of a lock.
func (h Holder) equal(other Holder) bool { return h.PID == other.PID && h.Since.Equal(other.Since) }

// String names the holder for a message.
func (h Holder) String() string {
	if h.PID == 0 {
		return "another process"
	}
	return fmt.Sprintf("pid %d (%s, since %s)", h.PID, h.Command, Clock(h.Since))
}

// Clock formats a time for messages: date and time in UTC, with milliseconds.
func Clock(at time.Time) string { return at.UTC().Format("2006-01-02T15:04:05.000Z07:00") }

// Lock is an exclusive lock on a home or a vote key. The kernel releases it when the process exits for any reason.
type Lock struct{ file *flock.Flock }

// Lock locks the home for a short-lived command. If it is already locked, the error wraps [ErrInUse] and names the
// holder.
func (h *Home) Lock(command string) (*Lock, error) {
	l, holder, err := h.lock(context.Background(), lockWait, lockName, h.holder(command, true))
	if errors.Is(err, ErrInUse) {
		return nil, h.inUseBy(holder)
	}
	return l, err
}

// LockForPeer locks the home for a long-running peer. It waits for short-lived commands until ctx ends, calls onWait
// once for each, and afterwards reloads the config, which they may have edited. Commands detect the waiting peer with
// [Home.HasWaiter]. If another long-running peer holds the lock, the error is the same as from [Home.Lock].
func (h *Home) LockForPeer(ctx context.Context, command string, onWait func(Holder)) (_ *Lock, err error) {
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
			if err := h.reload(); err != nil {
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
			if err != nil && !errors.Is(err, ErrInUse) && ctx.Err() == nil { // ErrInUse: another peer is also waiting
				return nil, err
			}
		}
		// A process that has just taken the lock may not have written its record yet, so trust a record only after
		// reading it twice.
		again := last != nil && holder.equal(*last)
		switch {
		case again && !holder.Momentary:
			return nil, h.inUseBy(holder)
		case !again && holder.Momentary:
			onWait(holder)
		}
		last = &holder
	}
}

// lock takes the named lock in run/.
func (h *Home) lock(ctx context.Context, wait time.Duration, name string, self Holder) (*Lock, Holder, error) {
	if err := MakeFolder(filepath.Join(h.dir, runName)); err != nil { // copying a home can lose empty directories
		return nil, Holder{}, fmt.Errorf("locking home: %w", err)
	}
	return lock(ctx, wait, filepath.Join(h.dir, runName, name), self)
}

// holder returns the record that describes this process.
func (h *Home) holder(command string, temporary bool) Holder {
	return Holder{PID: os.Getpid(), Command: command, Home: h.dir, Since: time.Now(), Momentary: temporary}
}

func (h *Home) inUseBy(holder Holder) error {
	return fmt.Errorf("home %s %w by %s: stop it, or choose another home with --home", h.dir, ErrInUse, holder)
}

// LockFolder locks a directory that is not a home, such as a development chain's. Other processes can test the file
// "lock" in it with [Held]. If it is already locked, the error wraps [ErrInUse] and names the holder.
func LockFolder(dir, command string) (*Lock, error) {
	self := Holder{PID: os.Getpid(), Command: command, Since: time.Now()}
	l, holder, err := lock(context.Background(), lockWait, filepath.Join(dir, "lock"), self)
	if errors.Is(err, ErrInUse) {
		return nil, fmt.Errorf("%s %w by %s", dir, ErrInUse, holder)
	}
	return l, err
}

// voteLocks returns the directory for vote key locks. All processes of a user share it, whatever their TMPDIR. It must
// be private, or another user could block a validator or redirect its writes with a link.
func (h *Home) voteLocks() (string, error) {
	base, err := os.UserCacheDir()
	dir := filepath.Join(base, "allegro", "votes")
	if err == nil {
		err = MakeFolder(dir)
	}
	if err != nil { // as in a container with a read-only root, which runs only one peer
		logger.Warnw("the vote key is locked only within its home", "error", err)
		dir = filepath.Join(h.dir, runName, "votes")
		err = MakeFolder(dir)
	}
	if err != nil {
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

// LockVoteKey locks a vote key, so that no other process of this user can vote with it from a copy of the home. Two
// signers with one key can equivocate, and the evidence costs the validator its seat. If the key is already locked, the
// error wraps [ErrInUse] and [ErrVoteKeyInUse] and names the holder.
func (h *Home) LockVoteKey(public []byte, command string) (*Lock, error) {
	dir, err := h.voteLocks()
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
		return nil, fmt.Errorf("vote key 0x%x… %w by %s%s: %w", public[:4], ErrInUse, holder, where, ErrVoteKeyInUse)
	}
	return l, err
}

// Locks in run/.
const (
	lockName = "node.lock"   // held by the process that uses the home
	nextName = "next.lock"   // held by a peer that is waiting for node.lock
	editName = "config.lock" // held while editing config.toml
)

func (h *Home) lockPath() string { return filepath.Join(h.dir, runName, lockName) }

// [Held] takes a shared lock briefly. Retrying for lockWait keeps a process from mistaking that for a holder.
const (
	lockWait         = 200 * time.Millisecond
	lockPollInterval = 5 * time.Millisecond
)

// lock locks a file and records the holder. If the file is still locked after wait, it returns the other holder and
// [ErrInUse].
func lock(ctx context.Context, wait time.Duration, path string, self Holder) (*Lock, Holder, error) {
	file := flock.New(path, flock.SetPermissions(0o600))
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	taken, err := file.TryLockContext(ctx, lockPollInterval)
	if errors.Is(err, context.DeadlineExceeded) {
		taken, err = file.TryLock() // on a busy machine, the wait can end before the first attempt
	}
	if err != nil {
		return nil, Holder{}, fmt.Errorf("locking %s: %w", path, err)
	}
	if !taken {
		return nil, readHolder(path), ErrInUse
	}
	data, err := json.Marshal(self)
	if err == nil {
		err = errors.Join(chownLike(path, filepath.Dir(path)), os.WriteFile(holderPath(path), data, 0o600))
	}
	if err != nil {
		return nil, Holder{}, errors.Join(fmt.Errorf("locking %s: %w", path, err), file.Unlock())
	}
	return &Lock{file}, Holder{}, nil
}

// readHolder reads a lock's holder. Fields that cannot be read are zero.
func readHolder(path string) (h Holder) {
	if data, err := os.ReadFile(holderPath(path)); err == nil {
		_ = json.Unmarshal(data, &h) // the holder may still be writing it
	}
	return h
}

// Holder returns the process that has locked the home, or false if it is not locked.
func (h *Home) Holder() (Holder, bool, error) {
	held, err := Held(h.lockPath())
	if !held {
		return Holder{}, false, err
	}
	return readHolder(h.lockPath()), true, nil
}

// HasWaiter reports whether a peer is waiting for the lock in [Home.LockForPeer].
func (h *Home) HasWaiter() (bool, error) { return Held(filepath.Join(h.dir, runName, nextName)) }

// Held reports whether a process has locked the file at path.
func Held(path string) (bool, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	// Use a shared lock, so that two concurrent checks do not see each other as holders.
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

// Free releases the lock.
func (l *Lock) Free() error {
	if err := l.file.Unlock(); err != nil {
		return fmt.Errorf("unlocking %s: %w", l.file.Path(), err)
	}
	return nil
}

// CommandName returns a command's name for locks and logs: the words before the first flag.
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
