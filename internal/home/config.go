package home

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/client/webhook"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/pelletier/go-toml/v2"
)

// Config is the content of config.toml: the settings of one peer. Settings shared by all peers are in network.toml. An
// environment variable (see [EnvName]) overrides a key in the file, and a flag overrides both. The [[accept]] rules can
// be set only in the file.
type Config struct {
	Node       Node       `toml:"node" comment:"Name and role of this peer."`
	P2P        P2P        `toml:"p2p" comment:"Peer-to-peer networking. Addresses are multiaddrs."`
	Chain      Chain      `toml:"chain" comment:"The chain node. Use only a node that you trust: the peer relies on it for finality."`
	Validator  Validator  `toml:"validator" comment:"Validator settings."`
	Client     Client     `toml:"client" comment:"Wallet settings."`
	Accept     []Accept   `toml:"accept" comment:"Rules for accepting incoming payments. The first matching rule applies. A payment that matches none is accepted when it is included in a block or, in a vault, when this peer could settle it alone."`
	SelfSettle SelfSettle `toml:"self_settle" comment:"Self-settlement: the wallet settles an accepted payment itself if the validators do not."`
	Delivery   Delivery   `toml:"delivery" comment:"Notifications about accepted payments. Set at most one of webhook and command."`
	API        API        `toml:"api" comment:"The wallet's HTTP API. Run allegro client api to enable it and show its tokens."`
	Aggregator Aggregator `toml:"aggregator" comment:"Aggregator settings."`
	Keystore   Keystore   `toml:"keystore" comment:"The accounts in keystore/."`
	Metrics    Metrics    `toml:"metrics" comment:"Prometheus metrics over HTTP."`
	Log        Log        `toml:"log" comment:"Logging to standard error and to a file."`
}

// Node names the peer.
type Node struct {
	Name string   `toml:"name" comment:"Display name of this peer: up to 64 bytes, without spaces or slashes."`
	Role p2p.Role `toml:"role" comment:"Role of this peer: validator, client or aggregator."`
}

// P2P configures peer-to-peer networking.
type P2P struct {
	Listen         []string `toml:"listen" comment:"Addresses to listen on. If empty, this peer only dials out. Port 0 picks a free port."`
	Announce       []string `toml:"announce" comment:"Addresses to advertise instead of the listen addresses, for a peer behind NAT."`
	Browser        bool     `toml:"browser" comment:"Accept connections from browsers: WebSocket on the ports of tcp addresses, WebRTC on the ports of quic-v1 addresses."`
	Certificate    string   `toml:"certificate" comment:"TLS certificate file for browser connections, relative to this directory; optional. Pages served over https require it, or a TLS proxy. The file is reloaded when it changes."`
	CertificateKey string   `toml:"certificate_key" comment:"Key file for that certificate. If empty, the key is read from the certificate file."`
	Peers          []string `toml:"peers" comment:"Peers to stay connected to, in addition to the validators in network.toml. Each address ends in /p2p/PEER_ID."`
	Public         bool     `toml:"public" comment:"No effect: the limits for unknown peers always apply."`
	Connections    int      `toml:"connections" comment:"Maximum number of connections, not counting validators and the peers above. 0 allows as many as fit in half of the file descriptors and an eighth of the memory."`
}

// Chain configures the peer's chain node and its backups.
type Chain struct {
	RPC     string   `toml:"rpc" comment:"JSON-RPC URL of the node: http, https, ws or wss."`
	Heads   string   `toml:"heads" comment:"WebSocket URL (ws or wss) for new blocks, if it uses another port, such as 8546 on Tempo nodes. If empty, the address of rpc is used. Without WebSocket the node is polled twice a second."`
	Backups []string `toml:"backups" comment:"URLs of fallback nodes on the same chain, tried in order while the main node does not respond. They are trusted like the main node."`
}

// Client holds the settings of the client role.
type Client struct {
	Account     netfile.Address `toml:"account" comment:"Account in keystore/ that sends and receives payments. The zero address means none."`
	AllAccounts bool            `toml:"all_accounts" comment:"Also send and receive with all other accounts in keystore/, for example one account per customer."`
	Page        string          `toml:"page" comment:"Public URL of an aggregator's page, such as https://pay.example. If set, payment requests include a link to it."`
	ShopName    string          `toml:"shop_name" comment:"Name that the page shows to customers, up to 64 bytes. Links carry it with the account's signature."`
	ReturnURL   string          `toml:"return_url" comment:"URL of the page's link back to the shop, such as https://shop.example/orders."`
	MaxFee      string          `toml:"max_fee" comment:"Highest network fee that the wallet adds to one payment, in tokens. It refuses a payment that requires more."`
}

// Delivery configures a client's notifications about incoming orders.
type Delivery struct {
	Webhook     string   `toml:"webhook" comment:"URL that receives each notification as a POST: https, or http on this machine. Empty disables the webhook."`
	SecretFile  string   `toml:"secret_file" comment:"File with the secret that signs webhook requests (whsec_ followed by base64), relative to this directory."`
	Command     []string `toml:"command" comment:"Program and arguments to run for each notification, which is passed on standard input. Empty disables the command."`
	PaidInFull  bool     `toml:"paid_in_full" comment:"Also send a paid_in_full notification when a payment completes an invoice. The receiver must support that kind."`
	Concurrency int      `toml:"concurrency" comment:"Number of notifications, each for another payer, that the receiver may get at once, from 1 to 256. Raise it if a busy shop's receiver is slow or distant."`
}

// Aggregator holds the settings of the aggregator role.
type Aggregator struct {
	Listen          string   `toml:"listen" comment:"HOST:PORT for the web page and the HTTP API. Empty disables both; port 0 picks a free port."`
	Hosts           []string `toml:"hosts" comment:"Host names that requests may use, in addition to this machine's own. Other names are rejected to prevent DNS rebinding."`
	CORS            []string `toml:"cors" comment:"Origins whose pages may call the API, such as https://wallet.example."`
	TrustedProxies  []string `toml:"trusted_proxies" comment:"Addresses or networks of reverse proxies, such as 127.0.0.1 or 10.0.0.0/8. The limits below then apply to the client in their X-Forwarded-For header."`
	ReadsPerSecond  int      `toml:"reads_per_second" comment:"Reads that one IP address may send per second, with a burst of four times as many."`
	WritesPerSecond int      `toml:"writes_per_second" comment:"Other requests that one IP address may send per second, with a burst of three times as many. A payment takes two."`
	Streams         int      `toml:"streams" comment:"Maximum number of event streams, and separately of payments that wait for a result. One IP address may use a 16th."`
	RetentionTime   Duration `toml:"retention_time" comment:"How long to keep a payment after it is final, such as 720h or 1h30m."`
	RetentionSize   Size     `toml:"retention_size" comment:"Maximum total size of stored payments, such as 500MB or 10GB. Final payments are pruned first, oldest first. The database needs a few times this much disk space."`
}

// Keystore configures how accounts are unlocked.
type Keystore struct {
	PasswordFile string `toml:"password_file" comment:"File with the password of the accounts, relative to this directory. If empty, the password is prompted for at the terminal."`
}

// Metrics configures the /metrics endpoint.
type Metrics struct {
	Listen string `toml:"listen" comment:"HOST:PORT to listen on. Empty disables metrics; port 0 picks a free port."`
}

// Log configures logging.
type Log struct {
	Level  string `toml:"level" comment:"debug, info, warn or error; set subsystems separately as in \"info,p2p=debug\"."`
	Format string `toml:"format" comment:"auto, text or json. auto selects text at a terminal and json otherwise."`
	File   string `toml:"file" comment:"Optional file that also receives the logs, as JSON, relative to this directory. It is rotated at 64 MB, and three old files are kept."`
}

// Log formats.
const (
	LogAuto = "auto"
	LogText = "text"
	LogJSON = "json"
)

// DefaultConfig returns the default config for a role.
func DefaultConfig(role p2p.Role) Config {
	c := Config{
		Node:       Node{Name: string(role), Role: role},
		P2P:        P2P{Listen: []string{}, Announce: []string{}, Peers: []string{}},
		Chain:      Chain{RPC: "http://127.0.0.1:8545", Backups: []string{}},
		Client:     Client{MaxFee: "0.05"},
		Delivery:   Delivery{SecretFile: secretFile, Command: []string{}, Concurrency: orders.DefaultConcurrency},
		API:        API{Hosts: []string{}, DailyLimit: "0"},
		SelfSettle: SelfSettle{MaxFeePerHour: "5"},
		Aggregator: Aggregator{
			Hosts: []string{}, CORS: []string{}, RetentionTime: Duration(30 * 24 * time.Hour), RetentionSize: 10_000_000_000,
			TrustedProxies: []string{}, ReadsPerSecond: 100, WritesPerSecond: 20, Streams: 4_096,
		},
		Keystore: Keystore{PasswordFile: passwordFile},
		Metrics:  Metrics{Listen: "127.0.0.1:0"},
		Log:      Log{Level: "info", Format: LogAuto},
	}
	if role != p2p.RoleClient {
		c.P2P.Listen = []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"}
	}
	if role == p2p.RoleAggregator {
		c.Aggregator.Listen = "127.0.0.1:8080"
	}
	return c
}

// secretFile is the default path of the webhook secret.
const secretFile = "keys/webhook"

// passwordFile is the default path of the keystore password.
const passwordFile = "keys/password"

// Validate returns an error for the first invalid key. The error names the key and the remedy.
func (c *Config) Validate() error {
	for _, check := range []func() error{c.Node.check, c.P2P.check, c.Chain.check, c.Client.check, c.checkAccept, c.SelfSettle.check, c.Delivery.check, c.API.check, c.Validator.check, c.Aggregator.check, c.Aggregator.checkLimits, c.Metrics.check, c.Log.check} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// keyError reports an invalid value. Its text starts with the key.
type keyError struct {
	key string
	err error
}

func (f *keyError) Error() string { return f.key + f.err.Error() }
func (f *keyError) Unwrap() error { return f.err }

// keyErrorf returns a keyError whose text is the key followed directly by the formatted message.
func keyErrorf(key, format string, args ...any) error {
	return &keyError{key, fmt.Errorf(format, args...)}
}

// maxName limits a peer's name, in bytes. The network file has the same limit for validators.
const maxName = 64

func (n Node) check() error {
	// These characters could break a terminal, a path or a table.
	unfit := func(r rune) bool { return !unicode.IsGraphic(r) || unicode.IsSpace(r) || r == '/' || r == '\\' }
	if n.Name == "" || len(n.Name) > maxName || !utf8.ValidString(n.Name) || strings.ContainsFunc(n.Name, unfit) {
		return keyErrorf("node.name", " is %q: must be 1 to %d bytes without spaces, slashes or invisible characters", n.Name, maxName)
	}
	switch n.Role {
	case p2p.RoleValidator, p2p.RoleClient, p2p.RoleAggregator:
		return nil
	}
	return keyErrorf("node.role", " is %q: must be validator, client or aggregator", n.Role)
}

func (c P2P) check() error {
	for _, a := range c.Listen {
		if _, err := p2p.ParseListen(a); err != nil {
			return keyErrorf("p2p.listen", ": %w", err)
		}
	}
	for _, a := range c.Announce {
		if _, err := p2p.ParseAnnounce(a); err != nil {
			return keyErrorf("p2p.announce", ": %w", err)
		}
	}
	for _, a := range c.Peers {
		if _, err := p2p.ParsePeer(a); err != nil {
			return keyErrorf("p2p.peers", ": %w", err)
		}
	}
	if c.Connections < 0 {
		return keyErrorf("p2p.connections", " is %d: must not be negative", c.Connections)
	}
	return nil
}

func (c Chain) check() error {
	if err := checkNode("chain.rpc", c.RPC); err != nil {
		return err
	}
	if c.Heads != "" {
		if err := checkNode("chain.heads", c.Heads); err != nil {
			return err
		}
		if !strings.HasPrefix(c.Heads, "ws") {
			return keyErrorf("chain.heads", " is not a WebSocket URL such as ws://127.0.0.1:8546")
		}
	}
	if len(c.Backups) > maxBackups {
		return keyErrorf("chain.backups", " has %d URLs: the limit is %d", len(c.Backups), maxBackups)
	}
	for _, backup := range c.Backups {
		if err := checkNode("chain.backups", backup); err != nil {
			return err
		}
	}
	return nil
}

// maxBackups limits the backup nodes. They are tried in turn, so with more of them failover would take too long.
const maxBackups = 8

// checkNode validates a node's URL. The error omits the URL, which may contain an access token.
func checkNode(key, rawURL string) error {
	u, err := url.Parse(rawURL)
	if err != nil || u.Host == "" {
		return keyErrorf(key, " is not a URL such as http://127.0.0.1:8545")
	}
	switch u.Scheme {
	case "http", "https", "ws", "wss":
		return nil
	}
	return keyErrorf(key, " has the scheme %q: must be http, https, ws or wss", u.Scheme)
}

func (c Client) check() error {
	if _, err := netfile.ParseAmount(c.MaxFee, limitDecimals); err != nil {
		return keyErrorf("client.max_fee", ": %w", err)
	}
	if err := (request.Shop{Name: c.ShopName}).Validate(); err != nil {
		return keyErrorf("client.shop_name", ": %w", err)
	}
	if err := (request.Shop{ReturnURL: c.ReturnURL}).Validate(); err != nil {
		return keyErrorf("client.return_url", ": %w", err)
	}
	if c.Page == "" {
		return nil
	}
	if err := request.CheckPage(c.Page); err != nil {
		return keyErrorf("client.page", ": %w", err)
	}
	return nil
}

func (d Delivery) check() error {
	switch {
	case d.Concurrency < 1 || d.Concurrency > orders.MaxConcurrency:
		return keyErrorf("delivery.concurrency", " is %d, but must be from 1 to %d", d.Concurrency, orders.MaxConcurrency)
	case d.Webhook != "" && len(d.Command) > 0:
		return keyErrorf("delivery.command", " and delivery.webhook are both set, but each notification is sent only once: clear one of them")
	case d.Webhook != "" && d.SecretFile == "":
		return keyErrorf("delivery.secret_file", " is empty: set it to the file with the secret that signs webhook requests")
	case d.Webhook != "":
		if err := webhook.CheckURL(d.Webhook); err != nil {
			return keyErrorf("delivery.webhook", ": %w", err)
		}
	}
	return nil
}

func (a Aggregator) check() error {
	if err := checkListen("aggregator.listen", a.Listen); err != nil {
		return err
	}
	if err := checkHosts("aggregator.hosts", a.Hosts); err != nil {
		return err
	}
	for _, origin := range a.CORS {
		u, err := url.Parse(origin)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || origin != u.Scheme+"://"+u.Host || strings.Contains(origin, "*") {
			return keyErrorf("aggregator.cors", ": %q is not an origin such as https://wallet.example, without a path or *", origin)
		}
	}
	switch {
	case a.RetentionTime <= 0:
		return keyErrorf("aggregator.retention_time", " is %s: must be positive", a.RetentionTime)
	case a.RetentionSize == 0:
		return keyErrorf("aggregator.retention_size", " is 0: must be positive")
	}
	return nil
}

func (m Metrics) check() error { return checkListen("metrics.listen", m.Listen) }

func checkHosts(key string, hosts []string) error {
	for _, h := range hosts {
		if netfile.CheckHost(h) != nil {
			return keyErrorf(key, ": %q is not a host name such as board.example, without a port or *", h)
		}
	}
	return nil
}

// checkListen requires address to be empty or HOST:PORT.
func checkListen(key, address string) error {
	if address == "" {
		return nil
	}
	_, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	if err != nil {
		return keyErrorf(key, " is %q: must be HOST:PORT such as 127.0.0.1:9460, or empty", address)
	}
	return nil
}

// Levels splits log.level into the default level and the levels of individual subsystems.
func (l Log) Levels() (all string, parts map[string]string, err error) {
	all, parts = "info", make(map[string]string)
	for _, item := range strings.Split(l.Level, ",") {
		part, level, single := strings.Cut(strings.TrimSpace(item), "=")
		if !single {
			part, level = "", part
		}
		if !slices.Contains([]string{"debug", "info", "warn", "error"}, level) || single && part == "" {
			return "", nil, keyErrorf("log.level", " is %q: must be debug, info, warn or error, or a list such as info,p2p=debug", l.Level)
		}
		if single {
			parts[part] = level
		} else {
			all = level
		}
	}
	return all, parts, nil
}

func (l Log) check() error {
	switch l.Format {
	case LogAuto, LogText, LogJSON:
	default:
		return keyErrorf("log.format", " is %q: must be auto, text or json", l.Format)
	}
	_, _, err := l.Levels()
	return err
}

// parseConfig parses a config file. Missing keys get the defaults of the file's role.
func parseConfig(data []byte) (Config, error) {
	var role struct {
		Node struct {
			Role p2p.Role `toml:"role"`
		} `toml:"node"`
	}
	// The strict decoder below reports any error, including unknown keys.
	_ = toml.Unmarshal(data, &role)
	c := DefaultConfig(role.Node.Role)
	if err := strict.Decode(data, &c); err != nil {
		return Config{}, err
	}
	return c, nil
}
