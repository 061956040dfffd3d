package bench

import (
	"runtime"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Schema names the format of [Document].
const Schema = "allegro.bench/v1"

// Document is a benchmark in JSON. Each time's name ends in its unit. Unmeasured parts are omitted.
type Document struct {
	Schema  string           `json:"schema"`
	Version string           `json:"version"`
	Machine MachineDocument  `json:"machine"`
	Floor   *FloorDocument   `json:"floor,omitempty"`
	Network *NetworkDocument `json:"network,omitempty"`
	Runs    []RunDocument    `json:"runs,omitempty"`
	Rows    []RowDocument    `json:"rows,omitempty"`
}

// MachineDocument describes the machine that ran the benchmark.
type MachineDocument struct {
	System    string `json:"system"`
	Processor string `json:"processor"`
	Cores     int    `json:"cores"`
	Go        string `json:"go"`
	At        string `json:"at"` // RFC 3339
}

// NetworkDocument describes the network and its load.
type NetworkDocument struct {
	Validators  int     `json:"validators"`
	Clients     int     `json:"clients"`
	Accounts    int     `json:"accounts"`
	RoundTripMs float64 `json:"round_trip_ms"`
	Rate        float64 `json:"rate"` // 0 if only InFlight limits the load
	InFlight    int     `json:"in_flight"`
	ChainDepth  int     `json:"chain_depth"`
	Seconds     float64 `json:"seconds"`
	// Block is the chain's ceiling for a vault; nil in ordinary accounts.
	Block *BlockCeiling `json:"block_ceiling,omitempty"`
	// Down is the number of Validators that were stopped.
	Down int `json:"down,omitempty"`
	// Aggregators is the number of aggregators. The ceiling does not count their signature checks.
	Aggregators int `json:"aggregators,omitempty"`
	// Payees is the number of accounts that each account pays in turn; 0 means 1.
	Payees int `json:"payees,omitempty"`
}

// BlockCeiling is the number of vault payments that one block can settle, however fast they are certified.
type BlockCeiling struct {
	NewPayees   int `json:"new_payees"`
	KnownPayees int `json:"known_payees"`
}

// vaultCeiling follows from the gas that Tempo gives all contract calls of a block; see docs/performance.md.
var vaultCeiling = BlockCeiling{NewPayees: 100, KnownPayees: 1_100}

// FloorDocument is a [Floor] in JSON.
type FloorDocument struct {
	Validators  int                `json:"validators"`
	RoundTripMs float64            `json:"round_trip_ms"`
	Signatures  SignaturesDocument `json:"signatures"`
	Ceilings    []CeilingDocument  `json:"ceilings"`
	Alone       LatencyDocument    `json:"skeleton_one_in_flight"`
	Steady      LatencyDocument    `json:"skeleton_steady"`
}

// SignaturesDocument holds the CPU time of each operation.
type SignaturesDocument struct {
	Sign    float64 `json:"sign_us"`
	Recover float64 `json:"recover_us"`
	Vote    float64 `json:"vote_us"`
	Check   float64 `json:"check_us"`
}

// CeilingDocument holds the throughput that signatures alone would allow, and their CPU time per payment.
type CeilingDocument struct {
	Batch        float64 `json:"votes_per_signature"`
	Certified    float64 `json:"certified_per_second"`
	CertifiedCPU float64 `json:"certified_us"`
	Settled      float64 `json:"settled_per_second"`
	SettledCPU   float64 `json:"settled_us"`
}

// RunDocument is the JSON form of a [Result], with the ceiling for comparison.
type RunDocument struct {
	Kind           string          `json:"kind"` // between_blocks, settled, or running for an existing network
	Seconds        float64         `json:"seconds,omitempty"`
	PerSecond      float64         `json:"payments_per_second"`
	Ceiling        float64         `json:"ceiling_per_second,omitempty"`
	OfCeiling      float64         `json:"of_ceiling,omitempty"`
	Paid           int             `json:"paid"`
	Lost           int             `json:"lost"`
	Refused        int             `json:"refused"`
	Refusal        string          `json:"refusal,omitempty"`
	QC             LatencyDocument `json:"until_qc"`
	Standing       LatencyDocument `json:"until_qc_standing_on_another"`
	Told           LatencyDocument `json:"until_payee_is_told"`
	After          LatencyDocument `json:"payee_is_told_after_qc"`
	CPU            float64         `json:"cpu_us,omitempty"`
	SignatureShare float64         `json:"cpu_share_of_signatures,omitempty"`
	Allocated      float64         `json:"allocated_bytes,omitempty"`
	Sent           float64         `json:"sent_bytes,omitempty"`
	Messages       float64         `json:"messages,omitempty"`
	Syncs          float64         `json:"syncs_per_validator,omitempty"`
	Batch          float64         `json:"votes_per_signature,omitempty"`
	Heap           uint64          `json:"heap_bytes,omitempty"`
	Heaps          []uint64        `json:"heap_bytes_by_tenths,omitempty"`
	SettleSeconds  float64         `json:"settled_after_seconds,omitempty"`
	Certificates   int             `json:"certificates_checked"`
	Curve          []float64       `json:"payments_per_second_by_tenths"`
	Unnotified     int             `json:"payee_not_notified"`
	// With separate processes, these are the CPU times per payment of one validator, and of its payer and payee together.
	ValidatorCPU float64           `json:"validator_cpu_us,omitempty"`
	WalletCPU    float64           `json:"wallet_cpu_us,omitempty"`
	Capacity     *CapacityDocument `json:"validator_capacity,omitempty"`
}

// Kinds of runs.
const (
	kindQuiet   = "between_blocks"
	kindSettled = "settled"
	kindRunning = "running"
)

// LatencyDocument is [Latencies] in JSON.
type LatencyDocument struct {
	Payments     int          `json:"payments"`
	P50          float64      `json:"p50_ms"`
	P90          float64      `json:"p90_ms"`
	P99          float64      `json:"p99_ms"`
	P999         float64      `json:"p99_9_ms"`
	Max          float64      `json:"max_ms"`
	Distribution [][2]float64 `json:"distribution,omitempty"` // fraction of the payments, ms
}

// RowDocument is one row of the table of targets.
type RowDocument struct {
	Name    string    `json:"name"`
	Value   float64   `json:"value"` // median of the runs
	Values  []float64 `json:"values"`
	Unit    string    `json:"unit,omitempty"`
	Target  string    `json:"target"`
	Met     bool      `json:"met"`
	Figures string    `json:"figures"` // of the median run
}

func (c *Config) document(l Load) *NetworkDocument {
	return &NetworkDocument{c.Validators, c.Clients, c.Accounts, ms(c.RoundTrip), l.Rate, l.InFlight, l.Depth, l.For.Seconds(), c.kind().ceiling, c.Down, c.Aggregators, c.Payees}
}

// newDocument returns a document for this machine and the current time.
func newDocument(version string) *Document {
	return &Document{Schema: Schema, Version: version, Machine: MachineDocument{
		System: runtime.GOOS + "/" + runtime.GOARCH, Processor: processorName(), Cores: runtime.NumCPU(), Go: runtime.Version(),
		At: time.Now().UTC().Format(time.RFC3339),
	}}
}

// document returns the floor's JSON form, with a ceiling for each number of votes per signature.
func (f *Floor) document(batches ...float64) *FloorDocument {
	s := &f.Signatures
	d := &FloorDocument{
		Validators: f.Validators, RoundTripMs: ms(f.RoundTrip), Alone: f.Alone.document(), Steady: f.Steady.document(),
		Signatures: SignaturesDocument{us(s.Sign.CPU), us(s.Recover.CPU), us(s.Vote.CPU), us(s.Check.CPU)},
	}
	for _, batch := range batches {
		certified := Work{Validators: f.Validators, Quorum: quorumOf(f.Validators), Batch: batch, Apart: true, Vault: f.Vault}
		settled := certified
		settled.Settled = true
		d.Ceilings = append(d.Ceilings, CeilingDocument{batch, s.Ceiling(certified), us(s.Payment(certified).CPU), s.Ceiling(settled), us(s.Payment(settled).CPU)})
	}
	return d
}

// quorumOf returns the number of votes that a QC needs among validators of equal weight.
func quorumOf(validators int) int { return int(fastpay.QuorumOf(uint64(validators))) }

// shares are the quantiles at which a distribution is sampled.
var shares = []float64{0, .01, .05, .1, .2, .3, .4, .5, .6, .7, .75, .8, .85, .9, .925, .95, .97, .98, .99, .995, .998, .999, .9995, .9999}

func (l Latencies) document() LatencyDocument {
	d := LatencyDocument{len(l), ms(l.At(0.5)), ms(l.At(0.9)), ms(l.At(0.99)), ms(l.At(0.999)), ms(l.At(1)), nil}
	if len(l) == 0 {
		return d
	}
	last := 1 - 1/float64(len(l)) // the highest quantile that the sample can resolve
	for _, share := range shares {
		if share < last {
			d.Distribution = append(d.Distribution, [2]float64{share, ms(l.At(share))})
		}
	}
	d.Distribution = append(d.Distribution, [2]float64{last, d.Max})
	return d
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func us(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1000 }
