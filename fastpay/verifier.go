package fastpay

// Memory gives access to the verified payments that a peer has stored.
type Memory interface {
	// Tx returns a stored payment.
	Tx(id ID) (*Tx, bool)
}

// Verifier verifies untrusted messages like [Rules], but checks each signature only once. It skips the signatures of
// stored payments and of recently verified votes. Safe for concurrent use.
type Verifier struct {
	rules *Rules
	held  Memory
	sigs  *sigCache
}

// NewVerifier returns a verifier for one peer. If held is nil, only the signatures of votes are cached.
func NewVerifier(rules *Rules, held Memory) *Verifier {
	if held == nil {
		held = noMemory{}
	}
	return &Verifier{rules, held, newSigCache()}
}

type noMemory struct{}

func (noMemory) Tx(ID) (*Tx, bool) { return nil, false }

// OnCheck makes the verifier call f for each signature that it checks. Call it before any other method. f must be safe for
// concurrent use.
func (v *Verifier) OnCheck(f func()) { v.sigs.onCheck = f }

// Rules returns the rules of the peer's network.
func (v *Verifier) Rules() *Rules { return v.rules }

// ParseTx is like [Rules.ParseTx]. For a stored payment it returns the stored value.
func (v *Verifier) ParseTx(raw []byte) (*Tx, error) {
	return v.rules.parseTx(raw, true, v.held, v.sigs)
}

// ParsePayment is like [Rules.ParsePayment].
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

// ParseQC is like [Rules.ParseQC], but does not check that the payment expires within its committee's epoch.
func (v *Verifier) ParseQC(raw []byte) (*QC, error) { return v.rules.parseQC(raw, v.held, v.sigs) }

// ParseBatch is like [Rules.ParseBatch].
func (v *Verifier) ParseBatch(raw []byte) (*Batch, error) { return v.rules.parseBatch(raw, v.sigs) }

// ParseExcerpt is like [Rules.ParseExcerpt].
func (v *Verifier) ParseExcerpt(raw []byte) (*Excerpt, error) {
	return v.rules.parseExcerpt(raw, v.sigs)
}

// ParseCertificate is like [Rules.ParseCertificate].
func (v *Verifier) ParseCertificate(committee, id ID, raw []byte) (*Certificate, error) {
	return v.rules.parseCertificate(committee, id, raw, v.sigs)
}

// ParsePromise is like [Rules.ParsePromise], but omits the QCs of payments for which proved returns true.
func (v *Verifier) ParsePromise(data []byte, proved func(ID) bool) (*Promise, error) {
	return v.rules.parsePromise(data, v.held, v.sigs, proved)
}
