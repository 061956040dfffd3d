package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"unicode/utf16"

	"github.com/allegro-p2p/allegro/client/webhook"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/localchain"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// encodings returns a text in the encodings that editors and shells produce, by name.
func encodings(text []byte) map[string][]byte {
	windows := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(string(text))) {
		windows = append(windows, byte(unit), byte(unit>>8))
	}
	return map[string][]byte{"as it is": text, "with a byte-order mark": append([]byte("\ufeff"), text...), "as UTF-16": windows}
}

// Every file that a command reads is accepted in each of these encodings. Contacts and payment requests have the same
// test in their own packages.
func TestFilesAreReadAsTheyAreSaved(t *testing.T) {
	s := newScene(t)
	network := s.networkPath(t)
	for how, data := range encodings(s.file(t)) {
		path := write(t, "qc.json", data)
		command(t, nil, "qc", "verify", "--network", network, path).expect(t, cli.ExitOK, "VALID")
		command(t, nil, "qc", "inspect", path).expect(t, cli.ExitOK, s.tx.ID().Hex())
		if t.Failed() {
			t.Fatalf("QC %s", how)
		}
	}
	damaged := write(t, "qc.json", []byte("{\"\xff\": 1}"))
	command(t, nil, "qc", "verify", "--network", network, damaged).expect(t, cli.ExitVerify, "is not saved as UTF-8")
	command(t, nil, "qc", "inspect", damaged).expect(t, cli.ExitUsage, "is not saved as UTF-8")

	key, sponsor := netfile.Key{1}, netfile.Address{2}
	self, err := json.Marshal(api.Self{Schema: api.SelfSchema, Name: "dave", Role: p2p.RoleValidator, ValidatorKey: &key, Account: &sponsor})
	require.NoError(t, err)
	for how, data := range encodings(self) {
		next, err := draft.ForProposal(&s.network, nil)
		require.NoError(t, err)
		require.NoError(t, next.Replace("dave", write(t, "dave.json", data)), how)
		require.True(t, slices.ContainsFunc(next.Members, func(m netfile.Member) bool { return m.Key == key }), how)
	}
	for how, data := range encodings(fmt.Appendf(nil, "{%q: {%q: \"5\"}}", tempo.PathUSD, aliceText)) {
		alloc, err := localchain.ReadAlloc(write(t, "alloc.json", data))
		require.NoError(t, err, how)
		require.Len(t, alloc[tempo.PathUSD], 1)
	}

	h := t.TempDir() + "/alice"
	command(t, nil, "init", "--role", "client", "--home", h, "--light-kdf").expect(t, cli.ExitOK)
	const digits = "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"
	for _, prefix := range []string{"", "0x"} {
		for how, data := range encodings([]byte(prefix + digits + "\r\n")) {
			key, err := home.ReadAccountFile(write(t, "key.txt", data), nil)
			require.NoError(t, err, "%s%s", prefix, how)
			require.Equal(t, digits, fmt.Sprintf("%x", crypto.FromECDSA(key)))
		}
	}

	account, err := crypto.HexToECDSA(digits)
	require.NoError(t, err)
	encrypted, err := home.EncryptKey(account, "secret", home.RandomKDF)
	require.NoError(t, err)
	passwords := encodings([]byte("secret\r\n"))
	for how, data := range encodings(encrypted) {
		password, err := home.ReadPassword(write(t, "password.txt", passwords[how]))
		require.NoError(t, err, how)
		opened, err := home.DecryptKey(data, password)
		require.NoError(t, err, how)
		require.True(t, account.Equal(opened), how)
	}
	for how, data := range encodings([]byte("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\r\n")) {
		_, err := webhook.LoadSecret(write(t, "webhook.txt", data))
		require.NoError(t, err, how)
	}
	file, err := os.ReadFile(network)
	require.NoError(t, err)
	for how, data := range encodings(file) {
		_, err := netfile.Load(write(t, "network.toml", data))
		require.NoError(t, err, how)
	}
	for how, data := range encodings([]byte("[node]\r\nname = 'alice'\r\nrole = 'client'\r\n[[accept]]\r\nat = 'included'\r\n")) {
		opened, err := home.Open(filepath.Dir(write(t, "config.toml", data)), os.LookupEnv)
		require.NoError(t, err, how)
		require.NoError(t, opened.Validate(), how)
		require.Len(t, opened.Config().Accept, 1, how)
	}
	geth := write(t, "key.txt", []byte(digits))
	command(t, nil, "account", "import", "--home", h, "--light-kdf", geth).expect(t, cli.ExitOK, "imported account 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266")
}
