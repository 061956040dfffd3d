package request

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Following the advice of each error fixes the request, possibly in two steps.
func TestRequestErrorRemedyWorks(t *testing.T) {
	const (
		id   = "/p2p/12D3KooWJffCHfWKZJVSutW2VdijqWM3UqQzHBhwQwa6HT6NiApL"
		good = "allegro:0x3C44CdDdB6a900fa2b585dd299e03d12FA4293BC?network=b5401bc1cfdfdd88e2d0369af87eef70a1bd46c10abf74f4b7a61fde5f88ef15" +
			"&asset=0x20C0000000000000000000000000000000000000&amount=10000000"
	)
	for _, tt := range []struct{ wrong, says, right string }{
		{"&note=caf\u00e9", `must be written as %C3`, "&note=caf%C3\xa9"},
		{"&note=caf%C3\xa9", `must be written as %A9`, "&note=caf%C3%A9"},
		{"&note=a b", "must be written as %20", "&note=a%20b"},
		{"&note=%41", "%41 encodes A, which must not be escaped", "&note=A"},
		{"&note=100%", "expected % and two upper-case hex digits", "&note=100%25"},
		{"&note=", "is empty: leave it out", ""},
		{"&note=a%07", "is not printable: leave it out", "&note=a"},
		{"&expires=0", "expected Unix seconds without leading zeros, or leave it out", ""},
		{"&expires=01900000000", "expected Unix seconds without leading zeros", "&expires=1900000000"},
		{"&expires=1900000000&note=a", "the order must be network, asset, amount, note, expires, peer", "&note=a&expires=1900000000"},
		{"&peer=/ip4/192.0.2.1/tcp/1", "append /p2p/ and the id", "&peer=/ip4/192.0.2.1/tcp/1" + id},
		{"&peer=/ip6/::ffff:192.0.2.1/tcp/1" + id, "expected /ip4/192.0.2.1", "&peer=/ip4/192.0.2.1/tcp/1" + id},
		{"&peer=/ip6/2001:DB8::1/tcp/1" + id, "expected /ip6/2001:db8::1", "&peer=/ip6/2001:db8::1/tcp/1" + id},
		{"&peer=/dns4/Shop.example/tcp/1" + id, "lower-case letters, digits, hyphens and dots", "&peer=/dns4/shop.example/tcp/1" + id},
	} {
		_, err := Parse(good + tt.wrong)
		require.ErrorContains(t, err, tt.says)
		if _, err := Parse(good + tt.right); err != nil {
			require.ErrorContains(t, err, "must be written as", "%s: %s", tt.wrong, tt.says) // the next byte
		}
	}
	for wrong, says := range map[string]string{
		strings.Replace(good, "0x3C44CdDdB6", "0x3c44cdddb6", 1):                                                             "wrong checksum",
		strings.Replace(good, "0x3C44CdDdB6a900fa2b585dd299e03d12FA4293BC", "0x3c44cdddb6a900fa2b585dd299e03d12fa4293bc", 1): "use its mixed-case form",
		strings.Replace(good, "b5401bc1", "B5401BC1", 1):                                                                     "expected 64 lower-case hex digits",
		strings.Replace(good, "=10000000", "=010000000", 1):                                                                  "without leading zeros",
	} {
		_, err := Parse(wrong)
		require.ErrorContains(t, err, says)
	}
	_, err := Parse(good)
	require.NoError(t, err, "the unmodified request is valid")
}
