package request

import (
	"crypto/ecdsa"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/crypto"
)

// These bounds, in bytes, let every link fit into a QR code.
const (
	maxShopName  = 64
	maxReturnURL = 200
)

// Shop describes a payee on the checkout page. Both fields are optional. The payee's signature proves that the payee
// chose them, not that they are true.
type Shop struct {
	Name      string // at most 64 bytes, of the characters that a note may have
	ReturnURL string // http or https, at most 200 bytes
}

// Validate returns the first problem in s.
func (s Shop) Validate() error {
	if err := checkText("the shop's name", s.Name, maxShopName); err != nil || s.ReturnURL == "" {
		return err
	}
	if err := checkURL(s.ReturnURL, maxReturnURL); err != nil {
		return err
	}
	return checkText("the return URL", s.ReturnURL, maxReturnURL)
}

// sign returns the payee's signature over the shop and one request.
func (s Shop) sign(r *Request, key *ecdsa.PrivateKey) ([]byte, error) {
	if err := s.Validate(); err != nil {
		return nil, fmt.Errorf("payment link: %w", err)
	}
	if crypto.PubkeyToAddress(key.PublicKey) != r.Payee {
		return nil, errors.New("payment link: the key is not the payee's")
	}
	return tx76.SignSecp256k1(fastpay.H("allegro/v1/shop", []byte(s.Name+"\n"+s.ReturnURL+"\n"+r.String())), key)
}
