package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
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

// running holds the state of a client that Open or Create has started.
type running struct {
	server       *control.Server
	accountMutex sync.Mutex // held while an account is written to the home directory
	stop         context.CancelFunc
	done         chan struct{} // closed when the server has stopped and released the home
	err          error         // result of the server; read it after done is closed
}

// open starts the client of a home directory, and returns once its listeners accept connections.
func open(ctx context.Context, h *home.Home, edit []func(*Config)) (*Client, error) {
	if role := h.Config().Node.Role; role != p2p.RoleClient {
		return nil, fmt.Errorf("home %s has the role %s: use one that was created by allegro init --role client", h.Dir(), role)
	}
	server, err := control.Open(ctx, h, control.Options{
		Version: "library", Command: home.CommandName(os.Args), Now: time.Now, FS: vfs.Default,
		Password: func(common.Address) (string, error) { return passwordOf(h) },
	}, nil)
	if err != nil {
		return nil, err
	}
	c, err := Attach(server, edit...)
	if err != nil {
		return nil, errors.Join(err, server.Close())
	}
	r := &running{server: server, done: make(chan struct{})}
	c.running = r
	ctx, r.stop = context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer close(r.done)
		r.err = server.Run(ctx)
	}()
	select {
	case <-server.Serving():
		return c, nil
	case <-r.done:
		return nil, c.Close()
	}
}

// NewAccount makes an account, keeps it in the home of a client that [Open] or [Create] has started, and lets it
// pay and be paid, in later runs too. That needs client.all_accounts in the home's config.toml, which Create
// sets. A client that [New] has made keeps no keys: see [Client.AddAccounts].
func (c *Client) NewAccount() (common.Address, error) {
	r := c.running
	if r == nil {
		return common.Address{}, errors.New("client: NewAccount requires a home directory: generate a key and use AddAccounts instead")
	}
	r.accountMutex.Lock()
	defer r.accountMutex.Unlock()
	if !r.server.Home.Config().UsesAllAccounts() {
		return common.Address{}, fmt.Errorf("home %s is configured for one account: set client.all_accounts to true in its config.toml", r.server.Home.Dir())
	}
	if len(c.Accounts()) >= MaxAccounts {
		return common.Address{}, ErrTooManyAccounts
	}
	password, err := passwordOf(r.server.Home)
	if err != nil {
		return common.Address{}, err
	}
	cost, _, err := r.server.Home.KDF()
	if err != nil {
		return common.Address{}, err
	}
	key, err := crypto.GenerateKey()
	if err != nil {
		return common.Address{}, fmt.Errorf("generating account key: %w", err)
	}
	address, err := r.server.Home.ImportAccount(key, password, cost)
	if err != nil {
		return common.Address{}, err
	}
	return address, c.AddAccounts(key)
}

// passwordOf reads the password of a home's accounts.
func passwordOf(h *home.Home) (string, error) {
	password, named, err := h.Password()
	if err == nil && !named {
		err = errors.New("the account's password is required: set keystore.password_file in config.toml to a file that contains it")
	}
	return password, err
}

// Network is the network file of a client that [Open] or [Create] has started; nil for one that [New] has made.
func (c *Client) Network() *netfile.File {
	if c.running == nil {
		return nil
	}
	return c.running.server.File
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
	r.stop()
	<-r.done
	return r.err
}
