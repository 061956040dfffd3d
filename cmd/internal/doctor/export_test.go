//go:build e2e

package doctor

import "os"

// SyncOn evaluates a directory in which each sync first calls wait.
func SyncOn(dir string, wait func()) Finding {
	return Sync(measureSync(dir, func(dir string) (tempFile, error) {
		f, err := os.CreateTemp(dir, ".doctor-*")
		return slowFile{f, wait}, err
	}))
}

// slowFile is a file on a slow disk.
type slowFile struct {
	*os.File
	wait func()
}

func (f slowFile) Sync() error {
	f.wait()
	return f.File.Sync()
}
