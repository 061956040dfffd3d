package p2p

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// MaxNoteItems limits each list in a [NotesRequest] or [NotesResponse].
	MaxNoteItems = 64
	// MaxNoteText limits the text of a sealed note, in bytes.
	MaxNoteText = 512
	// sealedNoteSize covers the HPKE encapsulated key, the text's length, the padded text and the HPKE tag.
	sealedNoteSize = 32 + 2 + MaxNoteText + 16
	notesTimeout   = 5 * time.Second
)

// notesRate limits each peer to twice the rate at which a wallet sends requests.
var notesRate = Rate{PerSecond: 100, Burst: 200}

// NoteKey is the public key that encrypts notes to an account.
type NoteKey struct {
	Account   common.Address
	Key       [32]byte // X25519
	Signature [65]byte // the account's signature of Digest
}

// Digest returns the hash that the account signs.
func (k *NoteKey) Digest(chainID uint64) common.Hash {
	return fastpay.H("allegro/v1/notekey", binary.BigEndian.AppendUint64(nil, chainID), k.Account[:], k.Key[:])
}

// Verify reports whether the account has signed the key for a chain.
func (k *NoteKey) Verify(chainID uint64) bool {
	return signedBy(k.Account, k.Digest(chainID), k.Signature)
}

// SealedNote is the encrypted text of a payment's note. Only the payee can decrypt it.
type SealedNote struct {
	ID        fastpay.ID
	Sealed    [sealedNoteSize]byte
	Signature [65]byte // the payer's signature of Digest
}

// Digest returns the hash that the payer signs.
func (n *SealedNote) Digest() common.Hash { return fastpay.H("allegro/v1/note", n.ID[:], n.Sealed[:]) }

// Verify reports whether a payer has signed the note.
func (n *SealedNote) Verify(payer common.Address) bool {
	return signedBy(payer, n.Digest(), n.Signature)
}

func signedBy(account common.Address, digest common.Hash, signature [65]byte) bool {
	signer, _, err := tx76.Recover(digest, signature[:])
	return err == nil && signer == account
}

// NotesRequest stores keys and notes at a full peer, and fetches others. Any list may be empty.
type NotesRequest struct {
	Offered   []common.Address // accounts whose keys the wallet can provide
	Keys      []NoteKey        // to store
	WantKeys  []common.Address
	Notes     []SealedNote // to store
	WantNotes []fastpay.ID
	Further   extensionFields `rlp:"tail"`
}

// NotesResponse answers a [NotesRequest].
type NotesResponse struct {
	Lacking []common.Address // offered accounts whose keys the peer does not have
	Keys    []NoteKey
	Kept    []fastpay.ID // notes from the request that the peer has stored
	Notes   []SealedNote
	Further extensionFields `rlp:"tail"`
}

// NoteKeeper stores note keys and sealed notes for wallets, which are not connected to each other.
type NoteKeeper interface {
	// Answer handles a request. The signatures in it have not been verified.
	Answer(ctx context.Context, req *NotesRequest) (NotesResponse, error)
}

// AskNotes sends a request to a full peer. The caller must verify the response. The error wraps [ErrUnsupported] if the
// peer does not store notes.
func (n *Node) AskNotes(ctx context.Context, peer PeerID, req *NotesRequest) (NotesResponse, error) {
	data, err := wire.Notes.Call(ctx, n.host, peer, notesTimeout, wire.Encode(req))
	if err != nil {
		return NotesResponse{}, err
	}
	res, err := parseNotesResponse(data)
	if err != nil {
		return NotesResponse{}, fmt.Errorf("%s: %w: %w", peer, ErrBadAnswer, err)
	}
	return res, nil
}

func (n *Node) notesService() *wire.Service {
	return &wire.Service{
		Protocol: wire.Notes, Limiter: n.limiter("notes", notesRate), Timeout: notesTimeout,
		Accept: n.acceptNotes,
	}
}

func (n *Node) acceptNotes(from PeerID, request []byte) (wire.Job, error) {
	req, err := parseNotesRequest(request)
	if err != nil {
		return wire.Job{}, err
	}
	return wire.Job{Answer: func(ctx context.Context) ([]byte, error) {
		cost := quota.CostSignature*(len(req.Keys)+len(req.Notes)) + quota.CostItem*(len(req.Offered)+len(req.WantKeys)+len(req.WantNotes))
		if err := n.budgets.Notes.Wait(ctx, from, cost); err != nil {
			return nil, err
		}
		if err := n.budgets.NoteKeys.Wait(ctx, from, len(req.Keys)); err != nil {
			return nil, err
		}
		res, err := n.cfg.NoteKeeper.Answer(ctx, &req)
		return wire.Encode(&res), err
	}}, nil
}

func parseNotesRequest(data []byte) (r NotesRequest, err error) {
	if err := wire.Decode("notes request", data, &r); err != nil {
		return r, err
	}
	return r, checkNoteItems(max(len(r.Offered), len(r.Keys), len(r.WantKeys), len(r.Notes), len(r.WantNotes)))
}

func parseNotesResponse(data []byte) (r NotesResponse, err error) {
	if err := wire.Decode("notes response", data, &r); err != nil {
		return r, err
	}
	return r, checkNoteItems(max(len(r.Lacking), len(r.Keys), len(r.Kept), len(r.Notes)))
}

func checkNoteItems(longest int) error {
	if longest > MaxNoteItems {
		return fmt.Errorf("%w: list has %d items, must have at most %d", wire.ErrMalformed, longest, MaxNoteItems)
	}
	return nil
}
