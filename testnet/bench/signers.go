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
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// signers holds the keys of a committee and a payer, for measuring the floor.
type signers struct {
	rules     *fastpay.Rules
	committee *fastpay.Committee
	voteKeys  []ed25519.PrivateKey // by signer index
	payer     *ecdsa.PrivateKey
	sender    common.Address
	payee     common.Address
}

// newSigners generates the keys of a network of ordinary accounts, or of one with a vault.
func newSigners(validators int, vault bool) (*signers, error) {
	keys := make([]ed25519.PrivateKey, validators)
	p := &signers{voteKeys: keys, payee: common.Address{19: 1}}
	var err error
	for i := range keys {
		if _, keys[i], err = ed25519.GenerateKey(rand.Reader); err != nil {
			return nil, fmt.Errorf("generating a vote key: %w", err)
		}
	}
	slices.SortFunc(keys, func(a, b ed25519.PrivateKey) int {
		return bytes.Compare(a.Public().(ed25519.PublicKey), b.Public().(ed25519.PublicKey))
	})
	file := testnet.NewFile("payment", time.Second)
	if p.committee, err = committeeOf(file.Chain.ID, keys, vault); err != nil {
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

// committeeOf returns a committee with equal weights. The keys must be sorted.
func committeeOf(chainID uint64, keys []ed25519.PrivateKey, vault bool) (_ *fastpay.Committee, err error) {
	const epoch, start, end = 1, 0, 1 << 40
	members := make([]fastpay.Member, len(keys))
	for i, key := range keys {
		members[i] = fastpay.Member{Key: [32]byte(key.Public().(ed25519.PublicKey)), Weight: 1}
	}
	if !vault {
		return fastpay.NewCommittee(chainID, epoch, start, end, fastpay.PaymentLane, members)
	}
	for i, key := range keys {
		if members[i].NodeKey, err = testnet.VaultMember(key); err != nil {
			return nil, err
		}
	}
	return fastpay.NewVaultCommitteeV2(chainID, epoch, start, end, common.Address{19: 2}, members)
}

// vote returns a validator's signature of a batch with one payment.
func (p *signers) vote(signer int, id fastpay.ID) ([]byte, error) {
	batch, err := fastpay.SignBatch(p.committee, signer, []fastpay.ID{id}, p.voteKeys[signer])
	if err != nil {
		return nil, err
	}
	_, _, _, signature := batch.Certificate(0).Proof()
	return signature[:], nil
}

func (p *signers) envelope(seq uint64) fastpay.Envelope {
	lane := fastpay.Lane{ChainID: p.committee.ChainID(), Asset: testnet.Asset, Sender: p.sender}
	return fastpay.Envelope{
		ChainID: p.committee.ChainID(), CommitteeID: p.committee.ID(), Asset: testnet.Asset, Sender: p.sender,
		Seq: seq, Prev: lane.Genesis(), Recipient: p.payee, Amount: *uint256.NewInt(1),
		MaxFee: p.rules.MaxFeeFor(p.committee), ValidBefore: uint64(time.Now().Unix()) + p.rules.DefaultLife(),
	}
}
