//go:build e2e

package home

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

func TestAccounts(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	if all, err := h.Accounts(); len(all) > 0 || err != nil {
		t.Errorf("a new home has accounts %v, %v", all, err)
	}
	first, path := newAccount(t, h, "secret")
	second, _ := newAccount(t, h, "secret")
	if got := mode(t, path); got != 0o600 {
		t.Errorf("mode is %04o", got)
	}
	if name := filepath.Base(path); !strings.HasPrefix(name, "UTC--") || !strings.HasSuffix(name, strings.ToLower(first.Hex()[2:])) {
		t.Errorf("the file is called %s, other tools want UTC--TIME--ADDRESS", name)
	}
	// Other files in the keystore are ignored.
	writePrivate(t, filepath.Join(h.Dir(), storeName, "README"), []byte("hello"))
	writePrivate(t, filepath.Join(h.Dir(), storeName, "other.json"), []byte(`{"address":"12"}`))
	writePrivate(t, filepath.Join(h.Dir(), storeName, ".hidden"), []byte(`{"address":"17605184e34932acec2f404573fdfe7b831c54a9"}`))
	require.NoError(t, os.Mkdir(filepath.Join(h.Dir(), storeName, "old"), 0o700))
	all, err := h.Accounts()
	if err != nil || len(all) != 2 || all[0].Cmp(all[1]) >= 0 {
		t.Errorf("accounts are %v, %v", all, err)
	}
	for _, address := range []common.Address{first, second} {
		key, err := h.AccountKey(address, "secret")
		if err != nil || crypto.PubkeyToAddress(key.PublicKey) != address {
			t.Errorf("key of %s: %v", address, err)
		}
		data, err := h.AccountFile(address)
		require.NoError(t, err)
		if key, err := DecryptKey(data, "secret"); err != nil || crypto.PubkeyToAddress(key.PublicKey) != address {
			t.Errorf("file of %s: %v", address, err)
		}
	}
}

// A damaged file causes an error, never a panic.
func TestDecryptDamagedKey(t *testing.T) {
	key, err := crypto.GenerateKey()
	require.NoError(t, err)
	data, err := EncryptKey(key, "secret", LightKDF)
	require.NoError(t, err)
	if got, err := DecryptKey(data, "secret"); err != nil || !got.Equal(key) {
		t.Fatalf("the whole file: %v", err)
	}
	for _, text := range []string{"", "hello", "{}", "[]", "null", string(data[:len(data)/2])} {
		_, err := DecryptKey([]byte(text), "secret")
		wantError(t, err, nil, "is not a keystore v3 file")
	}
	for _, path := range [][]string{
		{"version"}, {"crypto"}, {"id"}, {"crypto", "kdf"}, {"crypto", "cipher"}, {"crypto", "mac"}, {"crypto", "kdfparams"},
		{"crypto", "kdfparams", "n"}, {"crypto", "kdfparams", "salt"}, {"crypto", "kdfparams", "dklen"}, {"crypto", "cipherparams", "iv"},
	} {
		for _, value := range []any{nil, "x", 0, -1, []int{}} {
			var doc map[string]any
			require.NoError(t, json.Unmarshal(data, &doc))
			table := doc
			for _, name := range path[:len(path)-1] {
				table = table[name].(map[string]any)
			}
			table[path[len(path)-1]] = value
			damaged, err := json.Marshal(doc)
			require.NoError(t, err)
			if _, err := DecryptKey(damaged, "secret"); err == nil {
				t.Errorf("%v = %v was accepted", path, value)
			}
		}
	}
}
