package request

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/allegro-p2p/allegro/internal/printable"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

const (
	// MaxLength bounds a URI, in bytes. No valid request is longer, and a QR code holds 2,953.
	MaxLength = 2048
	// MaxNote bounds a note, in bytes of UTF-8.
	MaxNote = 140
	// MaxPeers bounds the peers of a request, because each one enlarges the QR code.
	MaxPeers = 4

	// maxAmountBits is the protocol's bound on amounts.
	maxAmountBits = 128
	// maxExpires is the end of the year 9999, the last time that RFC 3339 can represent.
	maxExpires = 253_402_300_799
)

// Request is a payment request. The results of [Parse] are valid; check any other with [Request.Validate].
type Request struct {
	Network common.Hash    // digest of the network file
	Payee   common.Address // account to be paid
	Asset   common.Address // token to be paid in
	Amount  uint256.Int    // token units, at least 1 and below 2^128
	Note    string         // at most MaxNote bytes of printable text; empty for none
	Expires uint64         // chain time at which it expires, in seconds; 0 for never
	Peers   []string       // multiaddrs with /p2p/ through which the payer can reach the network
}

// The query's keys, in their required order.
const (
	keyNetwork = "network"
	keyAsset   = "asset"
	keyAmount  = "amount"
	keyNote    = "note"
	keyExpires = "expires"
	keyPeer    = "peer"
)

var keys = []string{keyNetwork, keyAsset, keyAmount, keyNote, keyExpires, keyPeer}

// scheme starts every URI.
const scheme = "allegro:"

// String returns the canonical URI, which identifies the request. [Parse] turns it back into r if r is valid, and fails
// otherwise. A URI that has lost its end can be another valid request, so prefer to give payers a [Link].
func (r *Request) String() string {
	var b strings.Builder
	b.WriteString(scheme + r.Payee.Hex())
	separator := byte('?')
	add := func(key, value string) {
		b.WriteByte(separator)
		b.WriteString(key + "=")
		escape(&b, value)
		separator = '&'
	}
	add(keyNetwork, hex.EncodeToString(r.Network[:]))
	add(keyAsset, r.Asset.Hex())
	add(keyAmount, r.Amount.Dec())
	if r.Note != "" {
		add(keyNote, r.Note)
	}
	if r.Expires != 0 {
		add(keyExpires, strconv.FormatUint(r.Expires, 10))
	}
	for _, peer := range r.Peers {
		add(keyPeer, peer)
	}
	return b.String()
}

// Validate returns the first problem in r.
func (r *Request) Validate() error {
	if err := r.check(); err != nil {
		return fmt.Errorf("payment request: %w", err)
	}
	return nil
}

// check is Validate without the error prefix.
func (r *Request) check() error {
	switch {
	case r.Amount.IsZero():
		return errors.New("amount is 0: ask for at least 1 token unit")
	case r.Amount.BitLen() > maxAmountBits:
		return fmt.Errorf("amount is too large: it must be below 2^%d units", maxAmountBits)
	case r.Expires > maxExpires:
		return fmt.Errorf("expires is %d: it must be at most %d, the end of the year 9999", r.Expires, uint64(maxExpires))
	case len(r.Peers) > MaxPeers:
		return fmt.Errorf("it has %d peers: it must have at most %d", len(r.Peers), MaxPeers)
	}
	if err := checkNote(r.Note); err != nil {
		return err
	}
	for i, peer := range r.Peers {
		if _, err := parsePeer(peer); err != nil {
			return err
		}
		for _, before := range r.Peers[:i] {
			if before == peer {
				return fmt.Errorf("peer %s appears twice", peer)
			}
		}
	}
	return nil
}

func checkNote(note string) error { return checkText("note", note, MaxNote) }

// checkText refuses a text that is too long or has characters that could hide or disguise text on a screen.
func checkText(what, text string, maxBytes int) error {
	if len(text) > maxBytes {
		return fmt.Errorf("%s has %d bytes: it must be at most %d", what, len(text), maxBytes)
	}
	if !utf8.ValidString(text) {
		return errors.New(what + " is not UTF-8")
	}
	for _, c := range text {
		if !printable.Rune(c) {
			return fmt.Errorf("%s has the character %U, which is not printable: leave it out", what, c)
		}
	}
	return nil
}
