package fastpay

// Memory is what a peer holds, all of it verified.
type Memory interface {
	// Tx returns a payment that is held.
	Tx(id ID) (*Tx, bool)
}

// Verifier verifies what comes off the wire, as [Rules] do, and each thing once: what its
// peer holds already, or has verified a moment ago in another message, costs no signature
// again. Safe for concurrent use.
type Verifier struct {
	rules *Rules
	held  Memory
	sigs  *sigCache
}

// NewVerifier returns the verifier of one peer. held may be nil: then only the signatures
// of votes are remembered.
func NewVerifier(rules *Rules, held Memory) *Verifier {
	if held == nil {
		held = noMemory{}
	}
	return &Verifier{rules, held, newSigCache()}
}

// nothing is the memory of a peer that has none.
type noMemory struct{}

func (noMemory) Tx(ID) (*Tx, bool) { return nil, false }

// Rules are the rules of the peer's network.
func (v *Verifier) Rules() *Rules { return v.rules }

// ParseTx does what [Rules.ParseTx] does. A payment that is held comes back as the very
// value that is.
func (v *Verifier) ParseTx(raw []byte) (*Tx, error) {
	return v.rules.parseTx(raw, v.rules.checkPolicy, v.held)
}

// ParsePayment does what [Rules.ParsePayment] does.
func (v *Verifier) ParsePayment(item []byte) (Payment, error) {
	l := readList(item)
	raw, list := l.raw(), l.list()
	var parents [][]byte
	for list.more() && len(parents) <= MaxParents {
		parents = append(parents, list.raw())
	}
	if list.err == nil {
		list.err = l.end()
	}
	if list.err != nil {
		return Payment{}, invalid("payment item is not canonical rlp: %v", list.err)
	}
	if len(parents) > MaxParents {
		return Payment{}, invalid("more than %d parent QCs", MaxParents)
	}
	tx, err := v.ParseTx(raw)
	if err != nil {
		return Payment{}, err
	}
	p := Payment{Tx: tx}
	for i, raw := range parents {
		qc, err := v.ParseQC(raw)
		if err != nil {
			return Payment{}, parentError(i, err)
		}
		p.Parents = append(p.Parents, qc)
	}
	return p, nil
}

// ParseQC does what [Rules.ParseQC] does.
func (v *Verifier) ParseQC(raw []byte) (*QC, error) { return v.rules.parseQC(raw, v.held, v.sigs) }

// ParseBatch does what [Rules.ParseBatch] does.
func (v *Verifier) ParseBatch(raw []byte) (*Batch, error) { return v.rules.parseBatch(raw, v.sigs) }

// ParseExcerpt does what [Rules.ParseExcerpt] does.
func (v *Verifier) ParseExcerpt(raw []byte) (*Excerpt, error) {
	return v.rules.parseExcerpt(raw, v.sigs)
}

// ParseCertificate does what [Rules.ParseCertificate] does.
func (v *Verifier) ParseCertificate(committee, id ID, raw []byte) (*Certificate, error) {
	return v.rules.parseCertificate(committee, id, raw, v.sigs)
}

// ParsePromise does what [Rules.ParsePromise] does, but leaves out the QCs of payments for
// which proved is true.
func (v *Verifier) ParsePromise(data []byte, proved func(ID) bool) (*Promise, error) {
	return v.rules.parsePromise(data, v.held, v.sigs, proved)
}
