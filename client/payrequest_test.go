package client

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// customer is a wallet that pays the request INV-1 for 20 units to account 9. The minimum amount is 3.
type customer struct {
	*Client
	w       *world
	disk    *vfs.MemFS
	request request.Request
}

func newCustomer(t *testing.T) *customer {
	w := newWorld(t, 1)
	var err error
	w.rules, err = fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{w.committee}, Assets: []fastpay.Asset{{Address: asset, MinAmount: *uint256.NewInt(3)}},
		MaxFees: []uint256.Int{*uint256.NewInt(1_000)}, MinSettle: 60, DefaultLife: 600, MaxLife: 3_600,
	})
	require.NoError(t, err)
	c := &customer{w: w, disk: vfs.NewCrashableMem()}
	c.Client = startOn(t, w, c.disk)
	c.request = request.Request{Payee: crypto.PubkeyToAddress(w.account(9).PublicKey), Asset: asset, Amount: *uint256.NewInt(20), Note: "INV-1"}
	return c
}

// payByHand pays with the request's note, but without the request.
func (c *customer) payByHand(units uint64) {
	o := c.w.order(units)
	o.To, o.Note = c.request.Payee, c.request.Note
	_, err := c.Pay(c.w.t.Context(), o)
	require.NoError(c.w.t, err)
}

// pays asserts the amount of the payment that an order returns, and whether it was made before.
func (c *customer) pays(o RequestOrder, units uint64, before bool) {
	c.w.t.Helper()
	id, repeated, err := c.PayRequest(c.w.t.Context(), &c.request, o)
	require.NoError(c.w.t, err)
	require.Equal(c.w.t, []any{*uint256.NewInt(units), before}, []any{paid(c.w.t, c.Client, id).Amount(), repeated})
}

func (c *customer) refuses(o RequestOrder, cause error, left uint64) {
	c.w.t.Helper()
	_, _, err := c.PayRequest(c.w.t.Context(), &c.request, o)
	require.Equal(c.w.t, &RemainderError{cause, asset, *uint256.NewInt(left), *uint256.NewInt(3)}, err)
}

func amountOf(units uint64) RequestOrder { return RequestOrder{Amount: uint256.NewInt(units)} }

func TestPayRequestPaysTheRemainder(t *testing.T) {
	c := newCustomer(t)
	c.payByHand(4)
	c.refuses(amountOf(20), ErrAboveRemainder, 16)
	c.pays(amountOf(5), 5, false)
	c.pays(amountOf(5), 5, true)
	c.Client = startOn(t, c.w, c.disk.CrashClone(vfs.CrashCloneCfg{}))
	c.pays(RequestOrder{}, 11, false)
	c.pays(RequestOrder{}, 11, true)
	c.refuses(amountOf(6), ErrRequestCovered, 0)
	c.pays(RequestOrder{Again: true}, 20, false)
}

func TestPayRequestWithAKey(t *testing.T) {
	c := newCustomer(t)
	c.payByHand(4)
	keyed := RequestOrder{Key: "order 1"}
	c.pays(keyed, 16, false)
	c.pays(keyed, 16, true)
	c.refuses(RequestOrder{}, ErrRequestCovered, 0)
	c.request.Amount.SetUint64(30)
	_, _, err := c.PayRequest(t.Context(), &c.request, keyed)
	require.ErrorIs(t, err, ErrKeyReused)
}

func TestRemainderBelowTheMinimumRequiresConsent(t *testing.T) {
	c := newCustomer(t)
	c.payByHand(19)
	c.refuses(RequestOrder{}, ErrBelowMinimum, 1)
	c.refuses(amountOf(4), ErrAboveRemainder, 1)
	c.pays(amountOf(3), 3, false)
	c.pays(RequestOrder{}, 3, true)
}

func TestPaymentsForAnEarlierRequestDoNotCount(t *testing.T) {
	c := newCustomer(t)
	c.pays(RequestOrder{}, 20, false)
	c.request.Expires = 1 << 40
	c.pays(RequestOrder{}, 20, false)
}

func TestRefundedPartIsDueAgain(t *testing.T) {
	c := newCustomer(t)
	c.payByHand(8)
	env := c.w.incoming(9, 5, 1_500, 1).Tx().Envelope()
	env.Note = fastpay.NoteHash(invoice.RefundNote("INV-1"))
	refund, err := c.w.rules.SignTx(env, c.w.account(9))
	require.NoError(t, err)
	c.w.report(c.Client, refund, 1)
	c.pays(RequestOrder{}, 17, false)
}

func TestRequestIsPaidOnceByAllAccounts(t *testing.T) {
	c := newCustomer(t)
	require.NoError(t, c.AddAccounts(c.w.account(1)))
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	_, _, err := c.PayRequest(canceled, &c.request, RequestOrder{})
	require.ErrorIs(t, err, context.Canceled)
	c.pays(RequestOrder{}, 20, false)
	c.pays(RequestOrder{From: c.Accounts()[1]}, 20, true)
}

func TestEveryPartCountsAgainstTheDailyLimit(t *testing.T) {
	c := newCustomer(t)
	c.cfg.DailyLimit = map[common.Address]uint256.Int{asset: *uint256.NewInt(19)}
	for _, units := range []uint64{5, 6} {
		_, _, err := c.Allowance().PayRequest(t.Context(), &c.request, amountOf(units))
		require.NoError(t, err)
	}
	_, _, err := c.Allowance().PayRequest(t.Context(), &c.request, RequestOrder{})
	require.Equal(t, &LimitError{asset, *uint256.NewInt(8)}, err)
}
