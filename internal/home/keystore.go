package home

import (
	"bytes"
	"crypto/ecdsa"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/ethereum/go-ethereum/accounts/keystore"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/google/uuid"
)

// ErrWrongPassword means that the password does not decrypt an account's file.
var ErrWrongPassword = errors.New("wrong password")

// KDF holds the scrypt parameters, which set the cost of guessing a password.
type KDF struct{ n, p int }

// StandardKDF (a second and 256 MiB) and LightKDF (a tenth of a second and 4 MiB, for accounts without real money) are
// go-ethereum's settings. RandomKDF costs almost nothing, and is for passwords that are as random as a key.
var (
	StandardKDF = KDF{keystore.StandardScryptN, keystore.StandardScryptP}
	LightKDF    = KDF{keystore.LightScryptN, keystore.LightScryptP}
	RandomKDF   = KDF{n: 2, p: 1}
)

// NewAccount generates an account and stores it in keystore/.
func (h *Home) NewAccount(password string, cost KDF) (common.Address, error) {
	key, err := crypto.GenerateKey()
	if err != nil {
		return common.Address{}, fmt.Errorf("generating account key: %w", err)
	}
	return h.ImportAccount(key, password, cost)
}

// ImportAccount stores a key in keystore/ with a new salt, which suits a home's first account; see [Keyring.Add] for
// further ones. The error wraps [ErrKeyExists] if the account is already there.
func (h *Home) ImportAccount(key *ecdsa.PrivateKey, password string, cost KDF) (common.Address, error) {
	address := crypto.PubkeyToAddress(key.PublicKey)
	if path, err := h.accountPath(address); err == nil {
		return address, fmt.Errorf("account %s %w", path, ErrKeyExists)
	}
	data, err := EncryptKey(key, password, cost)
	if err != nil {
		return address, err
	}
	_, err = h.writeAccount(address, data)
	return address, err
}

// writeAccount creates an account's file and returns its path.
func (h *Home) writeAccount(address common.Address, data []byte) (string, error) {
	name := fmt.Sprintf("UTC--%s--%s", time.Now().UTC().Format("2006-01-02T15-04-05.000000000Z"), hex.EncodeToString(address[:]))
	path := filepath.Join(h.dir, storeName, name)
	if err := writeNew(path, data, h.dir); err != nil {
		return "", fmt.Errorf("writing account: %w", err)
	}
	return path, nil
}

// EncryptKey encrypts a key in keystore v3 format.
func EncryptKey(key *ecdsa.PrivateKey, password string, cost KDF) ([]byte, error) {
	id, err := uuid.NewRandom()
	if err != nil {
		return nil, fmt.Errorf("encrypting account: %w", err)
	}
	data, err := keystore.EncryptKey(&keystore.Key{Id: id, Address: crypto.PubkeyToAddress(key.PublicKey), PrivateKey: key}, trimBOM(password), cost.n, cost.p)
	if err != nil {
		return nil, fmt.Errorf("encrypting account: %w", err)
	}
	return data, nil
}

// trimBOM removes the byte-order mark that some editors add to a password file. A typed password has none.
func trimBOM(password string) string { return strings.TrimPrefix(password, byteOrderMark) }

const byteOrderMark = "\ufeff"

// legacyPasswords returns the passwords that older versions derived from a file with a byte-order mark, and may have
// encrypted accounts with. They kept the mark, and read UTF-16 as raw bytes up to the newline.
func legacyPasswords(marked string) []string {
	var sixteen []byte
	for _, unit := range utf16.Encode([]rune(marked)) {
		sixteen = binary.LittleEndian.AppendUint16(sixteen, unit)
	}
	return []string{marked, string(sixteen) + "\r\x00", string(sixteen)}
}

// DecryptKey decrypts a keystore v3 file. The error wraps [ErrWrongPassword] if the password is wrong.
func DecryptKey(data []byte, password string) (_ *ecdsa.PrivateKey, err error) {
	// The library panics on a file whose parameters are missing or of another type.
	defer func() {
		if recover() != nil {
			err = errors.New("is not a keystore v3 file: its parameters are damaged")
		}
	}()
	if data, err = strict.Text(data); err != nil {
		return nil, err
	}
	key, err := keystore.DecryptKey(data, trimBOM(password))
	if trimBOM(password) != password {
		for _, old := range legacyPasswords(password) {
			if !errors.Is(err, keystore.ErrDecrypt) {
				break
			}
			key, err = keystore.DecryptKey(data, old)
		}
	}
	if errors.Is(err, keystore.ErrDecrypt) && strings.TrimSpace(password) != password {
		return nil, fmt.Errorf("%w: leading and trailing spaces are part of the password", ErrWrongPassword)
	}
	if errors.Is(err, keystore.ErrDecrypt) {
		return nil, ErrWrongPassword
	}
	if err != nil {
		return nil, fmt.Errorf("is not a keystore v3 file: %w", err)
	}
	return key.PrivateKey, nil
}

// AccountKey decrypts an account in keystore/.
func (h *Home) AccountKey(address common.Address, password string) (*ecdsa.PrivateKey, error) {
	return h.Keyring(password).Key(address)
}

// AccountFile returns the encrypted file of an account.
func (h *Home) AccountFile(address common.Address) ([]byte, error) {
	path, err := h.accountPath(address)
	if err != nil {
		return nil, err
	}
	return ReadPrivate(path)
}

// Accounts returns the accounts in keystore/ in ascending order.
func (h *Home) Accounts() ([]common.Address, error) {
	files, err := h.accountFiles()
	return slices.SortedFunc(maps.Keys(files), common.Address.Cmp), err
}

// accountPath returns the path of an account's file. The error wraps [ErrNoKey] if there is none.
func (h *Home) accountPath(address common.Address) (string, error) {
	files, err := h.accountFiles()
	if err != nil {
		return "", err
	}
	path, ok := files[address]
	if !ok {
		return "", h.missingAccount(address)
	}
	return path, nil
}

func (h *Home) missingAccount(address common.Address) error {
	return fmt.Errorf("account %s %w in %s: import it with allegro account import, or choose one listed by allegro account show", address, ErrNoKey, filepath.Join(h.dir, storeName))
}

// namedFile matches go-ethereum's file names, which end in the address. Using the name avoids reading what may be
// thousands of files.
var namedFile = regexp.MustCompile(`^UTC--[0-9TZ.-]+--([0-9a-f]{40})$`)

// accountFiles maps addresses to files in keystore/. The address comes from the file's name or, failing that, its
// content.
func (h *Home) accountFiles() (map[common.Address]string, error) {
	dir := filepath.Join(h.dir, storeName)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("keystore: %w", err)
	}
	out := make(map[common.Address]string)
	for _, e := range entries {
		if e.IsDir() || strings.HasPrefix(e.Name(), ".") {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if named := namedFile.FindStringSubmatch(e.Name()); named != nil {
			out[common.HexToAddress(named[1])] = path
			continue
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("keystore: %w", err)
		}
		var file struct {
			Address string `json:"address"`
		}
		if data, err = strict.Text(data); err != nil || json.Unmarshal(data, &file) != nil {
			continue // not an account file
		}
		if raw, err := hex.DecodeString(strings.TrimPrefix(file.Address, "0x")); err == nil && len(raw) == common.AddressLength {
			out[common.BytesToAddress(raw)] = path
		}
	}
	return out, nil
}

// Password reads the keystore password from the configured file. ok is false if no file is configured or the role has
// no accounts.
func (h *Home) Password() (password string, ok bool, err error) {
	path := h.PasswordPath()
	if path == "" || !h.config.uses("keystore") {
		return "", false, nil
	}
	password, err = ReadPassword(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: restore it, or set keystore.password_file to another file", err)
	}
	return password, err == nil, err
}

// SavePassword creates the configured password file, which must not exist.
func (h *Home) SavePassword(password string) error {
	if err := writeNew(h.PasswordPath(), []byte(password+"\n"), h.dir); err != nil {
		return fmt.Errorf("writing the password: %w", err)
	}
	return nil
}

// PasswordPath returns the path of the password file, or "" if none is configured.
func (h *Home) PasswordPath() string { return h.resolve(h.config.Keystore.PasswordFile) }

// ReadPassword returns the first line of a password file, which must not be empty. A UTF-16 file is converted to UTF-8
// and keeps its byte-order mark.
func ReadPassword(path string) (string, error) {
	data, err := ReadPrivate(path)
	if err != nil {
		return "", fmt.Errorf("password file: %w", err)
	}
	if bytes.HasPrefix(data, []byte{0xff, 0xfe}) || bytes.HasPrefix(data, []byte{0xfe, 0xff}) {
		text, err := strict.Text(data)
		if err != nil {
			return "", fmt.Errorf("password file: %s %w", path, err)
		}
		data = append([]byte(byteOrderMark), text...)
	}
	line, _, _ := strings.Cut(string(data), "\n")
	if line = strings.TrimSuffix(line, "\r"); trimBOM(line) == "" {
		return "", fmt.Errorf("password file: the first line of %s is empty: write the password there", path)
	}
	return line, nil
}
