package netfile

import (
	"math"
	"strings"
	"testing"

	"github.com/holiman/uint256"
)

func TestFormatAmount(t *testing.T) {
	for _, c := range []struct {
		units    string
		decimals uint8
		want     string
	}{
		{"10500000", 6, "10.50"}, {"10000000", 6, "10.00"}, {"1", 6, "0.000001"}, {"0", 6, "0.00"},
		{"123456789", 6, "123.456789"}, {"120", 2, "1.20"}, {"5", 1, "0.5"}, {"50", 1, "5.0"}, {"7", 0, "7"}, {"0", 0, "0"},
		{"340282366920938463463374607431768211455", 38, "3.40282366920938463463374607431768211455"},
		{"340282366920938463463374607431768211455", 0, "340282366920938463463374607431768211455"},
	} {
		units := uint256.MustFromDecimal(c.units)
		got := FormatAmount(*units, c.decimals)
		if got != c.want {
			t.Errorf("%s units at %d decimals: %q, want %q", c.units, c.decimals, got, c.want)
		}
		back, err := ParseAmount(got, c.decimals)
		if err != nil || !back.Eq(units) {
			t.Errorf("%q at %d decimals is read as %s: %v", got, c.decimals, back.Dec(), err)
		}
	}
}

func TestParseAmount(t *testing.T) {
	for _, c := range []struct {
		text     string
		decimals uint8
		want     string // decimal units, or the error after "!"
	}{
		{"10.50", 6, "10500000"}, {"10", 6, "10000000"}, {"0.000001", 6, "1"}, {"0", 6, "0"}, {"007.1", 6, "7100000"}, {"3", 0, "3"},
		{strings.Repeat("0", 50) + "1", 0, "1"},
		{"0.1234560", 6, "123456"}, {"10.50000000", 6, "10500000"}, {"3.0", 0, "3"},
		{"10.0000001", 6, "!amount 10.0000001 has 7 decimal places, but the asset has only 6"},
		{"1.5", 0, "!the asset has only 0"},
		{".5", 6, "500000"}, {"5.", 6, "5000000"}, {" 10\n", 6, "10000000"},
		{"0,50", 6, "500000"}, {"1,5", 6, "1500000"}, {",5", 6, "500000"}, {"0,500", 6, "500000"}, {"1234,567", 6, "1234567000"}, {"1,2345", 6, "1234500"},
		{"1,000.00", 6, "1000000000"}, {"1.000,00", 6, "1000000000"}, {"12,345,678.9", 1, "123456789"}, {"1,000.000", 6, "1000000000"},
		{"1,000,000", 0, "1000000"}, {"1.000.000", 0, "1000000"}, {"1 000,50", 2, "100050"}, {"1\u202f000", 0, "1000"}, {"1\u00a0000.5", 1, "10005"}, {"1’000.50", 2, "100050"}, {"1'000", 0, "1000"},
		{"1,000", 6, "!amount 1,000 means 1000 in some countries and 1.000 in others: write it without the comma"},
		{"12,345", 6, "!12345 in some countries and 12.345 in others"},
		{"1,000,00", 6, "!not an amount"}, {"10,00.5", 6, "!not an amount"}, {"0,100.5", 6, "!not an amount"}, {"1,000.000.000", 6, "!not an amount"},
		{"1.000,000,000", 6, "!not an amount"}, {"1000,000.5", 6, "!not an amount"}, {"1,.5", 6, "!not an amount"}, {"1 00", 6, "!not an amount"},
		{"340282366920938463463374607431768.211455", 6, "340282366920938463463374607431768211455"},
		{"340282366920938463463374607431768.211456", 6, "!is too large: must be below 2^128 units"},
		{strings.Repeat("9", 100), 6, "!is too large"},
		{"", 6, "!\"\" is not an amount"}, {".", 6, "!not an amount"}, {",", 6, "!not an amount"}, {",.", 6, "!not an amount"},
		{"+1", 6, "!not an amount"}, {"-1", 6, "!not an amount"}, {"1e3", 6, "!not an amount"},
		{"1_000", 6, "!not an amount"}, {"1.2.3", 6, "!not an amount"}, {"١", 6, "!not an amount"}, {"0x10", 6, "!not an amount"},
	} {
		got, err := ParseAmount(c.text, c.decimals)
		if wrong, fails := strings.CutPrefix(c.want, "!"); fails {
			if err == nil || !strings.Contains(err.Error(), wrong) {
				t.Errorf("%q: %v, want error %q", c.text, err, wrong)
			}
		} else if err != nil || got.Dec() != c.want {
			t.Errorf("%q: %s, %v, want %s", c.text, got.Dec(), err, c.want)
		}
	}
}

// Both readings of an ambiguous amount can be written as its error suggests.
func TestAmbiguousAmountErrorRemedyWorks(t *testing.T) {
	_, err := ParseAmount("12,345", 6)
	if err == nil {
		t.Fatal("12,345 was read")
	}
	for _, text := range []string{"12345", "12.345"} {
		if _, wrong := ParseAmount(text, 6); wrong != nil || !strings.Contains(err.Error(), " "+text+" in ") {
			t.Errorf("%q: %v, and it is read as %v", text, err, wrong)
		}
	}
}

// A formatted amount parses to the same units.
func FuzzAmount(f *testing.F) {
	f.Add(uint64(10_500_000), uint64(0), uint8(6))
	f.Add(uint64(math.MaxUint64), uint64(math.MaxUint64), uint8(38))
	f.Add(uint64(0), uint64(1), uint8(255))
	f.Fuzz(func(t *testing.T, low, high uint64, decimals uint8) {
		units := uint256.Int{low, high}
		text := FormatAmount(units, decimals)
		got, err := ParseAmount(text, decimals)
		if err != nil || got != units {
			t.Errorf("%s units at %d decimals are written %q and read as %s: %v", units.Dec(), decimals, text, got.Dec(), err)
		}
	})
}

// Any input either fails to parse or keeps its value.
func FuzzParseAmount(f *testing.F) {
	for _, seed := range []string{"10.50", "0.000001", "1e9", "", "9.9.9", "1,000.00", "1.000,00", "0,5", "1 000"} {
		f.Add(seed, uint8(6))
	}
	f.Fuzz(func(t *testing.T, text string, decimals uint8) {
		units, err := ParseAmount(text, decimals)
		if err != nil {
			return
		}
		digits := func(s string) string { // the significant digits
			return strings.Trim(strings.Map(func(c rune) rune {
				if c < '0' || c > '9' {
					return -1
				}
				return c
			}, s), "0")
		}
		got := FormatAmount(units, decimals)
		if digits(got) != digits(text) {
			t.Errorf("%q at %d decimals is %s units, written %q", text, decimals, units.Dec(), got)
		}
		if again, err := ParseAmount(got, decimals); err != nil || again != units {
			t.Errorf("%q is %s units, written %q and read as %s: %v", text, units.Dec(), got, again.Dec(), err)
		}
	})
}

func TestAsThousands(t *testing.T) {
	for text, want := range map[string]string{
		"2.500": "2500", " 999.001 ": "999001",
		"2.50": "", "2.5000": "", "0.500": "", ".500": "", "1000.500": "", "1,000.500": "", "1.000,500": "", "1.000.000": "", "2500": "", "": "", "all": "",
	} {
		if whole, ambiguous := AsThousands(text); whole != want || ambiguous != (want != "") {
			t.Errorf("AsThousands(%q) = %q, %v; want %q", text, whole, ambiguous, want)
		}
	}
}
