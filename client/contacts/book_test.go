package contacts_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

var (
	one   = common.HexToAddress("0x099D0D53D3614b679fa6F66A3188846A999dAd7E")
	two   = common.HexToAddress("0xa1f30c5e401c2e48ad6022eB617d8e43eD0AD5bc")
	three = common.HexToAddress("0x70997970C51812dc3A010C7d01b50e0d17dc79C8")
)

// An ambiguous name is refused, unless it matches one entry exactly.
func TestANameMeansOneAccount(t *testing.T) {
	book := contacts.New(map[string]common.Address{"bob": one, "Bob": two, "Zo\u00eb": three, "o'neil": one, one.Hex(): two})
	for text, want := range map[string]common.Address{
		"bob": one, "Bob": two,
		"Zo\u00eb": three, "zoe\u0308": three, " ZO\u00cb\t": three, "O'Neil": one,
		one.Hex(): one, // an address wins over a name that looks like it
	} {
		got, err := book.Resolve(text)
		require.NoError(t, err, "%q", text)
		require.Equal(t, want, got, "%q", text)
	}
	for _, text := range []string{"BOB", "bob ", "\uff22ob"} {
		_, err := book.Resolve(text)
		require.ErrorContains(t, err, `matches several names in contacts.toml: "Bob" is `+two.Hex()+`, "bob" is `+one.Hex(), "%q", text)
	}
	for text, want := range map[string]string{
		"zoe":                        "neither an address nor a name in contacts.toml, which lists ",
		strings.ToLower(three.Hex()): "has no checksum",
		"0x12":                       "0x and 40 hex digits",
	} {
		_, err := book.Resolve(text)
		require.ErrorContains(t, err, want)
	}
	_, err := contacts.Book{}.Resolve("bob")
	require.ErrorContains(t, err, "use 0x and 40 hex digits, or add the name to contacts.toml")
	require.Equal(t, "Bob", book.Name(two))
	require.Equal(t, common.Address{1}.Hex(), book.Name(common.Address{1}))
}

// Following the advice in an address error fixes the input.
func TestAdviceOnAnAddressHelps(t *testing.T) {
	good := one.Hex()
	mistyped := strings.Replace(good, "D", "d", 1)
	_, err := contacts.Book{}.Resolve(mistyped)
	require.ErrorContains(t, err, "copy it from its source again")
	got, err := contacts.Book{}.Resolve(" " + good + "\r\n") // with pasted white space
	require.NoError(t, err)
	require.Equal(t, one, got)

	_, err = contacts.Book{}.Resolve(strings.ToLower(good))
	require.ErrorContains(t, err, "copy it in its mixed-case form, or give it a name in contacts.toml")
	book, err := contacts.Parse([]byte("bob = \"" + strings.ToLower(good) + "\""))
	require.NoError(t, err)
	got, err = book.Resolve("bob")
	require.NoError(t, err)
	require.Equal(t, one, got)
}

func TestAMessageListsFewNames(t *testing.T) {
	many := make(map[string]common.Address)
	for i := range 1000 {
		many[fmt.Sprintf("c%04d", i)] = common.BigToAddress(common.Big1)
	}
	_, err := contacts.New(many).Resolve("d")
	require.ErrorContains(t, err, "c0018, c0019 and 980 more")
}

func TestAFileIsReadAsEditorsSaveIt(t *testing.T) {
	text := "# customers\r\n\r\nbob = \"" + one.Hex() + "\"\r\n'Zo\u00eb' = \"" + two.Hex() + "\" # since May"
	sixteen := func(order func(uint16) []byte) []byte {
		var out bytes.Buffer
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			out.Write(order(unit))
		}
		return out.Bytes()
	}
	for name, data := range map[string][]byte{
		"as it is":             []byte(text),
		"with a mark":          []byte("\ufeff" + text),
		"UTF-16 little-endian": sixteen(func(u uint16) []byte { return []byte{byte(u), byte(u >> 8)} }),
		"UTF-16 big-endian":    sixteen(func(u uint16) []byte { return []byte{byte(u >> 8), byte(u)} }),
	} {
		book, err := contacts.Parse(data)
		require.NoError(t, err, name)
		require.Equal(t, "bob", book.Name(one), name)
		require.Equal(t, "Zo\u00eb", book.Name(two), name)
	}
}

func TestFileErrorsIncludeTheLine(t *testing.T) {
	line := "bob = \"" + one.Hex() + "\"\n"
	for text, want := range map[string]string{
		line + line:                        `line 2: "bob" is already defined in line 1`,
		line + "o'neil = \"0x\"\n":         "line 2: expected an entry like bob = \"0x…\", with quotes around a name",
		"\n[people]\nbob = 1\n":            "line 2: expected an entry like",
		line + "carol = \"0x12\"":          "line 2: ",
		"bob = \"" + one.Hex()[:40] + "\"": "line 1: ",
		"Zo\xeb = \"" + one.Hex() + "\"":   "is not saved as UTF-8",
	} {
		_, err := contacts.Parse([]byte(text))
		require.ErrorContains(t, err, want, "%q", text)
	}
}

// Encode's output can be parsed, and never has two confusable names.
func TestWriteReadRoundTrip(t *testing.T) {
	want := contacts.New(map[string]common.Address{"Zo\u00eb": one, "o'neil": two, `a "b" = #`: three, "alice": one})
	data, err := want.Encode()
	require.NoError(t, err)
	got, err := contacts.Parse(data)
	require.NoError(t, err)
	require.Equal(t, want, got)
	_, err = contacts.New(map[string]common.Address{"ALICE": one, "alice": two}).Encode()
	require.ErrorContains(t, err, `"ALICE" and "alice" are too similar`)
}

// customers returns an exchange's contacts file.
func customers(lines int) []byte {
	var file bytes.Buffer
	for i := range lines {
		fmt.Fprintf(&file, "customer%d = %q\n", i, one.Hex())
	}
	return file.Bytes()
}

// An exchange has 100,000 customers, so the cost per line must be constant.
func BenchmarkParse(b *testing.B) {
	for _, lines := range []int{1000, 100_000} {
		file := customers(lines)
		b.Run(fmt.Sprint(lines), func(b *testing.B) {
			for b.Loop() {
				if _, err := contacts.Parse(file); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(lines), "ns/line")
		})
	}
}
