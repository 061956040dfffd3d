package netfile

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Version is the file format version that this package reads and writes.
const Version = 1

// File is a network file. [Load] and [Parse] return only valid files. A File that a program has built or modified is
// checked by [File.Validate], [File.Encode] and [File.Rules]. It is safe for concurrent use as long as it is not
// modified.
//
// An omitted key has its zero value, which validation rejects wherever a value is required.
type File struct {
	Version    uint64      `toml:"version" comment:"Settings that all peers of a network share. Peers refuse to connect if their files differ\nin anything but names and addresses.\nVersion of this file's format."`
	Name       string      `toml:"name" comment:"Display name of the network."`
	Chain      Chain       `toml:"chain" comment:"The chain that payments settle on."`
	Assets     []Asset     `toml:"asset" comment:"A TIP-20 token that payments can use. min_amount is the smallest payment, in token\nunits: with 6 decimals, \"1\" is 0.000001."`
	Fees       Fees        `toml:"fees" comment:"Gas prices and the token in which gas is paid."`
	Limits     Limits      `toml:"limits" comment:"Payment lifetimes in seconds, and the limit on sponsored payments."`
	Committees []Committee `toml:"committee" comment:"The validators of one epoch, which vote from start until end (chain time, in Unix seconds).\nEpochs are listed in ascending order and must not overlap."`
	// Successions prove the committees that the operators chose, while the network ran, to succeed the last one in
	// Committees.
	Successions []Succession `toml:"successions,multiline,omitempty" comment:"Committees that were chosen while the network ran, each signed by the previous one. Running peers\nreceive them from each other; the list is for peers that start from this file."`
	// Recoveries are the proposal hashes of the Successions that need no signatures; see [File.Recover].
	Recoveries []common.Hash `toml:"recoveries,multiline,omitempty" comment:"Successions that replaced a committee without its signatures, after it had lost its quorum.\nUse such a file only if the operators have confirmed its digest."`

	liveRules *fastpay.Rules // may have successions that Successions lacks; see Following
}

// Chain is the chain that payments settle on.
type Chain struct {
	// ID is the chain's EIP-155 id.
	ID uint64 `toml:"id" comment:"EIP-155 id of the chain."`
	// BlockTimeSeconds is the typical time between two blocks, at least 1. If a submission is not included within two
	// block times, the next validator tries.
	BlockTimeSeconds uint64 `toml:"block_time_seconds" comment:"Usual time between two blocks, in seconds."`
	// Finality selects the blocks on which validators base their decisions.
	Finality Finality `toml:"finality" comment:"\"finalized\", or \"latest\": only for a development chain without finality."`
	// Lane selects how nonce keys are derived and how payments settle.
	Lane Lane `toml:"lane" comment:"\"payment\", \"vault\", or \"subblock\" (Tempo before T4)."`
	// Vault is the contract that holds the accounts' money. It is set only for a VaultLane.
	Vault Address `toml:"vault,omitzero" comment:"The contract that holds the accounts' money, with lane \"vault\"."`
	// VaultVersion is the version of that contract. 0 means 1, as in files written before version 2.
	VaultVersion uint64 `toml:"vault_version,omitzero" comment:"Version of the vault contract. Default: 1."`
	// FIFO is set if the chain executes transactions in order of submission, so that a payment and its parents can be
	// submitted together. Otherwise a validator submits a payment when its parents have receipts.
	FIFO bool `toml:"fifo" comment:"Whether the chain executes transactions in order of submission. If so, a payment and its parents\nare submitted together. If not, it is submitted when its parents have receipts."`
}

// Finality selects the blocks that validators treat as final (section 4).
type Finality string

const (
	// Finalized selects the blocks that the node reports as finalized.
	Finalized Finality = "finalized"
	// Latest selects every block as soon as the node has it. A payment that depends on a replaced block is lost, so
	// this is only for development chains.
	Latest Finality = "latest"
)

// Lane names the kind of the network's lanes; see [fastpay.LaneKind].
type Lane string

const (
	// PaymentLane keeps the money in ordinary accounts. It requires Tempo T4 or later.
	PaymentLane Lane = "payment"
	// SubBlockLane is for Tempo before T4. Each lane settles only through the node of its home validator.
	SubBlockLane Lane = "subblock"
	// VaultLane keeps the money in a vault contract, from which only certified payments and exits can move it.
	VaultLane Lane = "vault"
)

// Asset is a TIP-20 token that payments can use.
type Asset struct {
	Symbol    string  `toml:"symbol"`     // display name; unique in the file, ignoring case
	Address   Address `toml:"address"`    // of the token's contract
	Decimals  uint8   `toml:"decimals"`   // one token is 10^Decimals units; TIP-20 has 6
	MinAmount Amount  `toml:"min_amount"` // the smallest payment in token units, at least 1
}

// Fees holds the allowed gas prices and the token in which gas is paid.
type Fees struct {
	// MaxFeePerGas lists the max_fee values that a payment may use, in attodollars per gas. A wallet uses the first.
	MaxFeePerGas []Amount `toml:"max_fee_per_gas" comment:"The values that a payment may use, in attodollars. Wallets use the first one."`
	// FeeToken is the TIP-20 token that sponsors pay fees in.
	FeeToken Address `toml:"fee_token" comment:"The token that sponsors pay fees in."`
}

// Limits holds the payment lifetimes of section 8, in seconds, and the limit on sponsored payments.
type Limits struct {
	// MinSettleSeconds is the minimum remaining lifetime of a payment when validators vote for it. It must be at least
	// [Chain.LeastSettleSeconds].
	MinSettleSeconds uint64 `toml:"min_settle_seconds" comment:"Minimum remaining lifetime of a payment when validators vote for it. Must be at least three block\ntimes plus the finality lag plus three seconds."`
	// MaxLifeSeconds is the maximum lifetime of a payment, at most one day. A payment that is never certified blocks
	// its slot for that long. It must exceed MinSettleSeconds by at least ten seconds.
	MaxLifeSeconds uint64 `toml:"max_life_seconds" comment:"Maximum lifetime of a payment, at most 86400. A payment that is never certified\nblocks its payer's lane for that long."`
	// DefaultLifeSeconds is the lifetime that a wallet gives a payment.
	DefaultLifeSeconds uint64 `toml:"default_life_seconds" comment:"The lifetime that wallets give a payment."`
	// SponsoredPerPayerPerHour is the number of payments per hour that each validator sponsors for one payer, at least
	// 1. It bounds the gas that one payer can make a validator spend.
	SponsoredPerPayerPerHour uint64 `toml:"sponsored_per_payer_per_hour" comment:"Number of payments per hour that each validator sponsors for one payer."`
}

// Committee is the set of validators of one epoch.
type Committee struct {
	Epoch uint64 `toml:"epoch"` // increases through the file
	Start uint64 `toml:"start"` // chain time in seconds from which it votes
	End   uint64 `toml:"end"`   // chain time in seconds that none of its payments outlives
	// GasLimit and TipPerGas are the gas settings of the committee's payments, which payers sign. TipPerGas is in
	// attodollars. The defaults are 1,000,000 and 0.
	GasLimit  uint64 `toml:"gas_limit,omitzero" comment:"Gas limit of the committee's payments, and their priority fee in attodollars per gas.\nDefaults: 1000000 and 0."`
	TipPerGas Amount `toml:"tip_per_gas,omitzero"`
	// Fee is required of every payment, and Surcharge in addition of one that creates state on the chain. Both are in
	// units of the payment's asset.
	Fee       Amount `toml:"fee,omitzero" comment:"Fee that the payer adds to each payment, and the surcharge for a payment that creates an\naccount on the chain, in token units. Default: 0."`
	Surcharge Amount `toml:"surcharge,omitzero"`
	// Members may be in any order. Signer indexes are assigned in order of key.
	Members []Member `toml:"member" comment:"A validator: its Ed25519 vote key, its weight in the quorum, the key that identifies it to its\nchain node or to the vault (node_key; empty with lane \"payment\"), the account that pays its gas (sponsor; it\ncannot pay through the network), and its addresses, each ending in /p2p/ and its peer id."`
}

// Member is a validator of a committee.
type Member struct {
	Name      string   `toml:"name"`                // display name; unique in its committee, ignoring case
	Key       Key      `toml:"key"`                 // Ed25519 public vote key
	Weight    uint64   `toml:"weight"`              // 1 to 2^32
	NodeKey   Key      `toml:"node_key"`            // Tempo consensus key in a SubBlockLane, voting address in a VaultLane, otherwise zero
	Sponsor   Address  `toml:"sponsor"`             // the account that pays the gas of its transactions
	Addresses []string `toml:"addresses,multiline"` // multiaddrs that end in /p2p/ and the same peer id; empty if it only dials out
	// Approver is the account that approves committees in place of Sponsor, or zero. Only a succession can set it.
	Approver Address `toml:"-"`
}
