package webhook_test

import (
	"context"
	"errors"
	"flag"
	"net"
	"os"
	"os/exec"
	"testing"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/webhook"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// The test binary acts as the command and as its child, whose open connection shows that it is alive.
func TestAJobIsKilledWithItsChildren(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	only := "-test.run=^" + t.Name() + "$"
	switch flag.Arg(0) {
	case "command":
		require.NoError(t, exec.Command(self, only, "child", flag.Arg(1)).Run())
		return
	case "child":
		conn, err := net.Dial("tcp", flag.Arg(1))
		require.NoError(t, err)
		_, err = conn.Read(make([]byte, 1))
		t.Fatalf("the child has outlived the test: %v", err)
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	command, err := webhook.NewCommand([]string{self, only, "command", listener.Addr().String()})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- errors.Join(command.Deliver(ctx, fastpay.ID{}, orders.Message{}), listener.Close()) }()
	child, err := listener.Accept()
	require.NoError(t, err)
	defer child.Close()
	cancel()
	require.ErrorIs(t, <-ended, context.Canceled)
	_, err = child.Read(make([]byte, 1))
	require.Error(t, err)
}
