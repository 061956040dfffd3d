package bench

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// signers holds the keys of a committee and a payer, for measuring the floor.
type signers struct {
	rules     *fastpay.Rules
	committee *fastpay.Committee
	members   []*validator.KeySigner // by signer index
	voteKeys  []ed25519.PrivateKey   // in the same order
	payer     *ecdsa.PrivateKey
	sender    common.Address
	payee     common.Address
}

func newSigners(validators int) (*signers, error) {
	keys := make([]ed25519.PrivateKey, validators)
	p := &signers{voteKeys: keys, payee: common.Address{19: 1}}
	for i := range keys {
		var err error
		if _, keys[i], err = ed25519.GenerateKey(rand.Reader); err != nil {
			return nil, fmt.Errorf("generating a vote key: %w", err)
		}
	}
	slices.SortFunc(keys, func(a, b ed25519.PrivateKey) int {
		return bytes.Compare(a.Public().(ed25519.PublicKey), b.Public().(ed25519.PublicKey))
	})
	members := make([]fastpay.Member, validators)
	for i, key := range keys {
		p.members = append(p.members, validator.NewKeySigner(key))
		members[i] = fastpay.Member{Key: p.members[i].Key(), Weight: 1}
	}
	file := testnet.NewFile("payment", time.Second)
	var err error
	if p.committee, err = fastpay.NewCommittee(file.Chain.ID, 1, 0, 1<<40, fastpay.PaymentLane, members); err != nil {
		return nil, err
	}
	p.rules, err = fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{p.committee},
		Assets:     []fastpay.Asset{{Address: testnet.Asset, MinAmount: *uint256.NewInt(1)}},
		MaxFees:    []uint256.Int{uint256.Int(file.Fees.MaxFeePerGas[0])},
		MinSettle:  file.Limits.MinSettleSeconds, MaxLife: file.Limits.MaxLifeSeconds, DefaultLife: file.Limits.DefaultLifeSeconds,
	})
	if err != nil {
		return nil, err
	}
	if p.payer, err = crypto.GenerateKey(); err != nil {
		return nil, fmt.Errorf("generating an account: %w", err)
	}
	p.sender = crypto.PubkeyToAddress(p.payer.PublicKey)
	return p, nil
}

func (p *signers) envelope(seq uint64) fastpay.Envelope {
	lane := fastpay.Lane{ChainID: p.committee.ChainID(), Asset: testnet.Asset, Sender: p.sender}
	return fastpay.Envelope{
		ChainID: p.committee.ChainID(), CommitteeID: p.committee.ID(), Asset: testnet.Asset, Sender: p.sender,
		Seq: seq, Prev: lane.Genesis(), Recipient: p.payee, Amount: *uint256.NewInt(1),
		MaxFee: p.rules.MaxFee(), ValidBefore: uint64(time.Now().Unix()) + p.rules.DefaultLife(),
	}
}
