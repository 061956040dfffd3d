package fastpay

import (
	"errors"
	"testing"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

func feesOf(base, surcharge uint64) Fees {
	return Fees{*uint256.NewInt(base), *uint256.NewInt(surcharge)}
}

// paying sets a payment's fee.
func paying(fee uint64) change { return func(e *Envelope) { e.Fee.SetUint64(fee) } }

// withFees returns a committee with fees. The sponsor of member i is account 50+i.
func withFees(t testing.TB, c *Committee, fees Fees) *Committee {
	t.Helper()
	var sponsors []common.Address
	for i := range c.Len() {
		sponsors = append(sponsors, account(50+i))
	}
	var err error
	if c.LaneKind() == VaultLane {
		c, err = NewVaultCommitteeV2(c.ChainID(), c.Epoch(), c.Start(), c.End(), c.Vault(), c.body.Members)
	} else {
		c, err = c.WithGas(Gas{Limit: FeePaymentGas})
	}
	noError(t, err)
	c, err = c.WithFees(fees, sponsors)
	noError(t, err)
	return c
}

// charging makes the network's first committee require fees.
func (n *network) charging(t testing.TB, fees Fees) *network {
	t.Helper()
	c, cfg := withFees(t, n.c, fees), n.cfg
	n.keys[c.ID()], n.c = n.keys[n.c.ID()], c
	cfg.Committees = append([]*Committee{c}, cfg.Committees[1:]...)
	var err error
	n.Rules, err = NewRules(cfg)
	noError(t, err)
	return n
}

func TestFeeIsSignedAsASecondCall(t *testing.T) {
	n := newNetwork4(t).charging(t, feesOf(2, 3))
	tx := n.pay(t, 0, 1, 50, paying(300))
	parsed, err := n.ParseTx(tx.Encode())
	noError(t, err)
	equal(t, "fee", parsed.Fee(), *uint256.NewInt(300))
	equal(t, "debit", parsed.Debit(), *uint256.NewInt(350))
	equal(t, "encoding", string(tx.env.Encode()), string(encode(&tx.env)))

	chain := tx.Transaction(n.c)
	equal(t, "sign hash", tx.env.transactionHash(tx.id, n.c), chain.SignHash())
	equal(t, "calls", len(chain.Calls), 2)
	equal(t, "token of the fee", *chain.Calls[1].To, usd)
	home := account(50 + tx.Lane().Home(n.c, 0))
	want := append(common.FromHex("a9059cbb"), abiWords(addressWord(home), wordOf(300))...)
	equal(t, "second call", hexOf(chain.Calls[1].Input), hexOf(want))
}

func TestFeeCannotBeChangedAfterSigning(t *testing.T) {
	for n, kind := range map[*network]change{newNetwork4(t): func(*Envelope) {}, newVaultNetwork(t): noMaxFee} {
		n.charging(t, feesOf(2, 3))
		tx := n.pay(t, 0, 1, 50, kind, paying(5))
		for _, fee := range []uint64{0, 4, 6} {
			_, err := n.NewTx(n.envelope(0, 1, 50, kind, paying(fee)), tx.Signature())
			refused(t, err, InvalidFormat, "signature")
		}
	}
}

func TestEnvelopeWithAFeeHasOneEncoding(t *testing.T) {
	env := newNetwork4(t).envelope(0, 1, 5)
	for _, c := range []struct {
		tail  []any
		valid bool
	}{
		{[]any{uint(0), uint(7)}, true}, {[]any{uint(1), uint(7)}, true}, {[]any{uint(1)}, true},
		{[]any{uint(0)}, false}, {[]any{uint(0), uint(0)}, false}, {[]any{uint(1), uint(0)}, false},
		{[]any{uint(2), uint(7)}, false}, {[]any{uint(0), uint(7), uint(1)}, false},
	} {
		raw := reencode(t, env.Encode(), func(fields []any) []any { return append(fields, c.tail...) })
		parsed, err := ParseEnvelope(raw)
		if (err == nil) != c.valid || c.valid && string(parsed.Encode()) != string(raw) {
			t.Errorf("envelope that ends in %v: error %v", c.tail, err)
		}
	}
}

func TestFeeThatTheChainCannotCollectIsInvalid(t *testing.T) {
	ordinary, v1, v2 := newNetwork4(t), newVaultNetwork(t), newVaultNetwork(t).charging(t, Fees{})
	_, err := ordinary.SignTx(ordinary.envelope(0, 1, 5, paying(1)), payer(0))
	refused(t, err, InvalidFormat, "cannot carry a fee")
	_, err = v1.SignTx(v1.envelope(0, 1, 5, noMaxFee, paying(1)), payer(0))
	refused(t, err, InvalidFormat, "cannot carry a fee")
	v2.pay(t, 0, 1, 5, noMaxFee, paying(1))
	for name, f := range map[string]change{
		"sum of 129 bits": func(e *Envelope) { e.Amount.SetAllOne().Rsh(&e.Amount, 128) },
		"sum that wraps":  func(e *Envelope) { e.Fee.SetAllOne() },
	} {
		if _, err = v2.SignTx(v2.envelope(0, 1, 5, noMaxFee, paying(1), f), payer(0)); !errors.Is(err, InvalidFormat) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRequiredFee(t *testing.T) {
	t.Run("ordinary accounts", func(t *testing.T) {
		s := newSceneOn(t, newNetwork4(t).charging(t, feesOf(2, 3)), 100, 10, 0)
		s.refuses(s.pay(0, 1, 5, paying(4)), FeeTooLow, "requires 5") // the lane's first payment
		first := s.promise(s.pay(0, 1, 5, paying(5)))
		s.refuses(s.pay(0, 1, 5, on(first), paying(1)), FeeTooLow, "requires 2")
		s.accepts(s.pay(0, 1, 5, on(first), paying(2)))
		toNew := s.pay(0, 2, 5, on(first), paying(2))
		s.refuses(toNew, FeeTooLow, "requires 5")
		s.mine(5, includes(s.pay(1, 2, 1, paying(5))))
		s.accepts(toNew)
	})
	t.Run("vault", func(t *testing.T) {
		s := newSceneOn(t, newVaultNetwork(t).charging(t, feesOf(2, 3)), 100, 10, 0)
		s.accepts(s.pay(0, 1, 5, noMaxFee, paying(2)))
		s.refuses(s.pay(0, 2, 5, noMaxFee, paying(4)), FeeTooLow, "requires 5")
		s.refuses(s.pay(0, 1, 5, noMaxFee, paying(4), func(e *Envelope) { e.Payout = true }), FeeTooLow, "requires 5")
	})
}

func TestFeeIsDebitedAndNotCredited(t *testing.T) {
	s := newSceneOn(t, newNetwork4(t).charging(t, feesOf(2, 0)), 20, 0, 1)
	s.refuses(s.pay(0, 1, 19, paying(2)), InsufficientFunds, "the payment needs 21")
	first := s.certified(s.promise(s.pay(0, 1, 10, paying(2))))
	s.refuses(s.pay(0, 1, 7, on(first), paying(2)), InsufficientFunds, "8 units are spendable")
	s.accepts(s.pay(0, 1, 6, on(first), paying(2)))
	s.refuses(s.pay(1, 2, 9, citing(first), paying(2)), InsufficientFunds, "10 units are spendable")
	s.accepts(s.pay(1, 2, 8, citing(first), paying(2)))
}

// A fee transfer that the issuer forbids would revert the payment. A sponsor's receive policy would not.
func TestPolicyOfTheFeeTransfer(t *testing.T) {
	s := newSceneOn(t, newNetwork4(t).charging(t, feesOf(2, 0)), 20, 1)
	tx := s.pay(0, 1, 5, paying(2))
	fee := Transfer{usd, account(0), s.c.FeeRecipient(tx.Lane())}
	s.chain.policies = map[Transfer]error{fee: errors.New("frozen")}
	s.refuses(tx, NotPaymentTx, "frozen")
	s.chain.policies[fee] = tx76.ErrReceivePolicy
	s.mine(5)
	s.accepts(tx)
}

func TestCommitteeTermsSurviveEncoding(t *testing.T) {
	ordinary, v1 := newNetwork4(t).c, newVaultNetwork(t).c
	seen := make(map[common.Hash]bool)
	for _, c := range []*Committee{
		ordinary, withFees(t, ordinary, Fees{}), withFees(t, ordinary, feesOf(2, 0)), withFees(t, ordinary, feesOf(2, 3)),
		v1, withFees(t, v1, Fees{}), withFees(t, v1, feesOf(0, 3)),
	} {
		var body committeeBody
		noError(t, rlp.DecodeBytes(encode(&c.body), &body))
		decoded, err := body.committee()
		noError(t, err)
		equal(t, "id", decoded.ID(), c.ID())
		equal(t, "fees", decoded.Fees(), c.Fees())
		equal(t, "id seen before", seen[c.ID()], false)
		seen[c.ID()] = true
	}
}

func TestFeesThatACommitteeCannotHave(t *testing.T) {
	n := newNetwork4(t)
	charging := withFees(t, n.c, feesOf(2, 3))
	sponsors := charging.terms().sponsors
	errOf := func(_ *Committee, err error) error { return err }
	for name, err := range map[string]error{
		"the usual gas limit":  errOf(n.c.WithFees(feesOf(2, 3), sponsors)),
		"a lowered gas limit":  errOf(charging.WithGas(defaultGas)),
		"too few sponsors":     errOf(charging.WithFees(feesOf(2, 3), sponsors[1:])),
		"a token as sponsor":   errOf(charging.WithFees(feesOf(2, 3), append([]common.Address{{0x20, 0xc0}}, sponsors[1:]...))),
		"a version 1 vault":    errOf(newVaultNetwork(t).c.WithFees(feesOf(2, 3), nil)),
		"sub-block lanes":      errOf(subBlockCommittee(t, 4).WithFees(feesOf(2, 3), sponsors)),
		"a fee of 65 bits":     errOf(charging.WithFees(Fees{Base: uint256.Int{0, 1}}, sponsors)),
		"zero fees in the RLP": rlp.DecodeBytes(encode([]any{uint(0), uint(FeePaymentGas), uint(0), uint(0), sponsors}), new(terms)),
	} {
		if err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

// Operators approve the seats that they see, so the fees must go to the sponsors of those seats.
func TestSuccessorPaysFeesToItsOwnSponsors(t *testing.T) {
	n := newNetwork4(t)
	next := withFees(t, n.next, feesOf(2, 3))
	var seats []Seat
	for i := range next.Len() {
		seats = append(seats, Seat{Sponsor: account(50 + i)})
	}
	noError(t, n.c.checkSuccessor(next, seats))
	seats[2].Sponsor = account(60)
	if n.c.checkSuccessor(next, seats) == nil {
		t.Error("a successor may pay its fees to an account that sponsors nobody")
	}
}

// feeVectors are examples of every encoding that fees change, for one kind of network.
type feeVectors struct {
	Committee committeeVector    `json:"committee"`
	Fee       string             `json:"fee"`
	Surcharge string             `json:"surcharge"`
	Sponsors  []common.Address   `json:"sponsors,omitempty"` // by signer index
	Vault     common.Address     `json:"vault,omitzero"`
	Body      common.Hash        `json:"body,omitzero"` // see Committee.VaultBody
	RLP       hexutil.Bytes      `json:"rlp"`           // of the committee
	Payments  []feePaymentVector `json:"payments"`
	QC        QCFile             `json:"qc"` // of the first payment
	// Change leads from the first committee of vectors.json to the committee whose id is Successor. That one has the
	// members of the third committee there, and the gas limit, fees and sponsors above.
	Change    changeVector `json:"change,omitzero"`
	Successor common.Hash  `json:"successor,omitzero"`
}

type feePaymentVector struct {
	paymentVector
	Payout       bool           `json:"payout"`
	Fee          string         `json:"fee"`
	FeeRecipient common.Address `json:"fee_recipient,omitzero"`
}

func vectorOfFees(t *testing.T, n *network, txs ...*Tx) feeVectors {
	c, fees := n.c, n.c.Fees()
	v := feeVectors{
		Committee: vectorOfCommittee(c), Fee: fees.Base.Dec(), Surcharge: fees.Surcharge.Dec(),
		Sponsors: c.terms().sponsors, Vault: c.Vault(), RLP: encode(&c.body),
	}
	if c.LaneKind() == VaultLane {
		v.Body = c.VaultBody()
	}
	for _, tx := range txs {
		p := feePaymentVector{vectorOfPayment(c, tx), tx.env.Payout, tx.env.Fee.Dec(), c.FeeRecipient(tx.Lane())}
		p.SignHash = c.scheme.signHash(c, tx.env, tx.id)
		v.Payments = append(v.Payments, p)
	}
	var votes []*Certificate
	for _, ballot := range n.ballots(t, txs[0].ID())[:3] {
		votes = append(votes, ballot.Certificate(0))
	}
	v.QC = NewQC(c, txs[0], votes).File()
	return v
}

func TestFeeVectors(t *testing.T) {
	const file = "testdata/fees.json"
	fees := feesOf(7_000, 6_000)
	n := newNetwork4(t).charging(t, fees)
	ordinary := vectorOfFees(t, n, n.pay(t, 0, 1, 50, paying(13_000)), n.pay(t, 1, 0, 1, paying(1), citingIDs(3)), n.pay(t, 2, 0, 1, paying(0)))
	before := newNetwork(t, 1, 3, 2, 1, 1)
	successor := withFees(t, before.next, fees)
	ordinary.Change, ordinary.Successor = vectorOfChange(t, before, successor, 2), successor.ID()

	n = newVaultNetwork(t).charging(t, fees)
	payout := func(e *Envelope) { e.Payout = true }
	vault := vectorOfFees(t, n, n.pay(t, 0, 1, 50, noMaxFee, paying(7_000)), n.pay(t, 1, 1, 9, noMaxFee, payout, paying(13_000), citingIDs(2)), n.pay(t, 2, 0, 1, noMaxFee, paying(0)))

	requireGolden(t, file, " ", map[string]feeVectors{"ordinary": ordinary, "vault": vault})
}
