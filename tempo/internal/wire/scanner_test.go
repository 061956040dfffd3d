package wire

import (
	"encoding/json"
	"errors"
	"io"
	"testing"

	"github.com/go-faster/jx"
	"github.com/stretchr/testify/require"
)

const batch = ` [ {"id" : 1, "result":[{"a":["]", "\"]", "\\"]}, [], "\\\"["]} ,{}, {"\u0069d":null,"error":{"data":[1]}}]`

// scanBatch returns the keys and values of an array of objects.
func scanBatch(text []byte) (members [][2]string, err error) {
	s := NewScanner(text)
	err = s.Array(func() error {
		return s.Object(func(key []byte, value jx.Raw) { members = append(members, [2]string{string(key), string(value)}) })
	})
	if err == nil && !s.Done() {
		err = errSyntax
	}
	return members, err
}

// Callers distinguish a broken connection from an invalid response.
func TestScannerReportsTruncation(t *testing.T) {
	for n := range len(batch) {
		_, err := scanBatch([]byte(batch[:n]))
		require.True(t, errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF), "%s: %v", batch[:n], err)
	}
}

// A Scanner splits valid JSON as jx does. It accepts invalid JSON only within an array that it returns.
func FuzzScanner(f *testing.F) {
	for _, seed := range []string{batch, `[]`, `[{},]`, `[,{}]`, `[{"a":1,}]`, `[{1:1}]`, `[{"a" 1}]`, `[{"a":[}]}]`, `[{}{}]`, `[{}] x`, `[1]`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := scanBatch(text)
		if !json.Valid(text) {
			noticed := err != nil
			for _, member := range got {
				noticed = noticed || member[1][0] == '[' && !json.Valid([]byte(member[1]))
			}
			require.True(t, noticed)
			return
		}
		var want [][2]string
		wantErr := jx.DecodeBytes(text).Arr(func(d *jx.Decoder) error {
			return d.Obj(func(d *jx.Decoder, key string) error {
				value, err := d.Raw()
				want = append(want, [2]string{key, string(value)})
				return err
			})
		})
		require.Equal(t, wantErr == nil, err == nil)
		require.Equal(t, want, got)
	})
}
