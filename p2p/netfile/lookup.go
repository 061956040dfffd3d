package netfile

import (
	"fmt"
	"strings"

	"github.com/ethereum/go-ethereum/common"
)

// String describes the network for a banner or a log line: its name, its chain and the start of its digest.
func (f *File) String() string {
	digest := f.Digest()
	return fmt.Sprintf("%s (chain %d, digest 0x%x…)", f.Name, f.Chain.ID, digest[:4])
}

// MembersOf returns a committee's members by signer index, or nil if the file has no committee with that id. It
// recomputes the committees' ids, so keep its result instead of calling [File.Member] in a loop. The caller owns the
// slice, but not the address lists in it.
func (f *File) MembersOf(committeeID common.Hash) []Member {
	for _, c := range f.AllCommittees() {
		committee, err := f.committee(c)
		if err == nil && committee.ID() == committeeID {
			return bySigner(c.Members)
		}
	}
	return nil
}

// Member returns the member of a committee at a signer index.
func (f *File) Member(committeeID common.Hash, index int) (Member, bool) {
	members := f.MembersOf(committeeID)
	if index < 0 || index >= len(members) {
		return Member{}, false
	}
	return members[index], true
}

// MemberName returns the name of the member at a signer index, or a name like "member 3" if the file does not have it.
func (f *File) MemberName(committeeID common.Hash, index int) string {
	if m, ok := f.Member(committeeID, index); ok {
		return m.Name
	}
	return fmt.Sprintf("member %d", index)
}

// AssetNamed returns the asset with the given symbol or address, or the first asset if text is empty. If none matches,
// the error lists the symbols.
func (f *File) AssetNamed(text string) (Asset, error) {
	if text == "" {
		return f.Assets[0], nil
	}
	if a, ok := f.AssetBySymbol(text); ok {
		return a, nil
	}
	var address Address
	if address.UnmarshalText([]byte(text)) == nil {
		if a, ok := f.AssetByAddress(common.Address(address)); ok {
			return a, nil
		}
	}
	var symbols []string
	for _, a := range f.Assets {
		symbols = append(symbols, a.Symbol)
	}
	return Asset{}, fmt.Errorf("asset %q is not in the network file: it has %s", text, strings.Join(symbols, ", "))
}

// AssetBySymbol returns the asset with the given symbol, ignoring case and surrounding white space.
func (f *File) AssetBySymbol(symbol string) (Asset, bool) {
	symbol = strings.TrimSpace(symbol)
	for _, a := range f.Assets {
		if strings.EqualFold(a.Symbol, symbol) {
			return a, true
		}
	}
	return Asset{}, false
}

// AssetByAddress returns the asset with the given contract address.
func (f *File) AssetByAddress(address common.Address) (Asset, bool) {
	for _, a := range f.Assets {
		if a.Address == Address(address) {
			return a, true
		}
	}
	return Asset{}, false
}
