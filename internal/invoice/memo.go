package invoice

import (
	"crypto/sha256"

	"github.com/ethereum/go-ethereum/common"
)

// Memos returns the memos with which an ordinary transfer can name an invoice, starting with the preferred one: the
// number followed by zeros, the number preceded by zeros, and its SHA-256. A number that does not fit has only the hash.
func Memos(number string) [3]common.Hash {
	hash := common.Hash(sha256.Sum256([]byte(number)))
	if len(number) > common.HashLength {
		return [3]common.Hash{hash, hash, hash}
	}
	var text common.Hash
	copy(text[:], number)
	return [3]common.Hash{text, common.BytesToHash([]byte(number)), hash}
}
