package netfile

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
)

// changed lists the parts in which two files differ, including parts that only one has.
func changed(a, b *File) string {
	one, other := a.Parts(), b.Parts()
	var names []string
	for name := range one {
		if one[name] != other[name] {
			names = append(names, name)
		}
	}
	for name := range other {
		if _, both := one[name]; !both {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// Each value changes the digest of its own part, and no other.
func TestPartsCoverTheFile(t *testing.T) {
	if got := slices.Sorted(maps.Keys(sample().Parts())); !slices.Equal(got, []string{"assets", "committee/1", "committee/2", "fees", "limits", "network"}) {
		t.Fatalf("the sample has the parts %q", got)
	}
	for _, c := range []struct {
		part   string
		change func(*File)
	}{
		{"network", func(f *File) { f.Chain.ID++ }},
		{"network", func(f *File) { f.Chain.BlockTimeSeconds++ }},
		{"network", func(f *File) { f.Chain.FIFO = !f.Chain.FIFO }},
		{"assets", func(f *File) { f.Assets = f.Assets[:1] }},
		{"assets", func(f *File) { f.Assets[0].Decimals++ }},
		{"fees", func(f *File) { f.Fees.MaxFeePerGas = f.Fees.MaxFeePerGas[:1] }},
		{"fees", func(f *File) { f.Fees.FeeToken[0]++ }},
		{"limits", func(f *File) { f.Limits.SponsoredPerPayerPerHour++ }},
		{"committee/2", func(f *File) { f.Committees[1].Members[0].Weight++ }},
		{"committee/2", func(f *File) { f.Committees = f.Committees[:1] }},
		{"committee/1", func(f *File) { f.Committees[0].End-- }},
		{"", func(f *File) { f.Name = "another"; f.Committees[0].Members[0].Name = "another" }},
		{"", func(f *File) { slices.Reverse(f.Assets); slices.Reverse(f.Committees[1].Members) }},
	} {
		f := sample()
		c.change(f)
		if got := changed(sample(), f); got != c.part {
			t.Errorf("a change in %q changes the digests of %q", c.part, got)
		}
	}
}

// The digests are part of the protocol, and implementations in other languages must compute the same.
func TestPartsVector(t *testing.T) {
	have, err := json.MarshalIndent(sample().Parts(), "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	requireGolden(t, "testdata/parts.json", append(have, '\n'))
}
