package home

import (
	"context"
	"crypto/ecdsa"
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

func generateKey(t *testing.T) *ecdsa.PrivateKey {
	key, err := crypto.GenerateKey()
	require.NoError(t, err)
	return key
}

// separateAccounts adds accounts with one salt each, as earlier releases did.
func separateAccounts(t *testing.T, h *Home, n int, cost KDF) (accounts []common.Address) {
	for range n {
		address, err := h.NewAccount("secret", cost)
		require.NoError(t, err)
		accounts = append(accounts, address)
	}
	return accounts
}

// requireOpens opens all accounts, and returns how often scrypt ran.
func requireOpens(t *testing.T, h *Home, convert bool, want []common.Address) (runs int) {
	t.Helper()
	k := h.Keyring("secret")
	keys, err := k.all(t.Context(), convert)
	require.NoError(t, err)
	require.Len(t, keys, len(want))
	for i, address := range want {
		require.Equal(t, address, crypto.PubkeyToAddress(keys[i].PublicKey))
		other, err := keystore.DecryptKey(accountFile(t, h, address), "secret")
		require.NoError(t, err, "other wallets read the file")
		require.Equal(t, address, other.Address)
	}
	return len(k.derived)
}

func accountFile(t *testing.T, h *Home, address common.Address) []byte {
	data, err := h.AccountFile(address)
	require.NoError(t, err)
	return data
}

func TestAddedAccountsShareOneRunOfScrypt(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	accounts := separateAccounts(t, h, 1, RandomKDF)
	running := h.Keyring("secret")
	_, err := running.Key(accounts[0])
	require.NoError(t, err)
	ivs := make(map[string]bool)
	for range 2 {
		k := h.Keyring("secret")
		for range 3 {
			key := generateKey(t)
			address, err := k.Add(key, false)
			require.NoError(t, err)
			_, err = k.Add(key, false)
			require.ErrorIs(t, err, ErrKeyExists)
			accounts, ivs[string(parseKeyFile(accountFile(t, h, address)).Crypto.CipherParams.IV)] = append(accounts, address), true
		}
		require.Len(t, k.derived, 1)
	}
	require.Len(t, ivs, 6)
	require.Equal(t, 1, requireOpens(t, h, false, accounts))
	_, err = running.Key(accounts[6])
	require.NoError(t, err, "an account that another process has added")

	_, err = h.Keyring("other").Add(generateKey(t), false)
	require.ErrorIs(t, err, ErrWrongPassword)
}

// canceledAfter is a context that ends after some calls of Err.
type canceledAfter struct {
	context.Context
	calls int
}

func (c *canceledAfter) Err() error {
	if c.calls--; c.calls < 0 {
		return context.Canceled
	}
	return nil
}

func TestConversionResumesAndKeepsTheCost(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	costly := KDF{n: 4, p: 2}
	accounts := append(separateAccounts(t, h, 4, RandomKDF), separateAccounts(t, h, 2, costly)...)
	require.Equal(t, 6, requireOpens(t, h, false, accounts))
	_, err := h.Keyring("wrong").all(t.Context(), true)
	require.ErrorIs(t, err, ErrWrongPassword)
	require.Equal(t, 6, requireOpens(t, h, false, accounts), "nothing was converted so far")

	// A crash leaves some files converted, and a temporary file.
	_, err = h.Keyring("secret").all(&canceledAfter{t.Context(), 3}, true)
	require.ErrorIs(t, err, context.Canceled)
	writePrivate(t, filepath.Join(h.Dir(), storeName, ".new-1"), accountFile(t, h, accounts[3])[:100])
	require.Equal(t, 4, requireOpens(t, h, true, accounts))
	converted := accountFile(t, h, accounts[5])
	require.Equal(t, costly, parseKeyFile(converted).derivation().cost)
	require.Equal(t, 2, requireOpens(t, h, true, accounts), "one for each cost")
	require.Equal(t, converted, accountFile(t, h, accounts[5]))
}

// Another wallet's further fields may be encrypted with the derived key.
func TestConversionLeavesOtherFormsAlone(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	accounts := separateAccounts(t, h, 2, RandomKDF)
	path, err := h.accountPath(accounts[1])
	require.NoError(t, err)
	extended := strings.Replace(string(accountFile(t, h, accounts[1])), "{", `{"x-ethers":{"mnemonicCiphertext":"00"},`, 1)
	require.NoError(t, os.WriteFile(path, []byte(extended), 0o600))
	requireOpens(t, h, true, accounts)
	require.Equal(t, extended, string(accountFile(t, h, accounts[1])))
}
