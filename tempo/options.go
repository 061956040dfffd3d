package tempo

import (
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// logger is created at initialization, because setting a log level affects only existing loggers.
var logger = log.Logger("allegro/tempo")

// Defaults of [Options]. The comments of its fields give the reasons.
const (
	defaultRequestTimeout = 5 * time.Second
	defaultSwitchAfter    = 3 * time.Second
	defaultLogRange       = 10_000
	defaultOutcomeCache   = 16_384
)

// Options configures a [Chain]. A zero or negative value selects the field's default.
type Options struct {
	// RequestTimeout bounds one request or batch request. The default of 5 s is a hundred times the latency of a nearby
	// node but no more than ten blocks, so a hanging node is detected before the known chain state becomes useless.
	RequestTimeout time.Duration

	// Backups are the URLs of further nodes of the same chain, in the format of [Dial]. When the active node stops
	// responding, the next one replaces it, and the primary node follows the last backup. A running [Follower] compares
	// all nodes every 10 s, and uses the first that is not stuck, behind, failing or short of required receipts.
	// All nodes are trusted equally: if any returns a different
	// hash for a final block, that is [ErrFinalityViolated]. A node is not used if its chain id or genesis block
	// differs from that of the first node that responded.
	Backups []string

	// Heads is the ws or wss URL for subscribing to the primary node's new heads. The default is derived from the URL
	// passed to [Dial]. By default Tempo's node serves WebSocket on a separate port.
	Heads string

	// SwitchAfter is how long the active node may fail to respond before the next of Backups replaces it. The default
	// of 3 s covers several polls, so a node that is down causes a switch but a reset connection does not.
	SwitchAfter time.Duration

	// checkNodesEvery lets tests shorten nodeCheckInterval.
	checkNodesEvery time.Duration

	// LogRange is the largest number of blocks in one eth_getLogs call. Nodes have their own limits, commonly 10,000 or
	// more. A rejected range is halved until the node accepts it, and later calls start from the accepted size.
	LogRange uint64

	// Vault is the address of the contract that holds the accounts' money, or zero for a network without a vault.
	Vault common.Address

	// FirstBlock is the oldest block that is searched for a lane's last outcome. Set it to the block at which the
	// network started, so that a failed search does not scan back to genesis. The default is 0.
	FirstBlock uint64

	// OutcomeCache is the number of cached outcomes. Each lane needs one. The default of 16,384 takes about 8 MB.
	OutcomeCache int

	// Outcomes persists the last final outcome of each lane across restarts. If it is nil, outcomes are searched for in
	// the node's logs, which some nodes prune after an hour.
	Outcomes OutcomeStore

	// Now is the clock that timestamps heads. It must be monotonic. The default is time.Now.
	Now func() time.Time

	// Registerer registers the metrics; if it is nil, they are not exported. Each Chain needs its own registerer, so
	// wrap it with a label if a process has several.
	Registerer prometheus.Registerer

	// Logger defaults to the logger "allegro/tempo".
	Logger *zap.SugaredLogger
}

// OutcomeStore persists the outcomes of final blocks. It must be safe for concurrent use.
type OutcomeStore interface {
	// Last returns the last stored outcome of a lane, or nil if there is none.
	Last(tx76.Lane) (*tx76.Outcome, error)
	// Keep stores outcomes, replacing earlier ones of the same lanes.
	Keep([]tx76.Outcome) error
}

func (o Options) withDefaults() Options {
	if o.RequestTimeout <= 0 {
		o.RequestTimeout = defaultRequestTimeout
	}
	if o.SwitchAfter <= 0 {
		o.SwitchAfter = defaultSwitchAfter
	}
	if o.checkNodesEvery <= 0 {
		o.checkNodesEvery = nodeCheckInterval
	}
	if o.LogRange == 0 {
		o.LogRange = defaultLogRange
	}
	if o.OutcomeCache <= 0 {
		o.OutcomeCache = defaultOutcomeCache
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = &logger.SugaredLogger
	}
	return o
}
