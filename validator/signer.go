package validator

import (
	"context"
	"crypto/ed25519"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// KeySigner signs with a key in this process's memory.
type KeySigner struct {
	key ed25519.PrivateKey
}

var _ interface {
	Signer
	VaultSigner
	VaultSuccessionSigner
} = (*KeySigner)(nil)

// NewKeySigner returns a signer for a vote key.
func NewKeySigner(key ed25519.PrivateKey) *KeySigner { return &KeySigner{key} }

// Key implements [Signer].
func (s *KeySigner) Key() [32]byte { return [32]byte(s.key.Public().(ed25519.PublicKey)) }

// SignBatch implements [Signer].
func (s *KeySigner) SignBatch(_ context.Context, committee common.Hash, count int, root common.Hash) ([]byte, error) {
	key := s.Key()
	return s.sign(fastpay.BatchDigest(committee, key[:], count, root)), nil
}

// SignVaultVotes implements [VaultSigner].
func (s *KeySigner) SignVaultVotes(_ context.Context, c *fastpay.Committee, count int, root common.Hash) ([]byte, error) {
	signature, err := c.SignRoot(s.key, count, root)
	return signature[:], err
}

// SignList implements [VaultSigner].
func (s *KeySigner) SignList(_ context.Context, c *fastpay.Committee, list []fastpay.ID) ([64]byte, error) {
	return c.SignList(s.key, list)
}

// SignHead implements [Signer].
func (s *KeySigner) SignHead(_ context.Context, c *fastpay.Committee, signer int, v fastpay.HeadView) ([]byte, error) {
	return s.sign(fastpay.HeadDigest(c, signer, v)), nil
}

// SignHello implements [Signer].
func (s *KeySigner) SignHello(_ context.Context, committee common.Hash, requester, responder []byte, nonce [32]byte) ([]byte, error) {
	return s.sign(fastpay.HelloDigest(committee, requester, responder, nonce)), nil
}

// SignSuccession implements [SuccessionSigner].
func (s *KeySigner) SignSuccession(_ context.Context, committee, proposal common.Hash) ([]byte, error) {
	return s.sign(fastpay.SuccessionDigest(committee, proposal)), nil
}

// SignVaultSuccessor implements [VaultSuccessionSigner].
func (s *KeySigner) SignVaultSuccessor(_ context.Context, committee, successor common.Hash) ([]byte, error) {
	voter, err := fastpay.VaultKey(s.key)
	if err != nil {
		return nil, err
	}
	signature, err := fastpay.SignForVault(fastpay.VaultSuccessorDigest(committee, successor), voter)
	return signature[:], err
}

// SignProposal implements [SuccessionSigner].
func (s *KeySigner) SignProposal(_ context.Context, content []byte) ([]byte, error) {
	return s.sign(fastpay.ProposalDigest(content)), nil
}

// SignSeat signs the acceptance of a seat in a proposed committee; see [fastpay.Seat].
func (s *KeySigner) SignSeat(_ context.Context, chainID uint64, m netfile.Member) ([]byte, error) {
	return netfile.SignSeat(chainID, m, s.key), nil
}

// VaultKey returns the key that identifies the validator to a vault.
func (s *KeySigner) VaultKey(context.Context) (netfile.Key, error) {
	key, err := fastpay.VaultKey(s.key)
	if err != nil {
		return netfile.Key{}, err
	}
	return fastpay.VaultVoter(key), nil
}

func (s *KeySigner) sign(digest common.Hash) []byte { return ed25519.Sign(s.key, digest[:]) }
