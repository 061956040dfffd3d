package vault

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

const requestSchema = "allegro.sponsor/v1"

// MaxRequestSize bounds the JSON form of a [Request], in bytes. Thousands of QCs fit.
const MaxRequestSize = 64 << 20

// Request asks a sponsor to pay for a signed transaction or for the settlement of payments. Its JSON form is the sponsor
// file. That form has no description, which could differ from the signed bytes.
type Request struct {
	Schema      string          `json:"schema"`
	Transaction hexutil.Bytes   `json:"transaction,omitempty"`
	Payments    []hexutil.Bytes `json:"payments,omitempty"`  // QCs
	ReliedOn    []hexutil.Bytes `json:"relied_on,omitempty"` // QCs of the rest of their closures

	// Description and Expiry, a chain time, inform the request's author. They are empty in a parsed request.
	Description string `json:"-"`
	Expiry      uint64 `json:"-"`
}

// ParseRequest decodes a sponsor file. [Client.Sponsor] verifies its contents.
func ParseRequest(data []byte) (*Request, error) {
	if len(data) > MaxRequestSize {
		return nil, fmt.Errorf("it has more than %d bytes", MaxRequestSize)
	}
	data, err := strict.Text(data)
	if err != nil {
		return nil, fmt.Errorf("it %w", err)
	}
	var r Request
	switch err := json.Unmarshal(data, &r); {
	case err != nil:
		return nil, err
	case r.Schema != requestSchema:
		return nil, fmt.Errorf("it has schema %q, expected %q", r.Schema, requestSchema)
	case (len(r.Transaction) > 0) == (len(r.Payments) > 0):
		return nil, errors.New("it must have either a transaction or payments")
	}
	return &r, nil
}
