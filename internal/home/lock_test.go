package home

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/gofrs/flock"
	"github.com/stretchr/testify/require"
)

// holdVariable names the home that the child process of TestLockOfAnotherProcess locks.
const holdVariable = "HOME_TEST_HOLD"

// TestHold is that child process. It locks a home and its vote key until standard input is closed.
func TestHold(t *testing.T) {
	dir := os.Getenv(holdVariable)
	if dir == "" {
		return // this is not the child process
	}
	h, err := Open(dir, noEnv)
	require.NoError(t, err)
	if _, err := h.Lock("allegro validator run"); err != nil {
		t.Fatal(err)
	}
	if _, err := h.LockVoteKey(testVoteKey, "allegro validator run"); err != nil {
		t.Fatal(err)
	}
	fmt.Println("held")
	if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
		t.Fatal(err)
	}
}

var testVoteKey = []byte{0xde, 0xad, 0xbe, 0xef, 0x05}

// hold starts a process that locks a home.
func hold(t *testing.T, dir string) (process *exec.Cmd, stop func()) {
	t.Helper()
	program, err := os.Executable()
	require.NoError(t, err)
	process = exec.Command(program, "-test.run=^TestHold$")
	process.Env = append(os.Environ(), holdVariable+"="+dir)
	process.Stderr = os.Stderr
	stdin, err := process.StdinPipe()
	require.NoError(t, err)
	stdout, err := process.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, process.Start())
	stop = sync.OnceFunc(func() {
		if err := process.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
			t.Error(err)
		}
		stdin.Close()
		_ = process.Wait() // it was killed
	})
	t.Cleanup(stop)
	if line, err := bufio.NewReader(stdout).ReadString('\n'); line != "held\n" {
		t.Fatalf("the other process says %q, %v", line, err)
	}
	return process, stop
}

// Lock errors name the holding process, and killing that process releases its locks.
func TestLockOfAnotherProcess(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // for the vote key's lock
	h, copied := newHome(t, p2p.RoleValidator), newHome(t, p2p.RoleValidator)
	process, stop := hold(t, h.Dir())
	pid := process.Process.Pid

	_, err := h.Lock("allegro init")
	wantError(t, err, ErrInUse, "home "+h.Dir()+" is in use by pid "+strconv.Itoa(pid)+" (allegro validator run, since "+time.Now().Format("2006-01-02"), "stop it")
	holder, held, err := h.Holder()
	if !held || err != nil || holder.PID != pid || holder.Command != "allegro validator run" || holder.Home != h.Dir() || time.Since(holder.Since) > time.Minute {
		t.Errorf("holder is %+v, %v, %v", holder, held, err)
	}
	// The same vote key from a copy of the home.
	_, err = copied.LockVoteKey(testVoteKey, "allegro validator run")
	wantError(t, err, ErrVoteKeyInUse)
	wantError(t, err, ErrInUse, "vote key 0xdeadbeef… is in use by pid "+strconv.Itoa(pid), "in home "+h.Dir(), "only one process may vote with a key")
	other, err := copied.LockVoteKey([]byte{1, 2, 3, 4}, "allegro validator run")
	if err != nil {
		t.Fatalf("another vote key: %v", err)
	}
	if err := other.Free(); err != nil {
		t.Error(err)
	}

	stop()
	if holder, held, err := h.Holder(); held || err != nil {
		t.Errorf("a process that was killed still holds the home: %+v, %v", holder, err)
	}
	l, err := h.Lock("allegro client run")
	require.NoError(t, err)
	if holder, held, err := h.Holder(); !held || holder.PID != os.Getpid() || holder.Command != "allegro client run" || err != nil {
		t.Errorf("holder is %+v, %v, %v", holder, held, err)
	}
	if err := l.Free(); err != nil {
		t.Error(err)
	}
	vote, err := copied.LockVoteKey(testVoteKey, "allegro validator run")
	require.NoError(t, err)
	if err := vote.Free(); err != nil {
		t.Error(err)
	}
}

// Concurrent calls to Holder neither see each other as holders nor prevent a process from locking.
func TestInspectingALockDoesNotHoldIt(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	if holder, held, err := h.Holder(); held || err != nil {
		t.Fatalf("a new home is held by %+v, %v", holder, err)
	}
	l, err := h.Lock("allegro client run") // leaves a stale holder record
	require.NoError(t, err)
	require.NoError(t, l.Free())
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 50 {
				if holder, held, err := h.Holder(); held || err != nil {
					t.Errorf("the home is held by %+v, %v", holder, err)
				}
			}
		})
	}
	wg.Wait()

	// A brief shared lock, as Holder takes.
	look := flock.New(h.lockPath())
	if shared, err := look.TryRLock(); !shared || err != nil {
		t.Fatal(shared, err)
	}
	time.AfterFunc(lockWait/4, func() {
		if err := look.Unlock(); err != nil {
			t.Error(err)
		}
	})
	l, err = h.Lock("allegro client run")
	require.NoError(t, err)
	if err := l.Free(); err != nil {
		t.Error(err)
	}
}

// The holder has not written its record yet.
func TestLockOfAnUnknownHolder(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	silent := flock.New(h.lockPath())
	if taken, err := silent.TryLock(); !taken || err != nil {
		t.Fatal(taken, err)
	}
	defer silent.Close()
	_, err := h.Lock("allegro client run")
	wantError(t, err, ErrInUse, "is in use by another process: stop it")
}

func TestLockFaults(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	run := filepath.Join(h.Dir(), runName)
	require.NoError(t, os.Remove(run))
	if _, held, err := h.Holder(); held || err != nil {
		t.Errorf("without %s: %v, %v", run, held, err)
	}
	l, err := h.Lock("allegro client run")
	if err != nil {
		t.Fatalf("a home that lost its empty folders: %v", err)
	}
	if err := l.Free(); err != nil {
		t.Error(err)
	}
	require.NoError(t, os.RemoveAll(run))
	writePrivate(t, run, nil)
	_, err = h.Lock("allegro client run")
	wantError(t, err, nil, "locking home")
}

func TestCommandName(t *testing.T) {
	for line, want := range map[string]string{
		"/usr/bin/allegro":                        "allegro",
		"allegro validator run --home /srv/dave":  "allegro validator run",
		"allegro --help":                          "allegro",
		"./allegro pay --to 0x1 --amount 10 now ": "allegro pay",
	} {
		if got := CommandName(strings.Fields(line)); got != want {
			t.Errorf("%q is named %q, want %q", line, got, want)
		}
	}
}
