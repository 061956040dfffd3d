package anvil

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/allegro-p2p/allegro/tempo/internal/program"
)

// Folder is where the repository pins anvil's version, and where npm installs it.
const Folder = "testnet/anvil"

// environment names the variable that names the program.
const environment = "ALLEGRO_ANVIL"

// ErrNotFound tells that there is no anvil, and how to get one.
var ErrNotFound = errors.New("anvil not found: run npm ci --ignore-scripts in " + Folder + ", or set its path in " + environment)

// Find returns the path of the program: the one that ALLEGRO_ANVIL names, else the
// one that npm installed in [Folder] of the checkout that the working directory or
// this program lies in, else the one in PATH. The installed one comes before PATH
// because it has the version that this module is tested with.
//
// The error is ErrNotFound, or tells that ALLEGRO_ANVIL names no program.
func Find() (string, error) {
	if path, set, err := program.FromEnv(environment); set {
		return path, err
	}
	// The package for the platform has the program itself. What npm links to is a
	// script in front of it, which needs node.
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

// origins returns the folders from which the checkout is looked for, upwards. One
// that cannot be told is left out.
func searchRoots() (folders []string) {
	if dir, err := os.Getwd(); err == nil {
		folders = append(folders, dir)
	}
	if program, err := os.Executable(); err == nil {
		folders = append(folders, filepath.Dir(program))
	}
	return folders
}
