package fastpay

import (
	"crypto/ed25519"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// Certificate is one validator's verified, portable vote for one payment: the signature of a batch's root, with the
// Merkle path to the payment's leaf. Immutable; safe for concurrent use.
type Certificate struct {
	committee *Committee
	id        ID
	body      certificateBody
}

// certificateBody is the RLP form of a Certificate.
type certificateBody struct {
	Signer    uint64
	Index     uint64
	Count     uint64
	Path      []common.Hash
	Signature [ed25519.SignatureSize]byte
}

// maxCertificate bounds the length of a certificate's encoding.
const maxCertificate = 96 + 33*maxLevels

func (b *certificateBody) contentSize() int {
	return rlp.IntSize(b.Signer) + rlp.IntSize(b.Index) + rlp.IntSize(b.Count) + listSize(33*len(b.Path)) + 66
}

func (b *certificateBody) appendTo(dst []byte) []byte {
	dst = appendList(dst, b.contentSize())
	dst = rlp.AppendUint64(rlp.AppendUint64(rlp.AppendUint64(dst, b.Signer), b.Index), b.Count)
	return appendString(appendHashes(dst, b.Path), b.Signature[:])
}

// decode accepts only the encoding that appendTo writes.
func (b *certificateBody) decode(raw []byte) error {
	l := readList(raw)
	b.Signer, b.Index, b.Count = l.uint(), l.uint(), l.uint()
	b.Path = l.hashes()
	l.fixed(b.Signature[:])
	return l.end()
}

// ParseCertificate decodes a certificate and verifies that it is a vote of its
// committee for the payment id.
func (r *Rules) ParseCertificate(committeeID common.Hash, id ID, raw []byte) (*Certificate, error) {
	return r.parseCertificate(committeeID, id, raw, nil)
}

func (r *Rules) parseCertificate(committeeID common.Hash, id ID, raw []byte, sigs *sigCache) (*Certificate, error) {
	c, err := r.committee(committeeID)
	if err != nil {
		return nil, err
	}
	var body certificateBody
	if err := body.decode(raw); err != nil {
		return nil, invalid("certificate is not canonical rlp: %v", err)
	}
	return verifyCertificate(c, id, body, sigs)
}

func verifyCertificate(c *Committee, id ID, body certificateBody, sigs *sigCache) (*Certificate, error) {
	signer, err := c.signer(body.Signer)
	if err != nil {
		return nil, err
	}
	if body.Count == 0 || body.Count > MaxBatch || body.Index >= body.Count {
		return nil, invalid("certificate of validator %d: index %d is not valid in a batch of %d", signer, body.Index, body.Count)
	}
	root, ok := c.traits.merkle.fold(id, body.Index, body.Count, body.Path)
	if !ok {
		return nil, invalid("certificate of validator %d: a path of %d elements does not fit index %d of %d", signer, len(body.Path), body.Index, body.Count)
	}
	if sigs != skipVerify && !sigs.verify(c, signer, int(body.Count), root, &body.Signature) {
		return nil, invalid("certificate of validator %d: signature does not verify for payment %s", signer, short(id))
	}
	return &Certificate{c, id, body}, nil
}

// ID returns the id of the payment.
func (c *Certificate) ID() ID { return c.id }

// CommitteeID returns the id of the signer's committee.
func (c *Certificate) CommitteeID() common.Hash { return c.committee.ID() }

// Signer returns the validator's signer index.
func (c *Certificate) Signer() int { return int(c.body.Signer) }

// Root returns the Merkle root that the validator signed.
func (c *Certificate) Root() common.Hash {
	root, _ := c.committee.traits.merkle.fold(c.id, c.body.Index, c.body.Count, c.body.Path) // the path was verified
	return root
}

// Proof returns the parts that prove the vote: the payment's index in a batch of count votes, its Merkle path, and the
// signature. Do not modify path.
func (c *Certificate) Proof() (index, count uint64, path []common.Hash, signature [ed25519.SignatureSize]byte) {
	return c.body.Index, c.body.Count, c.body.Path, c.body.Signature
}

// Encode returns the canonical bytes.
func (c *Certificate) Encode() []byte { return c.AppendTo(make([]byte, 0, 80+33*len(c.body.Path))) }

// AppendTo appends the bytes of [Certificate.Encode] to dst.
func (c *Certificate) AppendTo(dst []byte) []byte { return c.body.appendTo(dst) }
