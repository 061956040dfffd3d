package home

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A reader sees the old content or the new one, never a mixture or nothing.
func TestWriteFileIsAtomic(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	contents := [][]byte{bytes.Repeat([]byte("a"), 1<<16), bytes.Repeat([]byte("b"), 1<<10)}
	require.NoError(t, WriteFile(path, contents[0], 0o644))
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := range 50 {
			if err := WriteFile(path, contents[i%2], 0o644); err != nil {
				t.Error(err)
			}
		}
	}()
	for running := true; running; {
		select {
		case <-done:
			running = false
		default:
		}
		got, err := os.ReadFile(path)
		require.NoError(t, err)
		if !bytes.Equal(got, contents[0]) && !bytes.Equal(got, contents[1]) {
			t.Fatalf("read %d bytes that match neither version", len(got))
		}
	}
	onlyFile(t, path)
}

// onlyFile checks that path is the only entry in its directory.
func onlyFile(t *testing.T, path string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Dir(path))
	if err != nil || len(entries) != 1 || entries[0].Name() != filepath.Base(path) {
		t.Errorf("the folder has %v, %v", entries, err)
	}
}

// WriteFile does not replace symbolic links or special files.
func TestWriteFileLeavesLinksAndDevices(t *testing.T) {
	dir := t.TempDir()
	file, link, far, none := filepath.Join(dir, "file"), filepath.Join(dir, "link"), filepath.Join(dir, "far"), filepath.Join(dir, "none")
	for at, to := range map[string]string{link: "file", far: link, none: filepath.Join(dir, "not yet"), filepath.Join(dir, "loop"): "loop"} {
		require.NoError(t, os.Symlink(to, at))
	}
	for _, path := range []string{file, link, far, none} {
		require.NoError(t, WriteFile(path, []byte(path), 0o600))
		if got, err := os.ReadFile(path); err != nil || string(got) != path {
			t.Errorf("%s has %q: %v", path, got, err)
		}
	}
	for _, path := range []string{link, far, none} {
		if info, err := os.Lstat(path); err != nil || info.Mode()&fs.ModeSymlink == 0 {
			t.Errorf("%s is no longer a link: %v", path, err)
		}
	}
	if err := WriteFile(filepath.Join(dir, "loop"), nil, 0o600); err == nil {
		t.Error("a link to itself was written")
	}
	pipe, read := filepath.Join(dir, "pipe"), make(chan string, 1)
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	go func() {
		data, err := os.ReadFile(pipe)
		if err != nil {
			t.Error(err)
		}
		read <- string(data)
	}()
	require.NoError(t, WriteFile(pipe, []byte("text"), 0o600))
	if info, err := os.Lstat(pipe); err != nil || info.Mode()&fs.ModeNamedPipe == 0 {
		t.Fatalf("the pipe was replaced: %v", err)
	}
	if got := <-read; got != "text" {
		t.Errorf("the pipe gave %q", got)
	}
}

func TestWriteFileFails(t *testing.T) {
	dir := t.TempDir()
	err := WriteFile(filepath.Join(dir, "none", "file"), nil, 0o600)
	wantError(t, err, fs.ErrNotExist, "writing "+filepath.Join(dir, "none", "file"))

	// A non-empty directory cannot be replaced.
	path := filepath.Join(dir, "folder")
	require.NoError(t, os.MkdirAll(filepath.Join(path, "sub"), 0o700))
	wantError(t, WriteFile(path, []byte("x"), 0o600), nil, "writing "+path)
	onlyFile(t, path)
}

func TestFileModes(t *testing.T) {
	dir := t.TempDir()
	for want, write := range map[fs.FileMode]func(path string) error{
		0o640: func(path string) error { return WriteFile(path, []byte("x"), 0o640) },
		0o600: func(path string) error { return WriteNew(path, []byte("x")) },
	} {
		path := filepath.Join(dir, want.String())
		require.NoError(t, write(path))
		if got := mode(t, path); got != want {
			t.Errorf("mode is %04o, want %04o", got, want)
		}
	}
}

func TestWriteNewNeverOverwrites(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, WriteNew(path, []byte("first")))
	if err := WriteNew(path, []byte("second")); !errors.Is(err, fs.ErrExist) {
		t.Errorf("error is %v", err)
	}
	if got, err := os.ReadFile(path); string(got) != "first" || err != nil {
		t.Errorf("the file has %q, %v", got, err)
	}
	onlyFile(t, path)
}

func TestReadPrivate(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "the secret")
	require.NoError(t, os.WriteFile(path, []byte("x"), 0o600))
	if got, err := ReadPrivate(path); string(got) != "x" || err != nil {
		t.Errorf("read %q, %v", got, err)
	}
	for _, open := range []fs.FileMode{0o644, 0o640, 0o660, 0o604} {
		require.NoError(t, os.Chmod(path, open))
		_, err := ReadPrivate(path)
		wantError(t, err, nil, "others can read it: chmod 600 '"+path+"'")
	}
	_, err := ReadPrivate(dir)
	wantError(t, err, nil, "is not a key file")
	_, err = ReadPrivate(path + ".old")
	wantError(t, err, fs.ErrNotExist)
	large := filepath.Join(dir, "large")
	require.NoError(t, os.WriteFile(large, make([]byte, maxPrivate+1), 0o600))
	_, err = ReadPrivate(large)
	wantError(t, err, nil, "is not a key file")
}
