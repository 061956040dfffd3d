package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// Open runs the client whose home `allegro init --role client` or [Create] has made, with all that its
// config.toml says, until [Client.Close]. ctx ends the opening alone. What edit changes goes over the
// config.
//
// One process at a time has a home: the error says which one if it is another.
func Open(ctx context.Context, dir string, edit ...func(*Config)) (*Client, error) {
	h, err := home.Open(dir, os.LookupEnv)
	if err != nil {
		return nil, err
	}
	return open(ctx, h, edit)
}

// Create makes a home in a folder that does not exist or is empty, with a new account, and opens it. The
// network file names the validators, and is all that is believed; nodeURL is a node of its chain.
func Create(ctx context.Context, dir, networkFile, nodeURL string, edit ...func(*Config)) (*Client, error) {
	network, err := netfile.Load(networkFile)
	if err != nil {
		return nil, err
	}
	cfg := home.DefaultConfig(p2p.RoleClient)
	cfg.Chain.RPC, cfg.Client.AllAccounts = nodeURL, true
	h, err := home.Create(dir, cfg)
	if err != nil {
		return nil, err
	}
	if err := h.Furnish(network, "", home.RandomKDF); err != nil {
		return nil, errors.Join(err, h.Discard())
	}
	return open(ctx, h, edit)
}

// running is what a client has that runs by itself.
type running struct {
	making sync.Mutex // held while an account is put into home
	home   *home.Home
	lock   *home.Lock
	peer   *peer.Peer
	stop   context.CancelFunc
	done   chan struct{} // closed when it has ended
	err    error         // why it has; read after done
	close  sync.Once
}

// open makes the client of a home and runs it.
func open(ctx context.Context, h *home.Home, edit []func(*Config)) (_ *Client, err error) {
	if role := h.Config().Node.Role; role != p2p.RoleClient {
		return nil, fmt.Errorf("home %s is of a peer with role %s: name one that allegro init --role client has made", h.Dir(), role)
	}
	r := &running{home: h, done: make(chan struct{})}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.free())
		}
	}()
	r.lock, err = h.LockToStay(ctx, home.CommandName(os.Args), func(holder home.Holder) {
		logger.Warnw("a command has this home for a moment, this client waits for its end", "holder", holder.String())
	})
	if err != nil {
		return nil, err
	}
	in, err := h.Inputs(time.Now)
	if err != nil {
		return nil, err
	}
	if err := in.ReadNetwork(h); err != nil {
		return nil, err
	}
	err = in.OpenAccount(h, func(common.Address) (string, error) { return passwordOf(h) })
	if err != nil {
		return nil, err
	}
	if r.peer, err = peer.Open(ctx, h.Peer(&in, "library", vfs.Default)); err != nil {
		return nil, err
	}
	cfg := ConfigOn(r.peer)
	cfg.Key, cfg.Accounts, cfg.Policy, cfg.Deliverer = in.AccountKey, in.OtherKeys, in.Policy, in.Deliverer
	cfg.PaidInFull, cfg.DailyLimit, cfg.MaxFee = in.PaidInFull, in.DailyLimit, in.MaxFee
	cfg.SelfSettlement.MaxFeePerHour = in.SelfSettleFee
	for _, change := range edit {
		change(&cfg)
	}
	c, err := New(cfg)
	if err != nil {
		return nil, err
	}
	c.running = r
	ctx, r.stop = context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer close(r.done)
		r.err = r.peer.Run(ctx, role{c})
	}()
	return c, nil
}

// NewAccount makes an account, keeps it in the home of a client that [Open] or [Create] has started, and lets it
// pay and be paid, in later runs too. That needs client.all_accounts in the home's config.toml, which Create
// sets. A client that [New] has made keeps no keys: see [Client.AddAccounts].
func (c *Client) NewAccount() (common.Address, error) {
	r := c.running
	if r == nil {
		return common.Address{}, errors.New("client: it has no home to keep an account in: make a key and use AddAccounts")
	}
	r.making.Lock()
	defer r.making.Unlock()
	if !r.home.Config().UsesAllAccounts() {
		return common.Address{}, fmt.Errorf("a client of home %s uses one account: let client.all_accounts be true in its config.toml", r.home.Dir())
	}
	if len(c.Accounts()) >= MaxAccounts {
		return common.Address{}, ErrTooManyAccounts
	}
	password, err := passwordOf(r.home)
	if err != nil {
		return common.Address{}, err
	}
	cost, _, err := r.home.KDF()
	if err != nil {
		return common.Address{}, err
	}
	key, err := crypto.GenerateKey()
	if err != nil {
		return common.Address{}, fmt.Errorf("generating account key: %w", err)
	}
	address, err := r.home.ImportAccount(key, password, cost)
	if err != nil {
		return common.Address{}, err
	}
	return address, c.AddAccounts(key)
}

// passwordOf reads the password of a home's accounts.
func passwordOf(h *home.Home) (string, error) {
	password, named, err := h.Password()
	if err == nil && !named {
		err = errors.New("nobody can be asked for the password of the account: let keystore.password_file in config.toml name a file with it")
	}
	return password, err
}

// Network is the network file of a client that [Open] or [Create] has started; nil for one that [New] has made.
func (c *Client) Network() *netfile.File {
	if c.running == nil {
		return nil
	}
	return c.running.peer.File
}

// role is a client as its peer runs it.
type role struct{ *Client }

// Run implements [peer.Role].
func (r role) Run(ctx context.Context) error { return r.run(ctx) }

// free gives back what a client that does not run any more holds.
func (r *running) free() error {
	var errs []error
	if r.peer != nil {
		errs = append(errs, r.peer.Close())
	}
	if r.lock != nil {
		errs = append(errs, r.lock.Free())
	}
	return errors.Join(errs...)
}

// wait returns why a client that runs by itself has ended, or ends it with ctx.
func (c *Client) wait(ctx context.Context) error {
	select {
	case <-c.running.done:
	case <-ctx.Done():
	}
	return c.Close()
}

// Close ends a client that [Open] or [Create] has started, and returns why it had ended before, if it had.
// Payments that are on their way go on when the home is opened again. A client that [New] has made ends with
// the context of [Client.Run].
func (c *Client) Close() error {
	r := c.running
	if r == nil {
		return c.node.Close()
	}
	r.close.Do(func() {
		r.stop()
		<-r.done
		r.err = errors.Join(r.err, r.free())
	})
	return r.err
}
