package tempo_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
)

// idleNode is the environment variable that makes the test binary serve a chain with one block per second, until its
// standard input closes.
const idleNode = "ALLEGRO_TEST_NODE"

func TestMain(m *testing.M) {
	if os.Getenv(idleNode) != "" {
		if err := serveIdleNode(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// serveIdleNode prints its address and then serves the chain.
func serveIdleNode() error {
	cfg := devchain.DefaultConfig()
	cfg.BlockTime = time.Second
	chain, err := devchain.New(cfg)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	go func() { _ = http.Serve(listener, chain.Handler()) }()
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = bufio.NewReader(os.Stdin).ReadString('\n')
		cancel()
	}()
	fmt.Println(listener.Addr())
	return chain.Run(ctx)
}

// BenchmarkIdleFollower measures the CPU time per second (µs/s) of following a chain without payments. The node runs in
// another process and produces one block per second.
func BenchmarkIdleFollower(b *testing.B) {
	for _, scheme := range []string{"http", "ws"} {
		b.Run(scheme, func(b *testing.B) {
			const peers = 50
			const span = 10 * time.Second
			node := exec.Command(os.Args[0])
			node.Env = append(os.Environ(), idleNode+"=1")
			stdin, err := node.StdinPipe()
			require.NoError(b, err)
			stdout, err := node.StdoutPipe()
			require.NoError(b, err)
			require.NoError(b, node.Start())
			defer func() { _ = stdin.Close(); require.NoError(b, node.Wait()) }()
			address, err := bufio.NewReader(stdout).ReadString('\n')
			require.NoError(b, err)

			ctx, cancel := context.WithCancel(b.Context())
			var running sync.WaitGroup
			defer running.Wait()
			defer cancel()
			for range peers {
				chain, err := tempo.Dial(ctx, scheme+"://"+strings.TrimSpace(address), tempo.Options{})
				require.NoError(b, err)
				defer chain.Close()
				follower, err := tempo.NewFollower(chain, tempo.FollowerConfig{Tokens: []common.Address{tempo.PathUSD}})
				require.NoError(b, err)
				running.Go(func() { _ = follower.Run(ctx, func(tempo.Update) error { return nil }) })
			}
			time.Sleep(3 * time.Second) // until all are connected and idle
			for b.Loop() {
				began := cpuTime(b)
				time.Sleep(span)
				b.ReportMetric(float64((cpuTime(b)-began).Microseconds())/span.Seconds()/peers, "µs/s")
			}
		})
	}
}
