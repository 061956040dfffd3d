package home

import (
	"bytes"
	"crypto/ecdsa"
	"encoding/hex"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/ethereum/go-ethereum/crypto"
)

// ReadAccountFile reads an account's key from a private file that holds either 64 hex digits or a keystore v3 document. It
// calls password only for a keystore document.
func ReadAccountFile(path string, password func() (string, error)) (*ecdsa.PrivateKey, error) {
	data, err := ReadPrivate(path)
	if err != nil {
		return nil, fmt.Errorf("account file: %w", err)
	}
	if data, err = strict.Text(data); err != nil {
		return nil, fmt.Errorf("account file %s %w", path, err)
	}
	if data = bytes.TrimSpace(data); bytes.HasPrefix(data, []byte("{")) {
		secret, err := password()
		if err != nil {
			return nil, err
		}
		key, err := DecryptKey(data, secret)
		if err != nil {
			return nil, fmt.Errorf("account file %s: %w", path, err)
		}
		return key, nil
	}
	// The errors of the decoders are dropped, because they could reveal part of the key.
	raw, err := hex.DecodeString(string(bytes.TrimPrefix(data, []byte("0x"))))
	if err != nil || len(raw) != 32 {
		return nil, fmt.Errorf("account file %s contains neither a key (64 hex digits) nor a keystore v3 document", path)
	}
	key, err := crypto.ToECDSA(raw)
	if err != nil {
		return nil, fmt.Errorf("account file %s does not contain a valid secp256k1 key", path)
	}
	return key, nil
}
