package contacts

import (
	"bytes"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/ethereum/go-ethereum/common"
	"github.com/pelletier/go-toml/v2"
)

// Parse parses a contacts file. An error includes the line number.
//
// It parses each line separately, because the TOML parser compares each key with all earlier ones, which takes seconds
// for an exchange's customer list.
func Parse(data []byte) (Book, error) {
	data, err := strict.Text(data)
	if err != nil {
		return Book{}, err
	}
	accounts, at, number := make(map[string]common.Address), make(map[string]int), 0
	for line := range bytes.Lines(data) {
		number++
		var read map[string]netfile.Address
		line = bytes.TrimRight(line, "\r\n")
		if err := toml.Unmarshal(line, &read); err != nil {
			return Book{}, fmt.Errorf("line %d: expected an entry like bob = \"0x…\", with quotes around a name that has characters other than A-Z, a-z, 0-9, - and _: %w", number, strict.Reason(line, err))
		}
		for name, address := range read {
			if before, taken := at[name]; taken {
				return Book{}, fmt.Errorf("line %d: %q is already defined in line %d: remove one of the two", number, name, before)
			}
			accounts[name], at[name] = common.Address(address), number
		}
	}
	return New(accounts), nil
}

// Encode returns the contents of the book's file. It fails if two names have the same [Key].
func (b Book) Encode() ([]byte, error) {
	for _, similar := range b.similar {
		if len(similar) > 1 {
			return nil, fmt.Errorf("the account names %q and %q are too similar: a payment could go to the wrong one", similar[0], similar[1])
		}
	}
	lines := make(map[string]string, len(b.accounts))
	for name, account := range b.accounts {
		lines[name] = account.Hex()
	}
	data, err := toml.Marshal(lines)
	if err != nil {
		return nil, fmt.Errorf("encoding account names: %w", err)
	}
	return data, nil
}
