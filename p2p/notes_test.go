package p2p

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// notesMessages returns a request and a response whose lists all have n items.
func notesMessages(n int) (request, response []byte) {
	accounts, keys, ids, notes := make([]common.Address, n), make([]NoteKey, n), make([]fastpay.ID, n), make([]SealedNote, n)
	later := extensionFields{{7}}
	return wire.Encode(&NotesRequest{accounts, keys, accounts, notes, ids, later}), wire.Encode(&NotesResponse{accounts, keys, ids, notes, later})
}

func TestNotesMessagesAreBounded(t *testing.T) {
	for n, want := range map[int]error{MaxNoteItems: nil, MaxNoteItems + 1: wire.ErrMalformed} {
		request, response := notesMessages(n)
		require.LessOrEqual(t, max(len(request), len(response)), wire.Notes.MaxRequest)
		_, err := parseNotesRequest(request)
		require.ErrorIs(t, err, want)
		_, err = parseNotesResponse(response)
		require.ErrorIs(t, err, want)
	}
}

// Every accepted message has one encoding, and no random signature in it verifies.
func FuzzNotesMessages(f *testing.F) {
	for n := range 3 {
		request, response := notesMessages(n)
		f.Add(request)
		f.Add(response)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if res, err := parseNotesResponse(data); err == nil {
			require.Equal(t, data, wire.Encode(&res))
		}
		req, err := parseNotesRequest(data)
		if err != nil {
			require.ErrorIs(t, err, wire.ErrMalformed)
			return
		}
		require.Equal(t, data, wire.Encode(&req))
		for _, key := range req.Keys {
			require.False(t, key.Verify(1))
		}
		for _, note := range req.Notes {
			require.False(t, note.Verify(common.Address{}))
		}
	})
}
