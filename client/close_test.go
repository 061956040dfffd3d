package client

import (
	"io"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCallsAfterCloseReturnAnError(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	c := w.client(store)
	w.showBlock(c, 1, 1_000)
	ctx := t.Context()
	id, err := c.Pay(ctx, w.order(5))
	require.NoError(t, err)
	waiting := make(chan error)
	go func() {
		_, err := c.Wait(ctx, id, fastpay.StageFinalized)
		waiting <- err
	}()

	require.NoError(t, c.Close())
	require.NoError(t, store.Close())
	require.ErrorIs(t, <-waiting, ErrClosed)

	for name, call := range map[string]func() error{
		"Pay":       func() error { _, err := c.Pay(ctx, w.order(6)); return err },
		"PayOnce":   func() error { _, _, err := c.PayOnce(ctx, "key", w.order(6)); return err },
		"PayAgain":  func() error { _, err := c.PayAgain(ctx, "key", w.order(6)); return err },
		"Allowance": func() error { _, _, err := c.Allowance().Pay(ctx, "key", w.order(6)); return err },
		"Refund":    func() error { _, _, err := c.Refund(ctx, RefundOrder{Invoice: "7"}); return err },
		"Wait":      func() error { _, err := c.Wait(ctx, id, fastpay.StageCertified); return err },
		"WaitReady": func() error { return c.WaitReady(ctx) },
		"Invoice":   func() error { _, err := c.Invoice("7", time.Time{}); return err },
		"Invoices":  func() error { _, _, err := c.Invoices(InvoiceFilter{Limit: 1}); return err },
		"Export":    func() error { return c.Export(io.Discard, Export{}) },
	} {
		assert.ErrorIs(t, call(), ErrClosed, name)
	}
}
