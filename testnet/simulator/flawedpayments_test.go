package simulator

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	abuser "github.com/allegro-p2p/allegro/testnet/internal/flood"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
)

// unsignedPayment is the first payment of an empty account. The reference ledger ignores it unless it gets a vote.
type unsignedPayment struct {
	fastpay.Envelope
	world     *world
	committee *fastpay.Committee
	key       *ecdsa.PrivateKey
}

func (f *flaws) newPayment() *unsignedPayment {
	w, c := f.world, f.committee
	p := &unsignedPayment{world: w, committee: c, key: crypto.ToECDSAUnsafe(crypto.Keccak256(number(f.Uint64()).Bytes()))}
	p.Envelope = fastpay.Envelope{
		ChainID: c.ChainID(), CommitteeID: c.ID(), Asset: testnet.Asset, Sender: addressOf(p.key), Recipient: abuser.Payee,
		MaxFee: w.rules.MaxFeeFor(c), ValidBefore: chainNow() + w.defaultLife,
	}
	p.Prev, p.Amount[0] = p.Lane().Genesis(), cent
	return p
}

func (p *unsignedPayment) id() fastpay.ID { return p.committee.TxID(&p.Envelope) }

func (p *unsignedPayment) signHash() common.Hash {
	if p.world.inVault() {
		return p.id()
	}
	return p.Transaction(p.committee).SignHash()
}

// signed returns the fields of the FastPayTx.
func (p *unsignedPayment) signed() []any {
	signature, err := tx76.SignSecp256k1(p.signHash(), p.key)
	p.world.must(err)
	return []any{&p.Envelope, signature}
}

// payment returns a tx message with a flaw in its envelope, its signature or its list.
func (f *flaws) payment() flawedMessage {
	w, p, m := f.world, f.newPayment(), flawedMessage{topic: "tx", verdict: fastpay.VerdictReject}
	var tx, extension, others []any
	ignored := func(change func()) func() { return func() { change(); m.verdict = fastpay.VerdictIgnore } }
	changes := edits{
		"the last seq":           func() { p.Seq = math.MaxUint64 },
		"no amount":              func() { p.Amount.Clear() },
		"an amount of 2^128":     func() { p.Amount[2] = 1 },
		"a max_fee of 2^128":     func() { p.MaxFee[2] = 1 },
		"no expiry":              func() { p.ValidBefore = 0 },
		"a v of 0 or 1":          func() { tx = p.signed(); tx[1].([]byte)[64] -= 27 },
		"an extended payment":    func() { tx = append(p.signed(), "more") },
		"an invalid second item": func() { others = []any{[]any{[]any{}, []any{}}} },
		"65 items":               func() { others = slices.Repeat([]any{[]any{p.signed(), []any{}}}, 64) },
		"more than 256 KiB":      func() { extension = []any{make([]byte, 256<<10)} },
		"unknown fields":         func() { extension, m.extra, m.verdict = []any{"more"}, []any{"more"}, fastpay.VerdictAccept },
		"an unknown committee":   ignored(func() { p.CommitteeID[0]++ }),
		"an unlisted asset":      ignored(func() { p.Asset[19] += 9 }),
		"a rival": func() {
			rival := *p
			rival.Amount[0]++
			others, m.convicts, m.verdict = []any{[]any{rival.signed(), []any{}}}, true, fastpay.VerdictAccept
		},
		"a leading zero": func() {
			var fields []any
			w.must(rlp.DecodeBytes(p.Encode(), &fields))
			fields[7] = append([]byte{0}, p.Amount.Bytes()...)
			tx = []any{fields, p.signed()[1]}
		},
	}
	if w.inVault() {
		changes["a max_fee"] = func() { p.MaxFee.SetOne() }
	} else {
		changes["a payout"] = func() { p.Payout = true }
	}
	if f.committee.VaultVersion() == 1 {
		changes["a fee"] = func() { p.Fee.SetOne() }
	}
	if f.hasBlock {
		changes["a past expiry"] = ignored(func() { p.ValidBefore = 1 })
	}
	if first := w.rules.Committees()[0]; first.ID() != p.CommitteeID && f.chance(50) {
		changes = edits{"another topic's committee": func() { p.committee, p.CommitteeID = first, first.ID() }}
	}
	if m.flaw = changes.apply(f.dice); tx == nil {
		tx = p.signed()
	}
	m.payment, m.value = p.id(), w.encode(append([]any{append([]any{tx, []any{}}, extension...)}, others...)...)
	return m
}

// passkeyPayment returns a tx message with a flaw in a WebAuthn or P256 signature.
func (f *flaws) passkeyPayment() flawedMessage {
	w, p, m := f.world, f.newPayment(), flawedMessage{topic: "tx", verdict: fastpay.VerdictReject}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	w.must(err)
	point, err := key.PublicKey.Bytes()
	w.must(err)
	p.Sender = common.BytesToAddress(crypto.Keccak256(point[1:]))
	var (
		challenge, kind, more = p.signHash(), `"type":"webauthn.get"`, `""`
		authenticator         = append(make([]byte, 32), 1, 0, 0, 0, 0)
		highS, altered, plain bool
	)
	m.flaw = edits{
		"no flaw":               func() { m.verdict = fastpay.VerdictAccept },
		"an escaped origin":     func() { more, m.verdict = `"\/"`, fastpay.VerdictIgnore },
		"another challenge":     func() { challenge[0]++ },
		"another type":          func() { kind = `"type":"webauthn.create"` },
		"no type":               func() { kind = `"kind":0` },
		"two types":             func() { kind += "," + kind },
		"an escaped type":       func() { kind = `"type":"webauthn\u002eget"` },
		"an unpaired surrogate": func() { more = `"\ud800"` },
		"invalid UTF-8":         func() { more = "\"\xff\"" },
		"deep nesting":          func() { more = strings.Repeat("[", 17) + strings.Repeat("]", 17) },
		"more than 2,049 bytes": func() { more += strings.Repeat(" ", 2_000) },
		"forbidden flags":       func() { authenticator[32] = pick[byte](f.dice, 0, 0x41, 0x81) },
		"a high s":              func() { highS = true },
		"an altered r":          func() { altered = true },
		"a P256 flag of 2":      func() { plain = true },
	}.apply(f.dice)
	client := fmt.Appendf(nil, `{%s,"challenge":"%s","origin":%s}`, kind, base64.RawURLEncoding.EncodeToString(challenge[:]), more)
	clientHash := sha256.Sum256(client)
	digest, prefix, suffix := sha256.Sum256(slices.Concat(authenticator, clientHash[:])), slices.Concat([]byte{2}, authenticator, client), []byte(nil)
	if plain {
		digest, prefix, suffix = challenge, []byte{1}, []byte{2}
	}
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	w.must(err)
	if other := new(big.Int).Sub(elliptic.P256().Params().N, s); other.Cmp(s) > 0 == highS {
		s = other
	}
	if altered {
		r.Rsh(r, 1)
	}
	signature := slices.Concat(prefix, common.BigToHash(r).Bytes(), common.BigToHash(s).Bytes(), point[1:], suffix)
	m.payment, m.value = p.id(), w.encode([]any{[]any{&p.Envelope, signature}, []any{}})
	return m
}
