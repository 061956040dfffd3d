package request

import (
	"bytes"
	"crypto/sha256"

	"github.com/ethereum/go-ethereum/common"
)

// Memo is the memo by which an ordinary Tempo transfer names the request with a note: the note's text with
// zeros behind it if it has at most 32 bytes, else its SHA-256.
func Memo(note string) (memo common.Hash) {
	if len(note) > len(memo) {
		return sha256.Sum256([]byte(note))
	}
	copy(memo[:], note)
	return memo
}

// NoteHashOf is the SHA-256 of the note that a memo names, or zeros if there is no memo. Wallets put the zeros
// before a text or behind it. A memo that is no text is taken for the hash itself.
func NoteHashOf(memo common.Hash) common.Hash {
	text := bytes.Trim(memo[:], "\x00")
	if len(text) == 0 || checkNote(string(text)) != nil {
		return memo
	}
	return sha256.Sum256(text)
}
