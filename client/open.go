package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// Open starts the client of a home directory that `allegro init --role client` or [Create] has created. The client runs
// until [Client.Close]; ctx applies to the call only. The edit functions can override the configuration from
// config.toml.
//
// Like `allegro client run`, the client serves the control socket, so that commands such as `allegro why` work, and it
// serves metrics.listen and api.listen if they are set. Open fails if one of these addresses is in use. Metrics that an
// edit function sends to another Registerer are not served.
//
// Only one process at a time can use a home directory. If another one does, the error names it.
func Open(ctx context.Context, dir string, edit ...func(*Config)) (*Client, error) {
	h, err := home.Open(dir, os.LookupEnv)
	if err != nil {
		return nil, err
	}
	return open(ctx, h, edit)
}

// Create creates a home directory with a new account, and opens it. dir must be empty or not exist. The network file
// lists the validators and is the only root of trust. nodeURL is a node of the network's chain.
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
	if err := h.Provision(network, "", home.RandomKDF); err != nil {
		return nil, errors.Join(err, h.Discard())
	}
	return open(ctx, h, edit)
}

// running holds the state of a client that Open or Create has started.
type running struct {
	stop context.CancelFunc
	done chan struct{} // closed when the server has stopped and released the home
	err  error         // result of the server; read it after done is closed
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
	r := &running{done: make(chan struct{})}
	c.running = r
	ctx, r.stop = context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer close(r.done)
		defer c.markClosed()
		r.err = server.Run(ctx)
	}()
	select {
	case <-server.Serving():
		return c, nil
	case <-r.done:
		return nil, c.Close()
	}
}

// NewAccount generates an account, stores it in the home directory and adds it to the client, also for later runs. It
// requires a client from [Open] or [Create], and client.all_accounts in config.toml, which Create sets. For a client
// from [New], use [Client.AddAccounts].
func (c *Client) NewAccount() (common.Address, error) {
	if c.server == nil {
		return common.Address{}, errors.New("client: NewAccount requires a home directory: generate a key and use AddAccounts instead")
	}
	if err := c.checkOpen(); err != nil { // another process may own the home directory now
		return common.Address{}, err
	}
	c.accounts.createMutex.Lock()
	defer c.accounts.createMutex.Unlock()
	if !c.server.Home.Config().UsesAllAccounts() {
		return common.Address{}, fmt.Errorf("home %s: %w", c.server.Home.Dir(), walletapi.ErrOneAccount)
	}
	if len(c.accounts.all()) >= MaxAccounts {
		return common.Address{}, ErrTooManyAccounts
	}
	key, err := crypto.GenerateKey()
	if err != nil {
		return common.Address{}, fmt.Errorf("generating account key: %w", err)
	}
	address, err := c.server.Keyring.Add(key, false)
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

// Network returns the network file of a client from [Open] or [Create], and nil for a client from [New].
func (c *Client) Network() *netfile.File {
	if c.server == nil {
		return nil
	}
	return c.server.File
}

// wait blocks until the client stops or ctx ends, and then closes it.
func (c *Client) wait(ctx context.Context) error {
	select {
	case <-c.running.done:
	case <-ctx.Done():
	}
	return c.Close()
}
