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

// FileName is how the file is called, for messages.
const FileName = "contacts.toml"

// Book is what the lines of a file say. The zero value has none.
type Book struct {
	accounts map[string]common.Address // by name, as it is written
	similar  map[string][]string       // names by what is the same in all of them, see Key
	names    map[common.Address]string // of several the first
}

// New returns a book with names. Two that are alike can both be in it, and then have to be
// typed as they are written.
func New(accounts map[string]common.Address) Book {
	b := Book{accounts, make(map[string][]string), make(map[common.Address]string)}
	for _, name := range slices.Sorted(maps.Keys(accounts)) {
		key, account := Key(name), accounts[name]
		b.similar[key] = append(b.similar[key], name)
		if _, named := b.names[account]; !named && new(netfile.Address).UnmarshalText([]byte(name)) != nil { // an address names nobody but itself
			b.names[account] = name
		}
	}
	return b
}

// Key is the same for names that differ in letter case, in the Unicode form of their letters,
// or in spaces around them: people take these for one name.
func Key(name string) string {
	return norm.NFKC.String(cases.Fold().String(norm.NFKC.String(strings.TrimSpace(name))))
}

// Resolve returns the account that a text means: an address, which must have its checksum,
// since money that goes to a mistyped one is gone; the name exactly as a line has it; or the
// only name that is alike.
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

// maxTold is how many names a message lists.
const maxListed = 20

// some lists names.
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
