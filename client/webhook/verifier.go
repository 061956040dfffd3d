package webhook

import (
	"crypto/hmac"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// Tolerance is the maximum difference between the clocks of peer and receiver, including transit time. An older
	// message may be a replay; the peer signs each attempt with a new timestamp.
	Tolerance = 5 * time.Minute
	// MaxBody is the maximum size of a message, in bytes. Most of it is for the QC file: 1 MiB of hex and the list of
	// up to 1,024 signers.
	MaxBody = 2 << 20
)

// Errors of [Verifier.Verify]. A receiver must not answer any of them with 2xx. The peer then retries the message
// later, and shows the response with the order.
var (
	// ErrSignature means that the message is not signed with any of the secrets. Do not act on it.
	ErrSignature = errors.New("message is not signed with a known secret")
	// ErrTimestamp means that a signed message is too old or from the future. It is a replay, or a clock is wrong.
	ErrTimestamp = errors.New("message timestamp is out of range")
	// ErrDocument means that a signed message is not in this version's format.
	ErrDocument = errors.New("message does not match the schema " + orders.Schema)
)

// Verifier checks messages for a receiver. Create it with [NewVerifier]. It is safe for concurrent use.
type Verifier struct {
	secrets []Secret
	now     func() time.Time
}

// NewVerifier returns a verifier that accepts messages signed with any of the secrets. Pass both secrets during a
// rotation.
func NewVerifier(now func() time.Time, secrets ...Secret) (*Verifier, error) {
	if now == nil || len(secrets) == 0 {
		return nil, errors.New("webhook: a verifier requires a clock and at least one secret")
	}
	for _, s := range secrets {
		if s.key == nil {
			return nil, errors.New("webhook: verifier has an empty secret: read it with LoadSecret or ParseSecret")
		}
	}
	return &Verifier{secrets, now}, nil
}

// Verify checks a message's signature and timestamp and returns its contents. body must be the exact request body; read
// at most [MaxBody] bytes of it. Errors wrap [ErrSignature], [ErrTimestamp] or [ErrDocument].
//
// A message can arrive twice, because a response was lost or as a replay within [Tolerance], so deduplicate by
// MessageID. Verify shows only that the peer sent the message; use [Prove] to verify the payment.
func (v *Verifier) Verify(header http.Header, body []byte) (*orders.Document, error) {
	id, timestamp := header.Values(HeaderID), header.Values(HeaderTimestamp)
	if len(id) != 1 || len(timestamp) != 1 {
		return nil, fmt.Errorf("%w: expected one %s and one %s", ErrSignature, HeaderID, HeaderTimestamp)
	}
	if !v.signed(id[0], timestamp[0], header.Values(HeaderSignature), body) {
		return nil, ErrSignature
	}
	seconds, err := strconv.ParseUint(timestamp[0], 10, 63)
	if err != nil {
		return nil, fmt.Errorf("%w: %s is not a Unix time", ErrTimestamp, HeaderTimestamp)
	}
	if age := v.now().Unix() - int64(seconds); age > int64(Tolerance/time.Second) || age < -int64(Tolerance/time.Second) {
		return nil, fmt.Errorf("%w: it was signed %d seconds ago by the local clock; the tolerance is %s in either direction", ErrTimestamp, age, Tolerance)
	}
	return parse(id[0], body)
}

// signed reports whether any signature matches any secret.
func (v *Verifier) signed(id, timestamp string, signatures []string, body []byte) (ok bool) {
	given := strings.Fields(strings.Join(signatures, " "))
	for _, s := range v.secrets {
		want := []byte(sign(s, id, timestamp, body))
		for _, has := range given {
			ok = hmac.Equal([]byte(has), want) || ok
		}
	}
	return ok
}

// parse decodes and validates a signed body.
func parse(id string, body []byte) (*orders.Document, error) {
	d := new(orders.Document)
	if err := json.Unmarshal(body, d); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDocument, err)
	}
	if d.Schema != orders.Schema {
		return nil, fmt.Errorf("%w: its schema is %q", ErrDocument, d.Schema)
	}
	switch d.Kind {
	case orders.KindAccepted, orders.KindPaidInFull, orders.KindReversed, orders.KindFinal:
	default:
		return nil, fmt.Errorf("%w: unknown kind %q", ErrDocument, d.Kind)
	}
	// Accept only the canonical id, so that a message cannot bypass deduplication under another one.
	if want := orders.MessageID(common.HexToHash(d.TxID), d.Kind); d.MessageID != want || d.TxID != common.HexToHash(d.TxID).Hex() || id != want {
		return nil, fmt.Errorf("%w: %s is %q and message_id is %q, but the %s message of payment %q must have the id %q", ErrDocument, HeaderID, id, d.MessageID, d.Kind, d.TxID, want)
	}
	return d, nil
}
