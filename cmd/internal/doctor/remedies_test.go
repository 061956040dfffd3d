//go:build e2e

package doctor

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/stretchr/testify/require"
)

// Applying the remedy for a finding about keys or permissions clears the finding.
func TestHomeFindingRemediesWork(t *testing.T) {
	h, err := home.Create(filepath.Join(t.TempDir(), "home"), home.DefaultConfig(p2p.RoleValidator))
	require.NoError(t, err)
	newAccount := func() { // as allegro account new --use does
		account, err := h.NewAccount("secret", home.RandomKDF)
		require.NoError(t, err)
		h.Config().Validator.Sponsor = netfile.Address(account)
	}
	must := func(err error) { require.NoError(t, err) }
	must(h.SavePassword("secret"))
	newAccount()
	copied := filepath.Join(t.TempDir(), "copy")
	away := func(path string) { must(os.Rename(path, copied)) }
	back := func(path string) { must(os.Rename(copied, path)) }
	for _, tt := range []struct {
		remedy      string
		damage, fix func()
	}{
		{"restore it from a backup, or", func() { away(h.IdentityPath()) }, func() { back(h.IdentityPath()) }},
		{"or create one with allegro key new --kind p2p", func() { must(os.Remove(h.IdentityPath())) }, func() { _, err := h.NewIdentity(); must(err) }},
		{"put it back if it was moved", func() { away(h.VoteKeyPath()) }, func() { back(h.VoteKeyPath()) }},
		{"allegro account new --use", func() { h.Config().Validator.Sponsor = netfile.Address{} }, newAccount},
		{"restore the account's file in keystore/", func() { away(filepath.Join(h.Dir(), "keystore")) }, func() { back(filepath.Join(h.Dir(), "keystore")) }},
		{"or correct the password", func() { must(os.WriteFile(h.PasswordPath(), []byte("guess"), 0o600)) }, func() { must(os.WriteFile(h.PasswordPath(), []byte("secret"), 0o600)) }},
		{"write the password to the file given by keystore.password_file, with mode 0600", func() { must(os.Remove(h.PasswordPath())) }, func() { must(h.SavePassword("secret")) }},
		{"set keystore.password_file to a file with mode 0600", func() { h.Config().Keystore.PasswordFile = "" }, func() { h.Config().Keystore.PasswordFile = "keys/password" }},
		{"chmod 600 " + h.VoteKeyPath(), func() { must(os.Chmod(h.VoteKeyPath(), 0o644)) }, func() { must(os.Chmod(h.VoteKeyPath(), 0o600)) }},
		{"chmod 700 " + h.Dir(), func() { must(os.Chmod(h.Dir(), 0o755)) }, func() { must(os.Chmod(h.Dir(), 0o700)) }},
	} {
		remedies := func() (all string) {
			for _, f := range append(Keys(measureKeys(h), ""), Permissions(measurePermissions(h))...) {
				if f.Remedy != nil {
					all += *f.Remedy + "\n"
				}
			}
			return all
		}
		tt.damage()
		require.Contains(t, remedies(), tt.remedy)
		tt.fix()
		require.Empty(t, remedies(), tt.remedy)
	}
}
