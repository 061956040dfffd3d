//go:build e2e

package bench

import (
	"testing"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// certified returns a QC with the votes of all validators.
func (p *signers) certified(t *testing.T, seq uint64, change func(*fastpay.Envelope)) *fastpay.QC {
	t.Helper()
	env := p.envelope(seq)
	if change != nil {
		change(&env)
	}
	tx, err := p.rules.SignTx(env, p.payer)
	require.NoError(t, err)
	var votes []*fastpay.Certificate
	for i, key := range p.voteKeys {
		batch, err := fastpay.SignBatch(p.committee, i, []fastpay.ID{tx.ID()}, key)
		require.NoError(t, err)
		votes = append(votes, batch.Certificate(0))
	}
	return fastpay.NewQC(p.committee, tx, votes)
}

// Replay executes certified payments, and detects those that should not have been certified.
func TestReplay(t *testing.T) {
	p, err := newSigners(4, false)
	require.NoError(t, err)
	on := func(below *fastpay.QC) func(*fastpay.Envelope) {
		return func(e *fastpay.Envelope) { e.Prev = below.Tx().ID() }
	}
	first := p.certified(t, 3, func(e *fastpay.Envelope) { e.Prev = common.Hash{3} })
	second := p.certified(t, 4, on(first))
	old := p.certified(t, 2, nil)
	accounts := func(units uint64) map[common.Address]*tempo.Account {
		last := &tx76.Outcome{Transfers: []tx76.MemoTransfer{{Memo: common.Hash{3}}}}
		return map[common.Address]*tempo.Account{p.sender: {Balance: *uint256.NewInt(units), Nonce: 3, Last: last}, p.payee: {}}
	}
	after := accounts(2)
	pending, err := replay([]*fastpay.QC{second, old, first}, after)
	require.NoError(t, err)
	require.Equal(t, 2, pending)
	require.EqualValues(t, 5, after[p.sender].Nonce)
	require.EqualValues(t, 2, after[p.payee].Balance.Uint64())

	for want, broken := range map[string]struct {
		units     uint64
		certified []*fastpay.QC
	}{
		"for one slot":                   {9, []*fastpay.QC{first, p.certified(t, 3, nil)}},
		"1 of 2":                         {1, []*fastpay.QC{first, second}},
		"1 of 1":                         {9, []*fastpay.QC{second}},
		"previous payment is":            {9, []*fastpay.QC{first, p.certified(t, 4, nil)}},
		"previous payment is 0x03000000": {9, []*fastpay.QC{p.certified(t, 3, nil)}},
	} {
		_, err := replay(broken.certified, accounts(broken.units))
		require.ErrorContains(t, err, want)
	}
	_, err = replay([]*fastpay.QC{first}, nil)
	require.ErrorContains(t, err, "not a benchmark account")
}

// A payment is executed once its payer has received the money.
func TestReplayWaitsForMoney(t *testing.T) {
	rich, err := newSigners(1, false)
	require.NoError(t, err)
	poor, err := newSigners(1, false)
	require.NoError(t, err)
	gift := rich.certified(t, 0, func(e *fastpay.Envelope) { e.Recipient = poor.sender })
	spent := poor.certified(t, 0, nil)
	accounts := map[common.Address]*tempo.Account{rich.sender: {Balance: *uint256.NewInt(1)}, poor.sender: {}}
	for _, order := range [][]*fastpay.QC{{gift, spent}, {spent, gift}} {
		accounts[rich.sender], accounts[poor.sender] = &tempo.Account{Balance: *uint256.NewInt(1)}, &tempo.Account{}
		pending, err := replay(order, accounts)
		require.NoError(t, err)
		require.Equal(t, 2, pending)
	}
}

// TestVerify refuses a certificate of another committee.
func TestVerify(t *testing.T) {
	p, err := newSigners(4, false)
	require.NoError(t, err)
	other, err := newSigners(4, false)
	require.NoError(t, err)
	all := []*fastpay.QC{p.certified(t, 0, nil), p.certified(t, 1, nil), p.certified(t, 2, nil)}
	require.NoError(t, verify(t.Context(), p.rules, all))
	require.ErrorIs(t, verify(t.Context(), p.rules, append(all, other.certified(t, 0, nil))), fastpay.WrongCommittee)
}

// qcWallet has the QCs of some payments, and returns err for the others.
type qcWallet struct {
	Wallet
	qcs []*fastpay.QC
	err error
}

func (w qcWallet) QC(id fastpay.ID) (*fastpay.QC, error) {
	for _, qc := range w.qcs {
		if qc.Tx().ID() == id {
			return qc, nil
		}
	}
	return nil, w.err
}

func TestCheckLane(t *testing.T) {
	p, err := newSigners(4, false)
	require.NoError(t, err)
	first := p.certified(t, 0, nil)
	second := p.certified(t, 1, func(e *fastpay.Envelope) { e.Prev = first.Tx().ID() })
	rival := p.certified(t, 1, func(e *fastpay.Envelope) { e.Prev = common.Hash{1} })
	check := func(w qcWallet, made ...*fastpay.QC) (int, error) {
		var ids []fastpay.ID
		for _, qc := range made {
			ids = append(ids, qc.Tx().ID())
		}
		return checkLane(w, ids)
	}

	all := qcWallet{qcs: []*fastpay.QC{first, second, rival}}
	checked, err := check(all, second, first)
	require.NoError(t, err)
	require.Equal(t, 2, checked)
	_, err = check(all, second, rival)
	require.ErrorContains(t, err, "are certified for one slot")
	_, err = check(all, first, rival)
	require.ErrorContains(t, err, "as its predecessor")

	checked, err = check(qcWallet{qcs: all.qcs[:1], err: client.ErrNoQC}, first, second)
	require.NoError(t, err, "a payment can be included before its votes arrive")
	require.Equal(t, 1, checked)
	_, err = check(qcWallet{qcs: all.qcs[:1], err: fastpay.WrongCommittee}, first, second)
	require.ErrorIs(t, err, fastpay.WrongCommittee)
}
