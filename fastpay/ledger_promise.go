package fastpay

import (
	"fmt"

	"github.com/ethereum/go-ethereum/common"
)

// promiseBody is the RLP form of a Promise on disk.
type promiseBody struct {
	Tx     []byte
	Height uint64
	QCs    [][]byte
}

// Encode returns the record that must be persisted before the promise is published (sections 4.4 and 5): the payment,
// the height of the decision, and the QCs that it relied on.
func (p *Promise) Encode() []byte {
	body := promiseBody{Tx: p.Tx.Encode(), Height: p.Height}
	for _, qc := range p.QCs {
		body.QCs = append(body.QCs, qc.Encode())
	}
	return encode(&body)
}

// ParsePromise decodes a promise and verifies its payment and QCs again, because the disk is trusted no more than a
// peer. A promise remains binding even if the network file no longer accepts its payment. An error that wraps
// [WrongCommittee] means that the file no longer lists the promise's committee.
func (r *Rules) ParsePromise(data []byte) (*Promise, error) {
	return r.parsePromise(data, noMemory{}, nil, func(ID) bool { return false })
}

func (r *Rules) parsePromise(data []byte, held Memory, sigs *sigCache, proved func(ID) bool) (*Promise, error) {
	var body promiseBody
	if err := decode("promise", data, &body); err != nil {
		return nil, err
	}
	tx, err := r.parseTx(body.Tx, false, held, sigs)
	if err != nil {
		return nil, err
	}
	p := &Promise{Tx: tx, Height: body.Height}
	for i, raw := range body.QCs {
		if id, ok := r.paymentOf(raw); ok && proved(id) {
			continue
		}
		qc, err := r.parseQC(raw, held, sigs)
		if err != nil {
			return nil, fmt.Errorf("QC %d of the promise: %w", i, err)
		}
		p.QCs = append(p.QCs, qc)
	}
	return p, nil
}

// paymentOf returns the tx id in an encoded QC, without verifying the QC.
func (r *Rules) paymentOf(qc []byte) (id ID, ok bool) {
	l := readList(qc)
	var committee common.Hash
	l.fixed(committee[:])
	payment := l.list()
	envelope := payment.raw()
	c, known := r.Committee(committee)
	var e Envelope
	if l.err != nil || payment.err != nil || !known || e.decode(envelope) != nil {
		return id, false
	}
	return c.scheme.txID(c, e, envelope), true
}
