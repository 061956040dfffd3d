package contacts

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// FileName is the file's name, as used in error messages.
const FileName = "contacts.toml"

// Book maps names to accounts. The zero value is empty.
type Book struct {
	accounts map[string]common.Address // by exact name
	similar  map[string][]string       // names by their Key
	names    map[common.Address]string // the alphabetically first name of each account
}

// New returns a book of the given names. It may contain names with the same [Key], which must then be typed exactly.
func New(accounts map[string]common.Address) Book {
	b := Book{accounts, make(map[string][]string), make(map[common.Address]string)}
	for _, name := range slices.Sorted(maps.Keys(accounts)) {
		key, account := Key(name), accounts[name]
		b.similar[key] = append(b.similar[key], name)
		if _, named := b.names[account]; !named && new(netfile.Address).UnmarshalText([]byte(name)) != nil { // a name that looks like an address is never displayed
			b.names[account] = name
		}
	}
	return b
}

// Key normalizes a name. Names that differ only in letter case, Unicode form or surrounding spaces have the same key,
// because people read them as the same name.
func Key(name string) string {
	return norm.NFKC.String(cases.Fold().String(norm.NFKC.String(strings.TrimSpace(name))))
}

// Resolve returns the account for a text. It tries, in order: an address, an exact name, and the only name with the
// same [Key]. An address must have its checksum, because money sent to a mistyped address is lost.
func (b Book) Resolve(text string) (common.Address, error) {
	var address netfile.Address
	err := address.UnmarshalText([]byte(text))
	if err == nil && address.String() == strings.TrimSpace(text) {
		return common.Address(address), nil
	}
	if a, ok := b.accounts[text]; ok {
		return a, nil
	}
	switch similar := b.similar[Key(text)]; {
	case len(similar) == 1:
		return b.accounts[similar[0]], nil
	case len(similar) > 1:
		lines := make([]string, len(similar))
		for i, name := range similar {
			lines[i] = fmt.Sprintf("%q is %s", name, b.accounts[name])
		}
		return common.Address{}, fmt.Errorf("%q matches several names in %s: %s: spell it exactly like one of them", text, FileName, strings.Join(lines, ", "))
	case err == nil:
		return common.Address{}, fmt.Errorf("address %s has no checksum, so a typo would go unnoticed: copy it in its mixed-case form, or give it a name in %s", text, FileName)
	case strings.HasPrefix(text, "0x"):
		return common.Address{}, err
	case len(b.accounts) == 0:
		return common.Address{}, fmt.Errorf("%q is neither an address nor a name: use 0x and 40 hex digits, or add the name to %s", text, FileName)
	}
	return common.Address{}, fmt.Errorf("%q is neither an address nor a name in %s, which lists %s", text, FileName, b.listNames())
}

// maxListed is the number of names that an error message lists.
const maxListed = 20

func (b Book) listNames() string {
	names := slices.Sorted(maps.Keys(b.accounts))
	if more := len(names) - maxListed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), more)
	}
	return strings.Join(names, ", ")
}

// Name returns the name of an account, or its address.
func (b Book) Name(a common.Address) string {
	if name, ok := b.names[a]; ok {
		return name
	}
	return a.Hex()
}
