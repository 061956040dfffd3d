// Package flood sends well-formed but worthless traffic to the validators of a test network, for the benchmark and the
// simulator.
package flood

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
)

// Config describes a flood. All its connections should come from one IP address.
type Config struct {
	Kind       Kind
	Rules      *fastpay.Rules
	Validators []p2p.PeerAddr
	Accounts   []common.Address // of honest users; at least one
	// NewPeer returns a peer with a new identity.
	NewPeer func(name string) (*p2ptest.Raw, error)
	// Dial opens a bare connection. If it is nil, idle connections are those of peers.
	Dial func(context.Context, p2p.PeerAddr) (io.Closer, error)
	// Pause is the minimum time between two steps.
	Pause time.Duration
}

const (
	// restFactor holds the steps to a tenth of one core.
	restFactor = 9
	// maxStep exceeds the processor time of any step. A longer one has waited, which must not interrupt the flood.
	maxStep = 40 * time.Millisecond
	// maxRequests and maxHeld limit the flood's own goroutines and sockets.
	maxRequests = 256
	maxHeld     = 4_096
)

// ErrUnreachable means that a flood has connected to no validator, so it has tested nothing.
var ErrUnreachable = errors.New("the flood has reached no validator")

// flooder is one run of a flood. Validators refuse most of its traffic, so the errors of sending are expected.
type flooder struct {
	Config
	steps, identities int
	peers             []*p2ptest.Raw // the oldest first
	held              []io.Closer
	requests          sync.WaitGroup
	slots             chan struct{}         // semaphore for requests
	connected         atomic.Bool           // a dial or a request has succeeded
	failure           atomic.Pointer[error] // the first one
}

// Run floods until ctx ends.
func Run(ctx context.Context, cfg Config) (err error) {
	f := &flooder{Config: cfg, slots: make(chan struct{}, maxRequests)}
	for ; err == nil && ctx.Err() == nil; f.steps++ {
		began := time.Now()
		if len(f.peers) < cfg.Kind.peers {
			err = f.addPeer(ctx)
		}
		if err == nil {
			err = cfg.Kind.step(f, ctx)
		}
		if wake.Sleep(ctx, max(cfg.Pause, restFactor*min(time.Since(began), maxStep))) != nil {
			break
		}
	}
	for _, p := range f.peers {
		err = errors.Join(err, p.Close())
	}
	f.requests.Wait()
	if cause := f.failure.Load(); err == nil && cause != nil && !f.connected.Load() {
		err = fmt.Errorf("%w: %w", ErrUnreachable, *cause)
	}
	for _, c := range f.held {
		err = errors.Join(err, c.Close())
	}
	return err
}

// addPeer adds an identity, which connects in the background. It replaces the oldest one if there are enough.
func (f *flooder) addPeer(ctx context.Context) error {
	f.identities++
	p, err := f.NewPeer(fmt.Sprint("flooder-", f.identities))
	if err != nil {
		return err
	}
	for _, v := range f.Validators {
		f.requests.Go(func() { f.note(p.Connect(ctx, v.String())) })
	}
	if f.peers = append(f.peers, p); len(f.peers) > f.Kind.peers {
		err, f.peers = f.peers[0].Close(), f.peers[1:]
	}
	return err
}

// note records the result of a dial or a request.
func (f *flooder) note(err error) {
	if err != nil {
		f.failure.CompareAndSwap(nil, &err)
	} else {
		f.connected.Store(true)
	}
}

// peer returns the identity whose turn it is.
func (f *flooder) peer() *p2ptest.Raw { return f.peers[f.steps%len(f.peers)] }

// request sends a request to each validator, and discards the responses.
func (f *flooder) request(ctx context.Context, protocol string, message []byte) {
	f.toAll(func(from *p2ptest.Raw, to p2p.PeerID) error {
		_, err := from.Request(ctx, to, protocol, message)
		return err
	})
}

// toAll calls send for each validator in the background, unless too many calls are in progress.
func (f *flooder) toAll(send func(from *p2ptest.Raw, to p2p.PeerID) error) {
	from := f.peer()
	for _, v := range f.Validators {
		select {
		case f.slots <- struct{}{}:
			f.requests.Go(func() {
				f.note(send(from, v.ID))
				<-f.slots
			})
		default:
		}
	}
}
