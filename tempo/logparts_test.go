package tempo

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/ethereum/go-ethereum/core/types"
	"github.com/go-faster/jx"
	"github.com/stretchr/testify/require"
)

// A node's usual response is split between its logs, so it is not decoded a second time.
func TestLogsAreSplitAtTheirBoundaries(t *testing.T) {
	_, _, text := blockOfLogs(t, 500)
	parts := splitLogs(text, logPartSize)
	require.InDelta(t, len(text)/logPartSize, len(parts), 1)
	logs := 0
	for _, text := range parts {
		part := decodeLogPart(text)
		require.NotNil(t, part)
		logs += len(part.logs)
	}
	require.Equal(t, 1_000, logs)
}

func TestReadLogsInPartsStopsAtTheVisitorsError(t *testing.T) {
	_, text, _ := blockOfLogs(t, 500)
	stop, visited := errors.New("stop"), 0
	err := readLogsInParts(text, logPartSize, func(log *types.Log) error {
		if visited++; log.TxIndex == 299 {
			return stop
		}
		return nil
	})
	require.ErrorIs(t, err, stop)
	require.Equal(t, 300, visited)
}

// Reading in parts gives the same logs and the same error as reading sequentially.
func FuzzLogParts(f *testing.F) {
	_, _, text := blockOfLogs(f, 3)
	for _, boundary := range []string{
		`},{`, "},\n{", `,"x":"},{"},{`, `,"x":[{},{}]},{`, `,"x":` + string(text) + `},{`,
		`}{`, `}[{`, `}]{`, `},,{`, `},{},{`, `}],[{`,
	} {
		for _, size := range []uint16{0, 1_000} {
			f.Add(bytes.Replace(text, []byte("},{"), []byte(boundary), 1), size)
		}
	}
	for _, end := range []string{``, `,]`, `]]`, `] `} {
		f.Add([]byte(string(text[:len(text)-1])+end), uint16(0))
	}
	f.Fuzz(func(t *testing.T, text []byte, size uint16) {
		var want, got []string
		collect := func(logs *[]string) func(*types.Log) error {
			return func(log *types.Log) error {
				*logs = append(*logs, fmt.Sprint(*log))
				return nil
			}
		}
		wantErr := readLogs(jx.DecodeBytes(text), collect(&want))
		gotErr := readLogsInParts(text, int(size), collect(&got))
		require.Equal(t, fmt.Sprint(wantErr), fmt.Sprint(gotErr))
		require.Equal(t, want, got)
	})
}
