package netfile

import "github.com/allegro-p2p/allegro/fastpay"

// Version is the version of the file's format that this package reads and
// writes.
const Version = 1

// File is a network file. One that comes from [Load] or [Parse] is valid; one
// that was put together or changed in the program is checked by
// [File.Validate], [File.Encode] and [File.Rules]. A File that nobody changes
// is safe for concurrent use.
//
// A key that the file leaves out has its zero value, which is refused wherever
// a value is needed.
type File struct {
	Version    uint64      `toml:"version" comment:"Settings that all peers of a network share. Peers refuse to connect if their files differ\nin anything but names and addresses.\nVersion of this file's format."`
	Name       string      `toml:"name" comment:"Display name of the network."`
	Chain      Chain       `toml:"chain" comment:"The chain that payments settle on."`
	Assets     []Asset     `toml:"asset" comment:"A TIP-20 token that payments can use. min_amount is the smallest payment, in token\nunits: with 6 decimals, \"1\" is 0.000001."`
	Fees       Fees        `toml:"fees" comment:"Gas prices and the token in which gas is paid."`
	Limits     Limits      `toml:"limits" comment:"Payment lifetimes in seconds, and the limit on sponsored payments."`
	Committees []Committee `toml:"committee" comment:"The validators of one epoch, which vote from start until end (chain time, in Unix seconds).\nEpochs are listed in ascending order and must not overlap."`
	// Successions name the committees that followed the last one of Committees: those that the operators chose
	// while the network ran.
	Successions []Succession `toml:"successions,multiline,omitempty" comment:"Committees that were chosen while the network ran, each signed by the previous one. Running peers\nreceive them from each other; the list is for peers that start from this file."`

	liveRules *fastpay.Rules // which know of successions that Successions lacks; nil: there are none
}

// Chain is the chain that payments settle on.
type Chain struct {
	// ID is the chain's EIP-155 id.
	ID uint64 `toml:"id" comment:"EIP-155 id of the chain."`
	// BlockTimeSeconds is the usual time between two blocks, at least 1. A
	// submission that is not included within two of them passes to the next
	// member.
	BlockTimeSeconds uint64 `toml:"block_time_seconds" comment:"Usual time between two blocks, in seconds."`
	// Finality says which blocks validators build on.
	Finality Finality `toml:"finality" comment:"\"finalized\", or \"latest\": only for a development chain without finality."`
	// Lane says how nonce keys are made and how payments settle.
	Lane Lane `toml:"lane" comment:"\"payment\", \"vault\", or \"subblock\" (Tempo before T4)."`
	// Vault is the contract that holds the money of the network's accounts, with a VaultLane alone.
	Vault Address `toml:"vault,omitzero" comment:"The contract that holds the accounts' money, with lane \"vault\"."`
	// VaultVersion is the version of that contract. 0 means 1, as in files written before version 2.
	VaultVersion uint64 `toml:"vault_version,omitzero" comment:"Version of the vault contract. Default: 1."`
	// FIFO says that the chain executes transactions in order of submission, so
	// that a payment and its parents may be handed over at once. If it is false,
	// a member submits a payment when its parents have their receipts.
	FIFO bool `toml:"fifo" comment:"Whether the chain executes transactions in order of submission. If so, a payment and its parents\nare submitted together. If not, it is submitted when its parents have receipts."`
}

// Finality names the blocks that validators take as settled (section 4).
type Finality string

const (
	// Finalized: the blocks that the node reports as finalized.
	Finalized Finality = "finalized"
	// Latest: every block as soon as the node has it. A payment that rests on a
	// block which is replaced is lost, so this is for development chains only.
	Latest Finality = "latest"
)

// Lane names the kind of the network's lanes; see [fastpay.LaneKind].
type Lane string

const (
	// PaymentLane is a payment lane: Tempo T4 and later.
	PaymentLane Lane = "payment"
	// SubBlockLane is a sub-block lane, which settles only through the node of
	// its home member: Tempo before T4.
	SubBlockLane Lane = "subblock"
	// VaultLane is an account in a vault, which only certified payments and exits leave.
	VaultLane Lane = "vault"
)

// Asset is a TIP-20 token that can be paid with.
type Asset struct {
	Symbol    string  `toml:"symbol"`     // for people; unique in the file whatever the case
	Address   Address `toml:"address"`    // of the token's contract
	Decimals  uint8   `toml:"decimals"`   // one token is 10^Decimals units; TIP-20 has 6
	MinAmount Amount  `toml:"min_amount"` // token units, at least 1; a payment below is refused
}

// Fees says what a payment and its sponsor may spend.
type Fees struct {
	// MaxFeePerGas are the values of max_fee that a payment may name, in
	// attodollars per gas. A wallet names the first one.
	MaxFeePerGas []Amount `toml:"max_fee_per_gas" comment:"The values that a payment may use, in attodollars. Wallets use the first one."`
	// FeeToken is the TIP-20 token that sponsors pay fees in.
	FeeToken Address `toml:"fee_token" comment:"The token that sponsors pay fees in."`
}

// Limits are the times of section 8, in seconds, and the limit on sponsoring.
type Limits struct {
	// MinSettleSeconds is the least time a payment must have to go when it is
	// signed, at least [Chain.LeastSettleSeconds].
	MinSettleSeconds uint64 `toml:"min_settle_seconds" comment:"Minimum remaining lifetime of a payment when validators vote for it. Must be at least three block\ntimes plus the finality lag plus three seconds."`
	// MaxLifeSeconds is the most time a payment may have to go when it is
	// signed, at most a day: a slot stays taken that long if its payment never
	// certifies. Wallets need ten seconds between it and MinSettleSeconds.
	MaxLifeSeconds uint64 `toml:"max_life_seconds" comment:"Maximum lifetime of a payment, at most 86400. A payment that is never certified\nblocks its payer's lane for that long."`
	// DefaultLifeSeconds is what a wallet gives a payment.
	DefaultLifeSeconds uint64 `toml:"default_life_seconds" comment:"The lifetime that wallets give a payment."`
	// SponsoredPerPayerPerHour is the number of payments that one member
	// sponsors for one payer in an hour, at least 1: it bounds what a payer can
	// cost.
	SponsoredPerPayerPerHour uint64 `toml:"sponsored_per_payer_per_hour" comment:"Number of payments per hour that each validator sponsors for one payer."`
}

// Committee is the set of validators of one epoch.
type Committee struct {
	Epoch uint64 `toml:"epoch"` // ascends through the file
	Start uint64 `toml:"start"` // chain time in seconds from which it votes
	End   uint64 `toml:"end"`   // chain time in seconds that none of its payments outlives
	// GasLimit and TipPerGas are what the chain transactions of its payments have; payers sign them. Left out:
	// 1,000,000 and none, as in files of earlier versions. TipPerGas is in attodollars.
	GasLimit  uint64 `toml:"gas_limit,omitzero" comment:"Gas limit of the committee's payments, and their priority fee in attodollars per gas.\nDefaults: 1000000 and 0."`
	TipPerGas Amount `toml:"tip_per_gas,omitzero"`
	// Fee is required of every payment, and Surcharge in addition of one that creates state on the chain. Both are in
	// units of the payment's asset.
	Fee       Amount `toml:"fee,omitzero" comment:"Fee that the payer adds to each payment, and the surcharge for a payment that creates an\naccount on the chain, in token units. Default: 0."`
	Surcharge Amount `toml:"surcharge,omitzero"`
	// Members stand in any order; their signer indexes follow from the keys.
	Members []Member `toml:"member" comment:"A validator: its Ed25519 vote key, its weight in the quorum, the key that identifies it to its\nchain node or to the vault (node_key; empty with lane \"payment\"), the account that pays its gas (sponsor; it\ncannot pay through the network), and its addresses, each ending in /p2p/ and its peer id."`
}

// Member is a validator of a committee.
type Member struct {
	Name      string   `toml:"name"`                // for people; unique in its committee whatever the case
	Key       Key      `toml:"key"`                 // Ed25519 public key of its votes
	Weight    uint64   `toml:"weight"`              // 1 to 2^32
	NodeKey   Key      `toml:"node_key"`            // its Tempo consensus key in a SubBlockLane, the address of its votes in a VaultLane, else zeros
	Sponsor   Address  `toml:"sponsor"`             // account that pays the fees of what it submits
	Addresses []string `toml:"addresses,multiline"` // multiaddrs, each with /p2p/ and one peer id; empty if it only dials
}
