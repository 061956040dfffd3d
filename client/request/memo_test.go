package request_test

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

func TestAMemoNamesItsNote(t *testing.T) {
	for _, note := range []string{"INV-7", "n°\u00a07", "\u3000", "می\u200cخواهم", strings.Repeat("ä", 16), strings.Repeat("a", 33)} {
		hash := common.Hash(sha256.Sum256([]byte(note)))
		require.Equal(t, len(note) > 32, request.Memo(note) == hash, note)
		require.Equal(t, hash, request.NoteHashOf(request.Memo(note)), note)
		require.Equal(t, hash, request.NoteHashOf(hash), note)
		for _, memo := range invoice.Memos(note) {
			require.Equal(t, hash, request.NoteHashOf(memo), note)
		}
	}
	require.Equal(t, common.Hash{'A', '7'}, request.Memo("A7"))
	require.Equal(t, request.NoteHashOf(common.Hash{'A', '7'}), request.NoteHashOf(common.Hash{30: 'A', '7'}))
	require.Zero(t, request.NoteHashOf(request.Memo("")))
}
