package devchain

import (
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// maxPriceBits bounds the gas prices of every transaction type.
const maxPriceBits = 128

// isEthereum reports whether raw has one of Ethereum's own transaction types. A legacy transaction is a bare RLP list.
func isEthereum(raw []byte) bool {
	return len(raw) > 0 && (raw[0] <= types.SetCodeTxType || raw[0] >= 0xc0)
}

// verifyEthereum is verify for a legacy, EIP-2930 or EIP-1559 transaction. Tempo executes it like a 0x76 transaction
// with one call, the protocol nonce, and neither a sponsor nor a fee token.
func verifyEthereum(raw []byte) (*signedTx, error) {
	eth := new(types.Transaction)
	if err := eth.UnmarshalBinary(raw); err != nil {
		return nil, fmt.Errorf("type byte 0x%02x, expected 0x76 or a well-formed Ethereum transaction: %w", raw[0], err)
	}
	switch id := eth.ChainId(); {
	case eth.Type() == types.BlobTxType:
		return nil, errors.New("transaction type not supported: Tempo has no blobs")
	case eth.Type() == types.SetCodeTxType:
		return nil, unsupported("authorization lists")
	case id.Sign() == 0 || !id.IsUint64():
		return nil, fmt.Errorf("invalid chain id %s: sign with the id of this chain (EIP-155)", id)
	case eth.GasFeeCap().BitLen() > maxPriceBits || eth.GasTipCap().BitLen() > maxPriceBits || eth.Value().BitLen() > 256:
		return nil, errors.New("a gas price or the value is too large")
	}
	sender, err := types.Sender(types.LatestSignerForChainID(eth.ChainId()), eth)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", tx76.ErrSignature, err)
	}
	tx := &tx76.Transaction{
		ChainID:              eth.ChainId().Uint64(),
		MaxPriorityFeePerGas: *uint256.MustFromBig(eth.GasTipCap()),
		MaxFeePerGas:         *uint256.MustFromBig(eth.GasFeeCap()),
		Gas:                  eth.Gas(),
		Calls:                []tx76.Call{{To: eth.To(), Value: *uint256.MustFromBig(eth.Value()), Input: eth.Data()}},
		Nonce:                eth.Nonce(),
	}
	return &signedTx{tx: tx, ethereum: eth, raw: raw, hash: eth.Hash(), sender: sender, kind: tx76.Secp256k1, payer: sender}, nil
}

// ethereumJSON is a transaction of one of Ethereum's own types.
type ethereumJSON struct {
	commonJSON
	To                   *common.Address   `json:"to"`
	Value                *hexutil.Big      `json:"value"`
	Input                hexutil.Bytes     `json:"input"`
	MaxPriorityFeePerGas *hexutil.Big      `json:"maxPriorityFeePerGas,omitempty"`
	MaxFeePerGas         *hexutil.Big      `json:"maxFeePerGas,omitempty"`
	AccessList           *types.AccessList `json:"accessList,omitempty"`
	YParity              *hexutil.Big      `json:"yParity,omitempty"`
	V                    *hexutil.Big      `json:"v"`
	R                    *hexutil.Big      `json:"r"`
	S                    *hexutil.Big      `json:"s"`
}

func newEthereumJSON(shared commonJSON, eth *types.Transaction) *ethereumJSON {
	v, r, s := eth.RawSignatureValues()
	out := &ethereumJSON{
		commonJSON: shared, To: eth.To(), Value: (*hexutil.Big)(eth.Value()), Input: eth.Data(),
		V: (*hexutil.Big)(v), R: (*hexutil.Big)(r), S: (*hexutil.Big)(s),
	}
	if out.GasPrice == nil { // it is pending
		out.GasPrice = (*hexutil.Big)(eth.GasPrice())
	}
	if eth.Type() != types.LegacyTxType {
		list := eth.AccessList()
		out.AccessList, out.YParity = &list, out.V
	}
	if eth.Type() == types.DynamicFeeTxType {
		out.MaxPriorityFeePerGas, out.MaxFeePerGas = (*hexutil.Big)(eth.GasTipCap()), (*hexutil.Big)(eth.GasFeeCap())
	}
	return out
}
