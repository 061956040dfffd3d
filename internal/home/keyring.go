package home

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/google/uuid"
	"github.com/ipfs/go-log/v2"
	"golang.org/x/crypto/scrypt"
)

var logger = log.Logger("allegro/daemon")

// Keyring opens and adds the accounts in keystore/ with one password. It is safe for concurrent use.
//
// Accounts of the same cost share a salt, so one run of scrypt opens all of them. Separate salts would add no protection:
// the accounts share the password, which can be guessed against any one file.
type Keyring struct {
	home     *Home
	password string

	mu      sync.Mutex
	files   map[common.Address]string // nil until the directory was read
	derived map[derivation][]byte     // at most one entry for each file
	next    map[bool]derivation       // for new accounts, by the argument light of Add
}

// Keyring returns access to the home's accounts. The password is checked when an account is opened or added.
func (h *Home) Keyring(password string) *Keyring {
	return &Keyring{home: h, password: password, derived: make(map[derivation][]byte), next: make(map[bool]derivation)}
}

// Key decrypts an account, which another process may have added in the meantime.
func (k *Keyring) Key(address common.Address) (_ *ecdsa.PrivateKey, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.files[address] == "" {
		if k.files, err = k.home.accountFiles(); err != nil {
			return nil, err
		}
	}
	if k.files[address] == "" {
		return nil, k.home.missingAccount(address)
	}
	a, err := k.open(address)
	return a.key, err
}

// openedAccount is a decrypted file of keystore/.
type openedAccount struct {
	key  *ecdsa.PrivateKey
	file *keyFile // nil if the file has another form
	slow bool     // the derived key did not open it, so DecryptKey was used
}

// open decrypts a listed account. The caller holds mu.
func (k *Keyring) open(address common.Address) (a openedAccount, err error) {
	path := k.files[address]
	data, err := ReadPrivate(path)
	if err != nil {
		return a, fmt.Errorf("account: %w", err)
	}
	if a.file = parseKeyFile(data); a.file != nil {
		derived, err := k.derive(a.file.derivation())
		if err != nil {
			return openedAccount{}, fmt.Errorf("account %s: is not a keystore v3 file: %w", path, err)
		}
		a.key = a.file.decrypt(derived)
	}
	if a.slow = a.key == nil; a.slow {
		if a.key, err = DecryptKey(data, k.password); err != nil {
			return openedAccount{}, fmt.Errorf("account %s: %w", path, err)
		}
	}
	if crypto.PubkeyToAddress(a.key.PublicKey) != address {
		return openedAccount{}, fmt.Errorf("account %s contains the key of a different account: restore the file", path)
	}
	return a, nil
}

// derive runs scrypt, once for each derivation. The caller holds mu.
func (k *Keyring) derive(d derivation) ([]byte, error) {
	if derived, ok := k.derived[d]; ok {
		return derived, nil
	}
	derived, err := scrypt.Key([]byte(trimBOM(k.password)), d.salt[:], d.cost.n, scryptR, d.cost.p, derivedLength)
	if err == nil {
		k.derived[d] = derived
	}
	return derived, err
}

// byAge returns the listed accounts sorted by file name, which is the order of creation. The caller holds mu.
func (k *Keyring) byAge() []common.Address {
	return slices.SortedFunc(maps.Keys(k.files), func(a, b common.Address) int { return cmp.Compare(k.files[a], k.files[b]) })
}

// all decrypts all accounts, oldest first. If convert is set, it rewrites each file that has a salt of its own, with
// the same cost and the salt of the oldest file of that cost. Every file is replaced atomically, so an interrupted
// conversion loses nothing and continues at the next call.
func (k *Keyring) all(ctx context.Context, convert bool) (keys []*ecdsa.PrivateKey, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.files, err = k.home.accountFiles(); err != nil {
		return nil, err
	}
	shared, announced := make(map[KDF]derivation), false
	for _, address := range k.byAge() {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		a, err := k.open(address)
		if err != nil {
			return nil, err
		}
		keys = append(keys, a.key)
		if a.file == nil || !convert {
			continue
		}
		own := a.file.derivation()
		if _, ok := shared[own.cost]; !ok {
			shared[own.cost] = own
		}
		if own == shared[own.cost] && !a.slow {
			continue
		}
		if !announced {
			announced = true
			logger.Infow("converting the accounts to a shared salt, so that later starts are fast", "accounts", len(k.files)-len(keys)+1)
		}
		if err := k.rewrite(address, &a, shared[own.cost]); err != nil {
			convert = false // the directory may be read-only
			logger.Warnw("converting an account failed, so the next start is slow too", "error", err)
		}
	}
	return keys, nil
}

// rewrite replaces an account's file. The caller holds mu.
func (k *Keyring) rewrite(address common.Address, a *openedAccount, d derivation) error {
	data, err := k.encrypt(a.key, a.file.ID, d)
	if err != nil {
		return err
	}
	return WriteFile(k.files[address], data, 0o600)
}

// encrypt returns the file of a key, after checking that it decrypts. The caller holds mu.
func (k *Keyring) encrypt(key *ecdsa.PrivateKey, id uuid.UUID, d derivation) ([]byte, error) {
	derived, err := k.derive(d)
	if err != nil {
		return nil, fmt.Errorf("encrypting account: %w", err)
	}
	data, err := encodeKeyFile(key, id, d, derived)
	if err != nil {
		return nil, err
	}
	if f := parseKeyFile(data); f != nil {
		if decrypted := f.decrypt(derived); decrypted != nil && bytes.Equal(crypto.FromECDSA(decrypted), crypto.FromECDSA(key)) {
			return data, nil
		}
	}
	return nil, errors.New("encrypting account: the result does not decrypt")
}

// Add stores a key. The password must open the home's other accounts, because the configuration names only one password
// file. The key is encrypted at their cost, unless light selects [LightKDF]. The error wraps [ErrKeyExists] if the
// account is already there.
func (k *Keyring) Add(key *ecdsa.PrivateKey, light bool) (common.Address, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	address := crypto.PubkeyToAddress(key.PublicKey)
	d, chosen := k.next[light]
	if !chosen {
		var err error
		if d, err = k.chooseDerivation(light); err != nil {
			return address, err
		}
		k.next[light] = d
	}
	if path, exists := k.files[address]; exists {
		return address, fmt.Errorf("account %s %w", path, ErrKeyExists)
	}
	data, err := k.encrypt(key, uuid.New(), d)
	if err != nil {
		return address, err
	}
	path, err := k.home.writeAccount(address, data)
	if err == nil {
		k.files[address] = path
	}
	return address, err
}

// chooseDerivation checks the password and returns the derivation for new accounts: that of the oldest or the newest
// account if it has the right cost, and otherwise a new one. The caller holds mu.
func (k *Keyring) chooseDerivation(light bool) (d derivation, err error) {
	if k.files, err = k.home.accountFiles(); err != nil {
		return d, err
	}
	cost, accounts := StandardKDF, k.byAge()
	if light {
		cost = LightKDF
	}
	if len(accounts) == 0 {
		return newDerivation(cost), nil
	}
	oldest, err := k.open(accounts[0])
	if err != nil {
		return d, fmt.Errorf("all accounts in a home share one password: %w", err)
	}
	if oldest.file != nil && (!light || oldest.file.derivation().cost == cost) {
		return oldest.file.derivation(), nil
	}
	data, err := ReadPrivate(k.files[accounts[len(accounts)-1]])
	if err != nil {
		return d, fmt.Errorf("account: %w", err)
	}
	if newest := parseKeyFile(data); newest != nil && newest.derivation().cost == cost {
		return newest.derivation(), nil
	}
	return newDerivation(cost), nil
}
