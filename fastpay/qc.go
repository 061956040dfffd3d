package fastpay

import (
	"cmp"
	"errors"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// QC is a verified quorum certificate: a payment with the certificates of more than two thirds of its committee's
// weight (section 1). The committee alone suffices to verify the payer, the payee and the amount. Immutable; safe for
// concurrent use.
type QC struct {
	committee    *Committee
	tx           *Tx
	certificates []*Certificate // ascending by signer
	weight       uint64
}

// qcBody is the RLP form of a QC.
type qcBody struct {
	CommitteeID  common.Hash
	Tx           rlp.RawValue
	Certificates []certificateBody
}

// ParseQC decodes and verifies a QC of a committee of this network. It returns an error that wraps [WrongCommittee] if the
// payment is valid beyond the end of its committee's epoch: the keys of a replaced committee can still sign.
func (r *Rules) ParseQC(raw []byte) (*QC, error) {
	qc, err := r.parseQC(raw, noMemory{}, nil)
	if err != nil {
		return nil, err
	}
	if err := r.checkEpoch(qc); err != nil {
		return nil, err
	}
	return qc, nil
}

func (r *Rules) parseQC(raw []byte, held Memory, sigs *sigCache) (*QC, error) {
	body, err := decodeQC(raw)
	if err != nil {
		return nil, err
	}
	c, err := r.committee(body.CommitteeID)
	if err != nil {
		return nil, err
	}
	return verifyQC(c, body, held, sigs)
}

// ParseQC decodes and verifies a QC using only the committee. It needs no chain, network file or peer.
func (c *Committee) ParseQC(raw []byte) (*QC, error) {
	body, err := decodeQC(raw)
	if err != nil {
		return nil, err
	}
	if body.CommitteeID != c.ID() {
		return nil, refuse(WrongCommittee, "QC is for committee %s, not for %s", short(body.CommitteeID), short(c.ID()))
	}
	return verifyQC(c, body, noMemory{}, nil)
}

func decodeQC(raw []byte) (qcBody, error) {
	var body qcBody
	if len(raw) > MaxQCSize {
		return body, invalid("QC has %d bytes: must be at most %d", len(raw), MaxQCSize)
	}
	l := readList(raw)
	l.fixed(body.CommitteeID[:])
	body.Tx = l.raw()
	certificates := l.list()
	for certificates.more() {
		var c certificateBody
		if certificates.err = c.decode(certificates.raw()); certificates.err == nil {
			body.Certificates = append(body.Certificates, c)
		}
	}
	if err := errors.Join(certificates.err, l.end()); err != nil {
		return body, invalid("QC is not canonical rlp: %v", err)
	}
	return body, nil
}

// verifyQC checks the format, the payer's signature, every certificate and the total weight.
func verifyQC(c *Committee, body qcBody, held Memory, sigs *sigCache) (*QC, error) {
	var txb txBody
	envelope, err := txb.decode(body.Tx)
	if err != nil {
		return nil, invalid("QC: payment is not canonical rlp: %v", err)
	}
	if txb.Envelope.CommitteeID != c.ID() {
		return nil, invalid("QC of committee %s holds a payment for committee %s", short(c.ID()), short(txb.Envelope.CommitteeID))
	}
	if err := txb.Envelope.check(c); err != nil {
		return nil, err
	}
	tx, err := verifyTx(c, &txb, c.scheme.txID(c, txb.Envelope, envelope), held, sigs)
	if err != nil {
		return nil, err
	}
	if len(body.Certificates) > c.Len() {
		return nil, invalid("QC has %d certificates, but the committee has only %d members", len(body.Certificates), c.Len())
	}
	qc := &QC{committee: c, tx: tx}
	for i, cb := range body.Certificates {
		if i > 0 && cb.Signer <= body.Certificates[i-1].Signer {
			return nil, invalid("QC: certificates are not strictly ascending by signer at index %d", i)
		}
		cert, err := verifyCertificate(c, tx.ID(), cb, sigs)
		if err != nil {
			return nil, err
		}
		qc.certificates = append(qc.certificates, cert)
		qc.weight += c.Weight(cert.Signer())
	}
	if qc.weight < c.Quorum() {
		return nil, invalid("QC has weight %d of %d, but the quorum is %d", qc.weight, c.Total(), c.Quorum())
	}
	return qc, nil
}

// NewQC assembles a QC from verified certificates for tx, which may be in any order and contain duplicates. It uses
// just enough of them, the heaviest validators first. It returns nil if their weight is below the quorum.
func NewQC(c *Committee, tx *Tx, certificates []*Certificate) *QC {
	votes := slices.DeleteFunc(slices.Clone(certificates), func(cert *Certificate) bool { return cert.id != tx.id || cert.committee.ID() != c.ID() })
	votes, weight := leastQuorum(c, votes, (*Certificate).Signer)
	if weight < c.Quorum() || tx.CommitteeID() != c.ID() {
		return nil
	}
	return &QC{c, tx, votes, weight}
}

// leastQuorum selects votes of distinct validators, the heaviest first, until they form a quorum. It returns them ordered
// by signer index, with their weight. It overwrites votes.
func leastQuorum[V any](c *Committee, votes []V, signer func(V) int) (selected []V, weight uint64) {
	slices.SortStableFunc(votes, func(a, b V) int {
		return cmp.Or(cmp.Compare(c.Weight(signer(b)), c.Weight(signer(a))), signer(a)-signer(b))
	})
	votes = slices.CompactFunc(votes, func(a, b V) bool { return signer(a) == signer(b) })
	n := 0
	for ; n < len(votes) && weight < c.Quorum(); n++ {
		weight += c.Weight(signer(votes[n]))
	}
	slices.SortFunc(votes[:n], func(a, b V) int { return signer(a) - signer(b) })
	return slices.Clip(votes[:n]), weight
}

// Tx returns the payment.
func (q *QC) Tx() *Tx { return q.tx }

// Committee returns the committee that certified the payment.
func (q *QC) Committee() *Committee { return q.committee }

// Certificates returns the votes, ordered by signer index. Do not modify.
func (q *QC) Certificates() []*Certificate { return q.certificates }

// Weight returns the signers' total weight, which is at least the quorum.
func (q *QC) Weight() uint64 { return q.weight }

// Encode returns the canonical bytes.
func (q *QC) Encode() []byte { return q.appendTo(nil) }

// certificatesSize returns the length of the encodings of the certificates.
func (q *QC) certificatesSize() (size int) {
	for _, c := range q.certificates {
		size += listSize(c.body.contentSize())
	}
	return size
}

func (q *QC) appendTo(dst []byte) []byte {
	dst = startQC(dst, q.tx, q.certificatesSize())
	for _, c := range q.certificates {
		dst = c.body.appendTo(dst)
	}
	return dst
}

// startQC appends a QC up to the encodings of its certificates, and makes room for their given length.
func startQC(dst []byte, tx *Tx, certificates int) []byte {
	content := qcContentSize(tx, certificates)
	dst = appendList(slices.Grow(dst, listSize(content)), content)
	return appendList(tx.AppendTo(appendString(dst, tx.env.CommitteeID[:])), certificates)
}

func qcContentSize(tx *Tx, certificates int) int { return 33 + tx.Size() + listSize(certificates) }
