package node

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	log "github.com/ipfs/go-log/v2"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
)

var logger = log.Logger("allegro/daemon")

// serveSignals keeps a peer running after its output is closed, and after SIGHUP unless it runs in a terminal. It catches
// both signals, because child processes would inherit ignored ones. The returned function ends that.
func serveSignals(ctx context.Context, stderr io.Writer) (stop func()) {
	discarded := make(chan os.Signal, 1)
	signal.Notify(discarded, syscall.SIGPIPE)
	if _, interactive := cli.Terminal(stderr); !interactive {
		signal.Ignore(syscall.SIGHUP) // removes the handler that cancels ctx
		signal.Notify(discarded, syscall.SIGHUP)
	}
	return func() {
		if cause := context.Cause(ctx); cause != nil {
			logger.Infow("the peer has stopped", "cause", cause)
		}
		signal.Stop(discarded)
	}
}
