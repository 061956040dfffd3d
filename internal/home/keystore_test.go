package home

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/accounts/keystore"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// newAccount creates an account and returns its address and path.
func newAccount(t *testing.T, h *Home, password string) (common.Address, string) {
	t.Helper()
	address, err := h.NewAccount(password, LightKDF)
	require.NoError(t, err)
	path, err := h.accountPath(address)
	require.NoError(t, err)
	return address, path
}

func TestAccountRefuses(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	unknown := common.HexToAddress("0x17605184e34932acec2f404573fdfe7b831c54a9")
	_, err := h.AccountKey(unknown, "secret")
	wantError(t, err, ErrNoKey, unknown.Hex(), "allegro account import")
	_, err = h.AccountFile(unknown)
	wantError(t, err, ErrNoKey)

	address, path := newAccount(t, h, "secret")
	_, err = h.AccountKey(address, "Secret")
	wantError(t, err, ErrWrongPassword, path)

	// A file whose address field names another account.
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	renamed := filepath.Join(h.Dir(), storeName, "renamed")
	writePrivate(t, renamed, []byte(strings.ReplaceAll(string(data), strings.ToLower(address.Hex()[2:]), strings.ToLower(unknown.Hex()[2:]))))
	_, err = h.AccountKey(unknown, "secret")
	wantError(t, err, nil, renamed, "contains the key of a different account")

	require.NoError(t, os.Chmod(path, 0o644))
	_, err = h.AccountKey(address, "secret")
	wantError(t, err, nil, "has mode 0644, others can read it")

	require.NoError(t, os.RemoveAll(filepath.Join(h.Dir(), storeName)))
	_, err = h.Accounts()
	wantError(t, err, os.ErrNotExist, "keystore")
}

// bom is the byte-order mark that some editors add.
const bom = "\ufeff"

// Account files and password files may have a byte-order mark.
func TestFilesOfAccountsMayBeginWithAByteOrderMark(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	address, path := newAccount(t, h, "secret")
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	writePrivate(t, path, append([]byte(bom), data...))
	if all, err := h.Accounts(); err != nil || len(all) != 1 || all[0] != address {
		t.Errorf("accounts are %v, %v", all, err)
	}
	passwordFile := filepath.Join(h.Dir(), keysName, "marked")
	writePrivate(t, passwordFile, []byte(bom+"secret\r\n"))
	marked, err := ReadPassword(passwordFile)
	require.NoError(t, err)
	if _, err := h.AccountKey(address, marked); err != nil {
		t.Errorf("with a mark before the password: %v", err)
	}
	// Other wallets use the password without the mark.
	key, err := crypto.GenerateKey()
	require.NoError(t, err)
	if data, err = EncryptKey(key, marked, RandomKDF); err != nil {
		t.Fatal(err)
	}
	if _, err := DecryptKey(data, "secret"); err != nil {
		t.Errorf("without the mark: %v", err)
	}
	// An account from a version that kept the mark in the password.
	old, err := keystore.EncryptKey(&keystore.Key{PrivateKey: key}, marked, RandomKDF.n, RandomKDF.p)
	require.NoError(t, err)
	if _, err := DecryptKey(old, marked); err != nil {
		t.Errorf("an old account: %v", err)
	}
	// An account from a version that read UTF-16 as raw bytes.
	passwordFile = filepath.Join(h.Dir(), keysName, "wide")
	writePrivate(t, passwordFile, []byte("\xff\xfes\x00e\x00c\x00r\x00e\x00t\x00\r\x00\n\x00"))
	wide, err := ReadPassword(passwordFile)
	require.NoError(t, err)
	older, err := keystore.EncryptKey(&keystore.Key{PrivateKey: key}, "\xff\xfes\x00e\x00c\x00r\x00e\x00t\x00\r\x00", RandomKDF.n, RandomKDF.p)
	require.NoError(t, err)
	for name, file := range map[string][]byte{"an account": data, "an older account": older} {
		if _, err := DecryptKey(file, wide); err != nil {
			t.Errorf("%s with a password in UTF-16: %v", name, err)
		}
	}
	if _, err := DecryptKey(older, "secret "); !errors.Is(err, ErrWrongPassword) || !strings.Contains(err.Error(), "trailing spaces") {
		t.Errorf("with a trailing space: %v", err)
	}
	if _, err := DecryptKey(old, bom+"other"); !errors.Is(err, ErrWrongPassword) {
		t.Errorf("with a wrong password: %v", err)
	}
}

func TestImportAccount(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	key, err := crypto.HexToECDSA("ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80")
	require.NoError(t, err)
	address, err := h.ImportAccount(key, "secret", LightKDF)
	if err != nil || address != common.HexToAddress("0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266") {
		t.Errorf("imported %s, %v", address, err)
	}
	_, err = h.ImportAccount(key, "secret", LightKDF)
	wantError(t, err, ErrKeyExists)
	if got, err := h.AccountKey(address, "secret"); err != nil || !got.Equal(key) {
		t.Errorf("the key in the home is another one: %v", err)
	}
}

func TestPassword(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	path := filepath.Join(h.Dir(), passwordFile)
	if got := h.PasswordPath(); got != path {
		t.Errorf("the password is in %s", got)
	}
	_, ok, err := h.Password()
	wantError(t, err, os.ErrNotExist, path, "keystore.password_file")
	if ok {
		t.Error("there is a password without a file")
	}
	writePrivate(t, path, []byte("correct horse\nbattery\n"))
	if got, ok, err := h.Password(); got != "correct horse" || !ok || err != nil {
		t.Errorf("%q %v %v", got, ok, err)
	}
	h.Config().Keystore.PasswordFile = "/run/secrets/password"
	if got := h.PasswordPath(); got != "/run/secrets/password" {
		t.Errorf("the password is in %s", got)
	}
	h.Config().Keystore.PasswordFile = ""
	if got, ok, err := h.Password(); got != "" || ok || err != nil {
		t.Errorf("%q %v %v", got, ok, err)
	}
}

func TestReadPassword(t *testing.T) {
	path := filepath.Join(t.TempDir(), "password")
	for text, want := range map[string]string{"a": "a", "a\n": "a", "a\r\n": "a", " a \nb": " a ", "ä\n\n": "ä"} {
		writePrivate(t, path, []byte(text))
		if got, err := ReadPassword(path); got != want || err != nil {
			t.Errorf("%q is read as %q, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "\n", "\r\nsecret"} {
		writePrivate(t, path, []byte(text))
		_, err := ReadPassword(path)
		wantError(t, err, nil, "the first line of "+path+" is empty")
	}
	writePrivate(t, path, []byte("secret"))
	require.NoError(t, os.Chmod(path, 0o644))
	_, err := ReadPassword(path)
	wantError(t, err, nil, "password file", "has mode 0644, others can read it")
	if strings.Contains(err.Error(), "secret") {
		t.Error("the error contains the password")
	}
}
