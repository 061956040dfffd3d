package devchain

import (
	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

var (
	selectorVerify  = selectorFor("verify(address,bytes32,bytes)")
	selectorRecover = selectorFor("recover(bytes32,bytes)")

	errInvalidFormat    = revertFor("InvalidFormat()")
	errInvalidSignature = revertFor("InvalidSignature()")
)

// callVerifier runs a call of the signature verifier precompile (TIP-1020).
func (f frame) callVerifier(input []byte) ([]byte, error) {
	if err := f.gas.charge(gasVerify); err != nil {
		return nil, err
	}
	args, at := arguments(input), 0
	switch selectorOf(input) {
	case selectorRecover:
	case selectorVerify:
		if f.deferred != nil {
			f.deferred.add(args.address(0), args.word(1), args.bytes(2))
			return encodeBool(true), nil
		}
		at = 1
	default:
		return nil, errUnknownFunction(tempo.SignatureVerifier, input)
	}
	signer, kind, err := tx76.Recover(args.word(at), args.bytes(at+1))
	switch {
	case err != nil:
		return nil, errInvalidSignature
	case kind == tx76.Keychain:
		return nil, errInvalidFormat
	case at == 0:
		return common.LeftPadBytes(signer[:], 32), nil
	}
	return encodeBool(signer == args.address(0)), nil
}
