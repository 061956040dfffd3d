package planner

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// plansFile is shared with the page's planner: see aggregator/web/peer/planvectors.test.ts.
const plansFile = "../../fastpay/testdata/plans.json"

var update = flag.Bool("update", false, "rewrite "+plansFile)

// Accounts of the vectors. Each is named by the byte that its private key repeats; higher bytes are other payers.
const (
	payer byte = 1 + iota
	payee
	other
)

// planVector is one case: the inputs of a planner, and the envelope or refusal that it must return.
type planVector struct {
	Name      string                           `json:"name"`
	Network   string                           `json:"network"`
	Time      uint64                           `json:"time"`                      // of the finalized block, number 10
	Successor uint64                           `json:"successor_start,omitempty"` // when the next committee becomes active
	Heads     []hexutil.Bytes                  `json:"heads"`
	Accounts  map[common.Address]accountVector `json:"accounts"`
	Payments  []paymentVector                  `json:"payments,omitempty"`
	From      common.Address                   `json:"from"`
	To        common.Address                   `json:"to"`
	Amount    uint64                           `json:"amount"`
	Note      string                           `json:"note"`

	Envelope  hexutil.Bytes `json:"envelope,omitempty"`
	Refusal   fastpay.Code  `json:"refusal,omitempty"`
	Spendable string        `json:"spendable,omitempty"`
	// PageRefusal is set where the page, which cannot read the chain, refuses although Go plans a payment.
	PageRefusal fastpay.Code `json:"page_refusal,omitempty"`
}

type accountVector struct {
	Balance uint64     `json:"balance"`
	Nonce   uint64     `json:"nonce"`
	Last    fastpay.ID `json:"last,omitzero"` // the payment that used the slot before Nonce
}

// paymentVector is a QC, or a payment of the payer that has none. Stage is the stage that validators report.
type paymentVector struct {
	QC    hexutil.Bytes `json:"qc,omitempty"`
	Tx    hexutil.Bytes `json:"tx,omitempty"`
	Stage fastpay.Stage `json:"stage,omitempty"`
}

func (v *planVector) AccountAt(_ context.Context, _ uint64, _ common.Hash, token, owner common.Address, _ uint256.Int) (uint256.Int, uint64, *tx76.Outcome, error) {
	a := v.Accounts[owner]
	last := &tx76.Outcome{Sender: owner, Nonce: a.Nonce - 1, Transfers: []tx76.MemoTransfer{{Token: token, From: owner, Memo: a.Last}}}
	return *uint256.NewInt(a.Balance), a.Nonce, last, nil
}

func (*planVector) RefusalAt(context.Context, uint64, common.Hash, common.Address, common.Address, common.Address) (refusal, err error) {
	return nil, nil
}

func (*planVector) ExitingAt(context.Context, uint64, common.Hash, common.Address, common.Address) (bool, error) {
	return false, nil
}

// plan runs the planner on the vector's encoded inputs, stores the result in the vector, and summarizes it.
func (v *planVector) plan(t *testing.T, rules *fastpay.Rules) string {
	now := func() time.Time { return time.Unix(0, 0) }
	r, err := replica.New(replica.Config{Rules: rules, Limits: fastpay.DefaultBoardLimits(), Now: now, Jitter: func() float64 { return 0 }})
	require.NoError(t, err)
	rules.Relieve(rules.Committees()[0], v.Successor)
	require.NoError(t, r.Update(func(b *fastpay.Board) {
		for _, raw := range v.Heads {
			require.NoError(t, b.AddHead(must(rules.ParseHead(raw))))
		}
		for _, p := range v.Payments {
			if p.QC != nil {
				require.NoError(t, b.AddQC(must(rules.ParseQC(p.QC))))
				continue
			}
			tx := must(rules.ParseTx(p.Tx))
			b.Pin(tx)
			if p.Stage == fastpay.StageRejected {
				b.NoteReject(tx.ID(), 0, fastpay.Reject{Code: fastpay.NotPaymentTx})
				b.NoteReject(tx.ID(), 1, fastpay.Reject{Code: fastpay.NotPaymentTx})
			}
		}
	}))
	p := New(Config{Rules: rules, Replica: r, Chain: v, Now: now})
	p.Pin(fastpay.Block{Number: 10, Time: v.Time}, nil, false, now())
	turn := must(p.Take(t.Context()))
	defer turn.Release()
	order := Order{To: v.To, Asset: asset, Amount: *uint256.NewInt(v.Amount), Note: v.Note, Parents: Parents{Auto: true}}
	env, funds, err := turn.Plan(t.Context(), v.From, order)
	if v.Refusal = fastpay.Classify(err).Code; err == nil || v.Refusal == fastpay.InsufficientFunds {
		v.Spendable = funds.Spendable.String()
	}
	if err != nil {
		return string(v.Refusal)
	}
	v.Envelope = env.Encode()
	return fmt.Sprintf("seq %d, restart %d, fee %s, %d parents, until %d", env.Seq, env.Restart, env.Fee.Dec(), len(env.Parents), env.ValidBefore)
}

// must returns a value of a test's setup, which cannot fail.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func keyOf(account byte) *ecdsa.PrivateKey {
	return must(crypto.ToECDSA(bytes.Repeat([]byte{account}, 32)))
}

func addressOf(account byte) common.Address { return crypto.PubkeyToAddress(keyOf(account).PublicKey) }

// vectorNetwork returns a network of four validators whose epoch ends at chain time 100,000.
func vectorNetwork(keys []ed25519.PrivateKey, lane netfile.Lane, fee, surcharge uint64) *netfile.File {
	f := netfile.New(netfile.Params{Name: "plans", ChainID: 1337, Lane: lane, BlockTime: time.Second})
	f.Assets[0].Address = netfile.Address(asset)
	f.Limits = netfile.Limits{MinSettleSeconds: 60, DefaultLifeSeconds: 600, MaxLifeSeconds: 3_600, SponsoredPerPayerPerHour: 1}
	c := netfile.Committee{Epoch: 1, End: 100_000}
	c.SetFees(lane, fastpay.Fees{Base: *uint256.NewInt(fee), Surcharge: *uint256.NewInt(surcharge)})
	for i, key := range keys {
		m := netfile.Member{Name: fmt.Sprint("v", i), Key: netfile.Key(key.Public().(ed25519.PublicKey)), Weight: 1, Sponsor: netfile.Address{1, byte(i)}}
		if lane == netfile.VaultLane {
			m.NodeKey = fastpay.VaultVoter(must(fastpay.VaultKey(key)))
			f.Chain.Vault, f.Chain.VaultVersion = netfile.Address{2}, 2
		}
		c.Members = append(c.Members, m)
	}
	f.Committees = []netfile.Committee{c}
	return f
}

// builder creates the inputs of a vector.
type builder struct {
	*planVector
	rules *fastpay.Rules
	keys  []ed25519.PrivateKey
}

func (b builder) balance(account byte, units uint64) {
	b.Accounts[addressOf(account)] = accountVector{Balance: units}
}

// sign returns a payment that follows prev in its lane, or that is the lane's first if prev is nil.
func (b builder) sign(from, to byte, amount, validBefore uint64, prev *fastpay.Tx, parents ...fastpay.ID) *fastpay.Tx {
	c := b.rules.Committees()[0]
	env := fastpay.Envelope{
		ChainID: c.ChainID(), CommitteeID: c.ID(), Asset: asset, Sender: addressOf(from), Recipient: addressOf(to), Amount: *uint256.NewInt(amount),
		MaxFee: b.rules.MaxFeeFor(c), Fee: c.Fees().Max(), Parents: parents, ValidBefore: validBefore,
	}
	if env.Prev = env.Lane().Genesis(); prev != nil {
		env.Seq, env.Prev = prev.Seq()+1, prev.ID()
	}
	return must(b.rules.SignTx(env, keyOf(from)))
}

// add adds a payment with a QC, unless its stage says that it has none. A finalized payment advances its lane.
func (b builder) add(stage fastpay.Stage, tx *fastpay.Tx) *fastpay.Tx {
	if stage == fastpay.StageUnknown || stage == fastpay.StageRejected {
		b.Payments = append(b.Payments, paymentVector{Tx: tx.Encode(), Stage: stage})
		return tx
	}
	c := b.rules.Committees()[0]
	var votes []*fastpay.Certificate
	for signer, key := range b.keys {
		votes = append(votes, must(fastpay.SignBatch(c, signer, []fastpay.ID{tx.ID()}, key)).Certificate(0))
	}
	b.Payments = append(b.Payments, paymentVector{QC: fastpay.NewQC(c, tx, votes).Encode(), Stage: stage})
	if stage == fastpay.StageFinalized {
		b.Accounts[tx.Sender()] = accountVector{b.Accounts[tx.Sender()].Balance, tx.Seq() + 1, tx.ID()}
	}
	return tx
}

// paid adds a payment from the payer to the payee.
func (b builder) paid(stage fastpay.Stage, amount, validBefore uint64, prev *fastpay.Tx, parents ...fastpay.ID) *fastpay.Tx {
	return b.add(stage, b.sign(payer, payee, amount, validBefore, prev, parents...))
}

// credits adds one certified, funded payment to the payer for each amount, and returns the id of the last.
func (b builder) credits(validBefore uint64, amounts ...uint64) (last fastpay.ID) {
	for _, amount := range amounts {
		from := other + byte(len(b.Payments))
		b.balance(from, 1_000)
		last = b.add(fastpay.StageCertified, b.sign(from, payer, amount, validBefore, nil)).ID()
	}
	return last
}

// Unless a case changes them, the chain time is 1,000, the payer has 100 units, and the payee is new.
func TestPlanVectors(t *testing.T) {
	const certified, finalized, expired = fastpay.StageCertified, fastpay.StageFinalized, fastpay.StageExpired
	const first, wait, short = "seq 0, restart 0, fee 0, 0 parents, until 1600", "TEMPORARY_UNAVAILABLE", "INSUFFICIENT_FUNDS"
	keys := newWorld(t).keys
	networks := map[string]*netfile.File{
		"ordinary": vectorNetwork(keys, netfile.PaymentLane, 0, 0), "ordinary with fees": vectorNetwork(keys, netfile.PaymentLane, 2, 3),
		"vault": vectorNetwork(keys, netfile.VaultLane, 0, 0), "vault with fees": vectorNetwork(keys, netfile.VaultLane, 2, 3),
	}
	none := func(builder) {}
	var lines [][]byte
	for _, tc := range []struct {
		name, network string
		amount        uint64
		setup         func(b builder)
		want          string
	}{
		{"the whole balance", "", 100, none, first},
		{"the whole balance", "vault", 100, none, first},
		{"one unit too much", "", 101, none, short},
		{"after an executed payment", "", 100, func(b builder) { b.paid(finalized, 5, 1_100, nil) }, "seq 1, restart 0, fee 0, 0 parents, until 1600"},
		{"after a certified and an uncertified payment", "", 70, func(b builder) { b.paid("", 20, 1_500, b.paid(certified, 10, 1_500, nil)) }, "seq 2, restart 0, fee 0, 0 parents, until 1600"},
		{"pending payments reduce the funds", "vault", 91, func(b builder) { b.paid(certified, 10, 1_500, nil) }, short},

		{"no credit is cited while the balance suffices", "", 100, func(b builder) { b.credits(2_000, 50) }, first},
		{"the largest credits are cited first", "", 115, func(b builder) { b.credits(2_000, 1, 10, 5) }, "seq 0, restart 0, fee 0, 2 parents, until 1600"},
		{"equal credits are chosen by id", "vault", 105, func(b builder) { b.credits(2_000, 5, 5, 5) }, "seq 0, restart 0, fee 0, 1 parents, until 1600"},
		{"at most eight credits count", "", 109, func(b builder) { b.credits(2_000, 1, 1, 1, 1, 1, 1, 1, 1, 1) }, short},
		{"a cited credit is not cited again", "", 30, func(b builder) { b.paid(certified, 120, 1_300, nil, b.credits(1_400, 50)) }, "seq 1, restart 0, fee 0, 0 parents, until 1400"},
		{"a cited credit counts once", "vault", 31, func(b builder) { b.paid(certified, 120, 1_300, nil, b.credits(1_400, 50)) }, short},
		{"an executed credit is in the balance", "", 101, func(b builder) { b.add(finalized, b.sign(other, payer, 50, 2_000, nil)) }, short},

		{"a credit limits the expiry", "", 101, func(b builder) { b.credits(1_065, 1) }, "seq 0, restart 0, fee 0, 1 parents, until 1065"},
		{"a credit that expires too soon does not count", "", 101, func(b builder) { b.credits(1_064, 1) }, short},
		{"a credit's predecessor limits the expiry", "vault", 101, func(b builder) {
			b.balance(other, 10)
			b.add(certified, b.sign(other, payer, 1, 2_000, b.add(certified, b.sign(other, payee, 1, 1_200, nil))))
		}, "seq 0, restart 0, fee 0, 1 parents, until 1200"},
		{"a cited credit expires too soon", "", 1, func(b builder) { b.paid(certified, 120, 1_050, nil, b.credits(1_050, 50)) }, wait},
		{"the epoch limits the expiry", "", 1, func(b builder) { b.Time = 99_900 }, "seq 0, restart 0, fee 0, 0 parents, until 100000"},
		{"the epoch ends too soon", "", 1, func(b builder) { b.Time = 99_950 }, wait},
		{"a successor shortens the least lifetime", "", 1, func(b builder) { b.Successor = 1_012 }, "seq 0, restart 0, fee 0, 0 parents, until 1012"},
		{"a successor starts too soon", "", 1, func(b builder) { b.Successor = 1_011 }, wait},

		{"an expired lane restarts", "", 100, func(b builder) { b.paid(expired, 10, 900, nil) }, "seq 0, restart 1000, fee 0, 0 parents, until 1600"},
		{"a restart waits for the last expiry", "vault", 1, func(b builder) { b.paid(certified, 1, 1_300, b.paid(expired, 1, 900, nil)) }, wait},
		{"a rejected payment blocks the lane", "", 1, func(b builder) { b.paid(fastpay.StageRejected, 1, 1_300, nil) }, wait},
		{"the payment before a certified one is unknown", "", 1, func(b builder) {
			b.paid(certified, 1, 1_500, b.sign(payer, payee, 2, 1_500, nil))
		}, wait},
		{"the last executed payment is unknown", "", 1, func(b builder) {
			b.Accounts[b.From] = accountVector{100, 3, fastpay.ID{7}}
			b.PageRefusal = fastpay.TemporaryUnavailable
		}, "seq 3, restart 0, fee 0, 0 parents, until 1600"},

		{"a lane's first payment pays the surcharge", "ordinary with fees", 95, func(b builder) { b.balance(payee, 1) }, "seq 0, restart 0, fee 5, 0 parents, until 1600"},
		{"a later payment pays the base fee", "ordinary with fees", 92, func(b builder) { b.balance(payee, 1); b.paid(certified, 1, 1_500, nil) }, "seq 1, restart 0, fee 2, 0 parents, until 1600"},
		{"a lane's first payment pays the base fee", "vault with fees", 98, func(b builder) { b.balance(payee, 1) }, "seq 0, restart 0, fee 2, 0 parents, until 1600"},
		{"a new payee costs the surcharge", "vault with fees", 95, none, "seq 0, restart 0, fee 5, 0 parents, until 1600"},
		{"the fee requires a credit", "vault with fees", 96, func(b builder) { b.credits(2_000, 1) }, "seq 0, restart 0, fee 5, 1 parents, until 1600"},
		{"the fee causes a shortfall", "ordinary with fees", 96, none, short},
	} {
		v := &planVector{
			Name: tc.name, Network: cmp.Or(tc.network, "ordinary"), Time: 1_000, Accounts: map[common.Address]accountVector{},
			From: addressOf(payer), To: addressOf(payee), Amount: tc.amount, Note: "invoice 7",
		}
		b := builder{v, must(networks[v.Network].Rules()), keys}
		b.balance(payer, 100)
		tc.setup(b)
		for signer, key := range keys[:2] {
			c, view := b.rules.Committees()[0], fastpay.HeadView{Height: 10, Time: v.Time, FinalizedHeight: 10, FinalizedTime: v.Time}
			v.Heads = append(v.Heads, must(fastpay.NewHead(c, signer, view, ed25519.Sign(key, fastpay.HeadDigest(c, signer, view).Bytes()))).Encode())
		}
		require.Equal(t, tc.want, v.plan(t, b.rules), "%s: %s", v.Network, tc.name)
		lines = append(lines, must(json.Marshal(v)))
	}

	files := make(map[string]document.Network)
	for name, f := range networks {
		files[name] = document.NetworkOf(f)
	}
	have := fmt.Sprintf("{\"networks\": %s,\n\"cases\": [\n%s\n]}\n", must(json.Marshal(files)), bytes.Join(lines, []byte(",\n")))
	if *update {
		require.NoError(t, os.WriteFile(plansFile, []byte(have), 0o644))
	}
	require.Equal(t, string(must(os.ReadFile(plansFile))), have, "if the change is intended, run this test with -update")
}
