package netfile

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Following an error's advice makes the file valid.
func TestFileErrorRemedyWorks(t *testing.T) {
	dave := func(f *File) *Member { return &f.Committees[1].Members[0] }
	for _, tt := range []struct {
		message      string
		corrupt, fix func(*File)
	}{
		{"this program reads version 1", func(f *File) { f.Version = 7 }, func(f *File) { f.Version = 1 }},
		{"has a space or an invisible character", func(f *File) { f.Name = "my net" }, func(f *File) { f.Name = "mynet" }},
		{"must be between 1 and 86400", func(f *File) { f.Chain.BlockTimeSeconds = 0 }, func(f *File) { f.Chain.BlockTimeSeconds = 1 }},
		{`must be "finalized" or, for a development`, func(f *File) { f.Chain.Finality = "safe" }, func(f *File) { f.Chain.Finality = "latest" }},
		{`whose latest block can be replaced: use "final`, func(f *File) { f.Chain.ID, f.Chain.Finality = 4217, "latest" }, func(f *File) { f.Chain.Finality = "finalized" }},
		{`must be "payment", "vault" or, for Tempo before T4`, func(f *File) { f.Chain.Lane = "fast" }, func(f *File) { f.Chain.Lane = "payment" }},
		{"two assets have this symbol: rename", func(f *File) { f.Assets[1].Symbol = "pathusd" }, func(f *File) { f.Assets[1].Symbol = "pathUSD2" }},
		{"is listed twice: remove one", func(f *File) { f.Assets[1].Address = f.Assets[0].Address }, func(f *File) { f.Assets = f.Assets[:1] }},
		{"must be at most 38", func(f *File) { f.Assets[0].Decimals = 39 }, func(f *File) { f.Assets[0].Decimals = 38 }},
		{`must be at least "1"`, func(f *File) { f.Assets[0].MinAmount = Amount{} }, func(f *File) { f.Assets[0].MinAmount = amount(1) }},
		{`that a payment may use, such as "0"`, func(f *File) { f.Fees.MaxFeePerGas = nil }, func(f *File) { f.Fees.MaxFeePerGas = []Amount{{}} }},
		{"0 is listed twice: remove one", func(f *File) { f.Fees.MaxFeePerGas[1] = Amount{} }, func(f *File) { f.Fees.MaxFeePerGas = f.Fees.MaxFeePerGas[1:] }},
		{"let it start at 2000000000 or later", func(f *File) { f.Committees[1].Start = 5 }, func(f *File) { f.Committees[1].Start = 2_000_000_000 }},
		{"epochs must be ascending", func(f *File) { f.Committees[1].Epoch = 1 }, func(f *File) { f.Committees[1].Epoch = 2 }},
		{"two members have this name: rename one", func(f *File) { dave(f).Name = "Edgar" }, func(f *File) { dave(f).Name = "David" }},
		{"must be between 1 and 2^32", func(f *File) { dave(f).Weight = 1<<32 + 1 }, func(f *File) { dave(f).Weight = 1 << 32 }},
		{`must be empty with lane "payment"`, func(f *File) { dave(f).NodeKey = Key{1} }, func(f *File) { dave(f).NodeKey = Key{} }},
		{"append /p2p/ and the id", func(f *File) { dave(f).Addresses = []string{"/ip4/192.0.2.1/tcp/1"} }, func(f *File) { dave(f).Addresses[0] += peerPart("dave") }},
		{"\" is listed twice: remove one", func(f *File) { dave(f).Addresses[1] = dave(f).Addresses[0] }, func(f *File) { dave(f).Addresses = dave(f).Addresses[1:] }},
	} {
		f := sample()
		tt.corrupt(f)
		require.ErrorContains(t, f.Validate(), tt.message)
		tt.fix(f)
		require.NoError(t, f.Validate(), tt.message)
	}
}

// Following an error's advice makes the line parse.
func TestLineErrorRemedyWorks(t *testing.T) {
	data, err := os.ReadFile(golden)
	require.NoError(t, err)
	for _, tt := range []struct{ right, wrong, message, fixed string }{
		{"\nblock_time_seconds =", "\nblocktime_seconds =", "did you mean block_time_seconds?", "\nblock_time_seconds ="},
		{"\n[limits]", "\n[limit]", "did you mean limits?", "\n[limits]"},
		{"\nid = 31337", "\nid = '31337'", "must be a whole number from 0 to 2^63-1", "\nid = 9223372036854775807"},
		{"\ndecimals = 6", "\ndecimals = 256", "from 0 to 255", "\ndecimals = 0"},
		{"\nfifo = true", "\nfifo = 1", "must be true or false", "\nfifo = false"},
		{"\nname = 'demo'", "\nname = demo", "line ", "\nname = 'demo'"},
		{"\nname = 'demo'", "\nname = 5", "must be a quoted string", "\nname = '5'"},
		{"min_amount = '1'", "min_amount = '1.5'", "expected decimal digits without a sign, point or exponent", "min_amount = '15'"},
		{"fee_token = '0x20C0", "fee_token = '20C0", "expected 0x and 40 hex digits", "fee_token = '0x20C0"},
	} {
		file := strings.Replace(string(data), tt.right, tt.wrong, 1)
		_, err := Parse([]byte(file))
		require.ErrorContains(t, err, tt.message)
		_, err = Parse([]byte(strings.Replace(file, tt.wrong, tt.fixed, 1)))
		require.NoError(t, err, "%s: %s", tt.wrong, tt.message)
	}
}
