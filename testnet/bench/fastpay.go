package bench

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
)

// fastPayAuthorities is the committee size in FastPay's benchmark.
const fastPayAuthorities = 4

// fastPay holds the paths of the programs of FastPay, github.com/novifinancial/fastpay.
type fastPay struct{ client, server string }

// findFastPay returns the programs in dir or in dir/target/release. Both must be in the same directory.
func findFastPay(dir string) (*fastPay, error) {
	dir, err := filepath.Abs(dir) // they run in another directory
	if err != nil {
		return nil, fmt.Errorf("FastPay: %w", err)
	}
	release := filepath.Join(dir, "target", "release")
	for _, in := range []string{dir, release} {
		client, clientErr := exec.LookPath(filepath.Join(in, "client"))
		server, serverErr := exec.LookPath(filepath.Join(in, "server"))
		if clientErr == nil && serverErr == nil {
			return &fastPay{client, server}, nil
		}
	}
	return nil, fmt.Errorf("FastPay's programs server and client are not both in %s or in %s: build them with cargo build --release", dir, release)
}

// run runs FastPay's own benchmark: four authorities and a client over TCP, without a disk. It returns the payments
// per second for which the client received the votes.
func (f *fastPay) run(ctx context.Context, dir string, payments int) (perSecond float64, err error) {
	if dir, err = os.MkdirTemp(dir, "fastpay-"); err != nil {
		return 0, fmt.Errorf("FastPay: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	command := func(program string, args ...string) *exec.Cmd {
		c := exec.CommandContext(ctx, program, args...)
		c.Dir = dir
		return c
	}
	output := func(to, program string, args ...string) error {
		out, err := command(program, args...).Output()
		if err != nil {
			return fmt.Errorf("FastPay: %s %s: %w", filepath.Base(program), strings.Join(args, " "), err)
		}
		file, err := os.OpenFile(filepath.Join(dir, to), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return fmt.Errorf("FastPay: %w", err)
		}
		_, err = file.Write(out)
		return errors.Join(err, file.Close())
	}
	client := []string{"--committee", "committee.json", "--accounts", "accounts.json"}
	var addresses []string
	for i := range fastPayAuthorities {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return 0, fmt.Errorf("FastPay: %w", err)
		}
		defer l.Close() // in case of an early return
		addresses = append(addresses, l.Addr().String())
		_, port, _ := net.SplitHostPort(l.Addr().String())
		err = output("committee.json", f.server, "--server", fmt.Sprintf("server-%d.json", i), "generate", "--host", "127.0.0.1", "--port", port, "--shards", "1", "--protocol", "Tcp")
		if err = errors.Join(err, l.Close()); err != nil {
			return 0, err
		}
	}
	if err := output("initial.txt", f.client, append(client, "create_accounts", strconv.Itoa(payments), "--initial-funding", "100")...); err != nil {
		return 0, err
	}
	for i, address := range addresses {
		server := command(f.server, "--server", fmt.Sprintf("server-%d.json", i), "run", "--shard", "0", "--initial-accounts", "initial.txt", "--committee", "committee.json")
		if err := server.Start(); err != nil {
			return 0, fmt.Errorf("FastPay: %w", err)
		}
		defer func() {
			_ = server.Process.Kill()
			_ = server.Wait() // killed
		}()
		if err := awaitListener(ctx, address); err != nil {
			return 0, err
		}
	}
	benchmark := command(f.client, append(client, "benchmark")...)
	stderr, err := benchmark.StderrPipe()
	if err == nil {
		err = benchmark.Start()
	}
	if err != nil {
		return 0, fmt.Errorf("FastPay: %w", err)
	}
	perSecond, rerr := certifiedByFastPay(stderr, time.Now)
	if err := errors.Join(benchmark.Wait(), rerr); err != nil {
		return 0, fmt.Errorf("FastPay's benchmark: %w", err)
	}
	return perSecond, nil
}

// awaitListener waits until an address accepts connections.
func awaitListener(ctx context.Context, address string) error {
	for {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			return conn.Close()
		}
		if err := wake.Sleep(ctx, 50*time.Millisecond); err != nil {
			return fmt.Errorf("FastPay: waiting for the authority at %s: %w", address, err)
		}
	}
}

var broadcasting = regexp.MustCompile(`Broadcasting (\d+) (transfer|confirmation) orders`)

// certifiedByFastPay measures throughput from the benchmark's log as it is written. The benchmark first sends all
// payment orders, and broadcasts their certificates once it has the votes.
func certifiedByFastPay(log io.Reader, now func() time.Time) (perSecond float64, err error) {
	var start time.Time
	lines := bufio.NewScanner(log)
	for lines.Scan() {
		if strings.Contains(lines.Text(), "benchmark phase 1") {
			start = now()
		}
		m := broadcasting.FindStringSubmatch(lines.Text())
		if m == nil || m[2] != "confirmation" || start.IsZero() {
			continue
		}
		certified, err := strconv.Atoi(m[1])
		if err != nil {
			return 0, err
		}
		perSecond = float64(certified) / now().Sub(start).Seconds()
	}
	if perSecond == 0 && lines.Err() == nil {
		return 0, errors.New("its log reports no certificates")
	}
	return perSecond, lines.Err()
}
