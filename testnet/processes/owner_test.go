//go:build e2e

package processes

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/allegro-p2p/allegro/internal/home"
)

// Files that root creates for a testnet in another user's directory belong to that user.
func TestRootLeavesATestnetToTheOwnerOfItsFolder(t *testing.T) {
	const another = 65534
	if os.Geteuid() != 0 {
		t.Fatal("this test changes file owners: run it as root")
	}
	users := t.TempDir()
	if err := os.Chown(users, another, another); err != nil {
		t.Fatal(err)
	}
	n := &Net{dir: filepath.Join(users, "nets", "net"), state: state{ChainAddr: "127.0.0.1:1"}}
	if err := errors.Join(home.MakeFolder(n.dir), n.save()); err != nil {
		t.Fatal(err)
	}
	if err := n.chainProcess().start(t.Context(), "true"); err == nil {
		t.Error("a program that ends at once was started")
	}
	made := 0
	err := filepath.WalkDir(users, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		made++
		info, err := entry.Info()
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != another {
			t.Errorf("%s belongs to %s", path, home.Owner(info))
		}
		return err
	})
	if err != nil || made != 7 { // the directories users, nets, net and chain, testnet.json, the chain's log and its output
		t.Errorf("%d files and folders, %v", made, err)
	}
}
