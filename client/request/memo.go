package request

import (
	"bytes"
	"crypto/sha256"

	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/ethereum/go-ethereum/common"
)

// Memo returns the memo with which an ordinary Tempo transfer pays the request that has a note. It is the zero-padded
// text if that has at most 32 bytes, and otherwise its SHA-256.
func Memo(note string) (memo common.Hash) { return invoice.Memos(note)[0] }

// NoteHashOf returns the SHA-256 of the note that a memo refers to, or zero for an empty memo. Wallets pad a text on
// either side. A memo that is not a text is taken to be the hash itself.
func NoteHashOf(memo common.Hash) common.Hash {
	text := bytes.Trim(memo[:], "\x00")
	if len(text) == 0 || checkNote(string(text)) != nil {
		return memo
	}
	return sha256.Sum256(text)
}
