package signer

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// Each request is a POST whose body is the RLP form of the type next to its path. The response is the signature.
const (
	pathVotes       = "/1/votes"       // paymentsRequest
	pathSettlement  = "/1/settlement"  // paymentsRequest
	pathHead        = "/1/head"        // headRequest
	pathHello       = "/1/hello"       // helloRequest
	pathSuccession  = "/1/succession"  // successorRequest
	pathAppointment = "/1/appointment" // successorRequest
	pathProposal    = "/1/proposal"    // the content, as a string
	pathSeat        = "/1/seat"        // seatRequest
	pathVaultKey    = "/1/vaultkey"    // an empty list; the response is the public key
)

const (
	maxRequest  = 8 << 20 // fits a full settlement batch with a QC of 50 signers for each payment
	maxResponse = 1 << 10
	// maxConnections limits the concurrent requests of a validator.
	maxConnections = 16
	requestTimeout = 4 * time.Second
)

type paymentsRequest struct {
	Committee              rlp.RawValue
	Payments, QCs, Between []rlp.RawValue
}

type headRequest struct {
	Committee rlp.RawValue
	View      fastpay.HeadView
}

type helloRequest struct {
	Committee            common.Hash
	Requester, Responder []byte
	Nonce                [32]byte
}

type successorRequest struct{ Committee, Successor common.Hash }

type seatRequest struct {
	ChainID   uint64
	NodeKey   [32]byte
	Name      string
	Sponsor   common.Address
	Addresses []string
}

func encodeEnvelopes(payments []fastpay.Envelope) []rlp.RawValue {
	raws := make([]rlp.RawValue, len(payments))
	for i := range payments {
		raws[i] = payments[i].Encode()
	}
	return raws
}

// parseAll parses each item of a list.
func parseAll[T any](raws []rlp.RawValue, parse func([]byte) (T, error)) (items []T, err error) {
	items = make([]T, len(raws))
	for i, raw := range raws {
		if items[i], err = parse(raw); err != nil {
			return nil, refuse("%v", err)
		}
	}
	return items, nil
}
