package main

import (
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli/wallet"
	"github.com/allegro-p2p/allegro/internal/api"
)

// An undelivered message is shown with the reason, including a missing receiver.
func TestDeliveryIsReported(t *testing.T) {
	const delivered, undelivered, noReceiver = "delivered at 2030-", "not delivered", "not delivered: config.toml has neither"
	failed := api.OrderMessage{Attempts: "3", Problem: new("refused")}
	for _, tt := range []struct {
		m        api.OrderMessage
		receiver bool
		want     string
	}{
		{api.OrderMessage{Delivered: new("1900000000000000")}, true, delivered},
		{api.OrderMessage{Delivered: new("1900000000000000")}, false, delivered},
		{failed, true, undelivered + " after 3 attempts: refused"},
		{api.OrderMessage{}, true, undelivered},
		{api.OrderMessage{}, false, noReceiver},
	} {
		if got := wallet.DeliveryText(&tt.m, tt.receiver); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%+v, receiver %t: %q, want %q", tt.m, tt.receiver, got, tt.want)
		}
	}
}
