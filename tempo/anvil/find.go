package anvil

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/allegro-p2p/allegro/tempo/internal/program"
)

// Folder is the directory of the repository that pins anvil's version and in which npm installs it.
const Folder = "testnet/anvil"

// environment is the environment variable that holds the program's path.
const environment = "ALLEGRO_ANVIL"

// ErrNotFound means that anvil is not installed. Its text explains how to install it.
var ErrNotFound = errors.New("anvil not found: run npm ci --ignore-scripts in " + Folder + ", or set its path in " + environment)

// Find returns the path of anvil. It tries ALLEGRO_ANVIL, then [Folder] in the checkout that contains the working
// directory or this executable, then PATH. Folder precedes PATH because it has the version that this module is tested
// with.
//
// It returns ErrNotFound, or another error if ALLEGRO_ANVIL is not an executable.
func Find() (string, error) {
	if path, set, err := program.FromEnv(environment); set {
		return path, err
	}
	// Use the binary in the platform package. npm's link points to a wrapper script that requires Node.js.
	installed := filepath.Join(Folder, "node_modules", "@foundry-rs", "anvil-"+runtime.GOOS+"-"+runtime.GOARCH, "bin", "anvil")
	for _, from := range searchRoots() {
		for dir := from; ; dir = filepath.Dir(dir) {
			if path, err := exec.LookPath(filepath.Join(dir, installed)); err == nil {
				return path, nil
			}
			if dir == filepath.Dir(dir) {
				break
			}
		}
	}
	if path, err := exec.LookPath("anvil"); err == nil {
		return path, nil
	}
	return "", ErrNotFound
}

// searchRoots returns the directories from which Find searches upwards for the checkout. It omits any that cannot be
// determined.
func searchRoots() (folders []string) {
	if dir, err := os.Getwd(); err == nil {
		folders = append(folders, dir)
	}
	if program, err := os.Executable(); err == nil {
		folders = append(folders, filepath.Dir(program))
	}
	return folders
}
