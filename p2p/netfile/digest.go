package netfile

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

const digestTag = "allegro/v1/network"

// agreement holds the settings that all peers of a network must agree on. The field order is the RLP order; see
// [File.Digest].
type agreement struct {
	Version    uint64
	ChainID    uint64
	BlockTime  uint64
	Finality   string
	Lane       string
	FIFO       bool
	Assets     []agreedAsset
	MaxFees    []uint256.Int
	FeeToken   common.Address
	Limits     agreedLimits
	Committees []agreedCommittee
	Recoveries []common.Hash `rlp:"optional"`
}

type agreedAsset struct {
	Address   common.Address
	Decimals  uint8
	MinAmount uint256.Int
}

type agreedLimits struct {
	MinSettle   uint64
	MaxLife     uint64
	DefaultLife uint64
	Sponsored   uint64
}

type agreedCommittee struct {
	Epoch   uint64
	Start   uint64
	End     uint64
	Members []agreedMember
	Gas     *fastpay.Gas  `rlp:"optional"` // nil for the default, unless there are fees
	Fees    *fastpay.Fees `rlp:"optional"` // nil if there are none
}

type agreedMember struct {
	Key     Key
	Weight  uint64
	NodeKey Key
	Sponsor common.Address
}

// Digest identifies the network. Peers with the same digest agree on every setting that affects validity, voting and
// settlement. It does not cover names, symbols, members' addresses, or the order of lists whose order has no meaning.
// With H from [fastpay.H], it is
//
//	H("allegro/v1/network", rlp([version, chain_id, block_time_seconds, finality, lane, fifo,
//	  [[asset20, decimals, min_amount] …], [max_fee …], fee_token20,
//	  [min_settle_seconds, max_life_seconds, default_life_seconds, sponsored_per_payer_per_hour],
//	  [[epoch, start, end, [[key32, weight, node_key32, sponsor20] …]] …]]))
//
// A committee with a tip other than 0 or a gas limit other than 1,000,000 has [tip, gas_limit] after its members. A
// committee with fees has [tip, gas_limit] and [fee, surcharge] there. If there are recoveries, their list follows the
// committees.
//
// finality and lane are the file's strings, except that a vault's lane is "vault" ("vault2" for version 2), a space and
// the address. fifo is 1 or 0. Assets are sorted by address, fees by value and members by key; committees keep the
// order of the file.
func (f *File) Digest() common.Hash { return hashRLP(digestTag, f.agreement()) }

func hashRLP(tag string, v any) common.Hash {
	encoded, err := rlp.EncodeToBytes(v)
	if err != nil {
		panic("netfile: cannot encode the network as RLP: " + err.Error())
	}
	return fastpay.H(tag, encoded)
}

// laneText returns the lane as it appears in the digest.
func (c Chain) laneText() string {
	text := string(c.Lane)
	if c.VaultVersion != 0 {
		text += fmt.Sprint(c.VaultVersion)
	}
	if c.Vault == (Address{}) {
		return text
	}
	return fmt.Sprintf("%s 0x%x", text, c.Vault[:])
}

// agreement returns the agreed settings in canonical order.
func (f *File) agreement() *agreement {
	a := &agreement{
		Version:   f.Version,
		ChainID:   f.Chain.ID,
		BlockTime: f.Chain.BlockTimeSeconds,
		Finality:  string(f.Chain.Finality),
		Lane:      f.Chain.laneText(),
		FIFO:      f.Chain.FIFO,
		FeeToken:  common.Address(f.Fees.FeeToken),
		Limits:    agreedLimits{f.Limits.MinSettleSeconds, f.Limits.MaxLifeSeconds, f.Limits.DefaultLifeSeconds, f.Limits.SponsoredPerPayerPerHour},
	}
	a.Recoveries = append(a.Recoveries, f.Recoveries...) // nil if there are none
	for _, asset := range f.Assets {
		a.Assets = append(a.Assets, agreedAsset{common.Address(asset.Address), asset.Decimals, uint256.Int(asset.MinAmount)})
	}
	slices.SortFunc(a.Assets, func(x, y agreedAsset) int { return bytes.Compare(x.Address[:], y.Address[:]) })
	for _, fee := range f.Fees.MaxFeePerGas {
		a.MaxFees = append(a.MaxFees, uint256.Int(fee))
	}
	slices.SortFunc(a.MaxFees, func(x, y uint256.Int) int { return x.Cmp(&y) })
	for _, c := range f.Committees {
		agreed := agreedCommittee{Epoch: c.Epoch, Start: c.Start, End: c.End}
		for _, m := range bySigner(c.Members) {
			agreed.Members = append(agreed.Members, agreedMember{m.Key, m.Weight, m.NodeKey, common.Address(m.Sponsor)})
		}
		if fees := c.Fees(); !fees.IsZero() {
			agreed.Fees = &fees
		}
		if gas := c.Gas(); gas != defaultGas || agreed.Fees != nil {
			agreed.Gas = &gas
		}
		a.Committees = append(a.Committees, agreed)
	}
	return a
}
