package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// headerJSON is a header in the format of Tempo's JSON-RPC: Ethereum's fields, the block hash, and Tempo's additional
// fields.
type headerJSON struct {
	Hash             common.Hash      `json:"hash"`
	ParentHash       common.Hash      `json:"parentHash"`
	UncleHash        common.Hash      `json:"sha3Uncles"`
	Coinbase         common.Address   `json:"miner"`
	Root             common.Hash      `json:"stateRoot"`
	TxHash           common.Hash      `json:"transactionsRoot"`
	ReceiptHash      common.Hash      `json:"receiptsRoot"`
	Bloom            types.Bloom      `json:"logsBloom"`
	Difficulty       *hexutil.Big     `json:"difficulty"`
	Number           *hexutil.Big     `json:"number"`
	GasLimit         hexutil.Uint64   `json:"gasLimit"`
	GasUsed          hexutil.Uint64   `json:"gasUsed"`
	Time             hexutil.Uint64   `json:"timestamp"`
	Extra            hexutil.Bytes    `json:"extraData"`
	MixDigest        common.Hash      `json:"mixHash"`
	Nonce            types.BlockNonce `json:"nonce"`
	BaseFee          *hexutil.Big     `json:"baseFeePerGas"`
	GeneralGasLimit  hexutil.Uint64   `json:"mainBlockGeneralGasLimit"`
	SharedGasLimit   hexutil.Uint64   `json:"sharedGasLimit"` // for sub-blocks; 0 since T4
	TimestampMillis  hexutil.Uint64   `json:"timestampMillis"`
	MillisecondsPart hexutil.Uint64   `json:"timestampMillisPart"`
}

func newHeaderJSON(b *block) headerJSON {
	h := b.header
	return headerJSON{
		Hash:            b.hash,
		ParentHash:      h.ParentHash,
		UncleHash:       h.UncleHash,
		Coinbase:        h.Coinbase,
		Root:            h.Root,
		TxHash:          h.TxHash,
		ReceiptHash:     h.ReceiptHash,
		Bloom:           h.Bloom,
		Difficulty:      (*hexutil.Big)(h.Difficulty),
		Number:          (*hexutil.Big)(h.Number),
		GasLimit:        hexutil.Uint64(h.GasLimit),
		GasUsed:         hexutil.Uint64(h.GasUsed),
		Time:            hexutil.Uint64(h.Time),
		Extra:           h.Extra,
		MixDigest:       h.MixDigest,
		Nonce:           h.Nonce,
		BaseFee:         (*hexutil.Big)(h.BaseFee),
		GeneralGasLimit: generalGasLimit,
		SharedGasLimit:  hexutil.Uint64(b.sharedGasLimit),
		TimestampMillis: hexutil.Uint64(h.Time * 1000),
	}
}

// blockJSON is a block with the hashes of its transactions, or the
// transactions themselves.
type blockJSON struct {
	headerJSON
	Size         hexutil.Uint64 `json:"size"` // of the transactions, in bytes
	Transactions []any          `json:"transactions"`
	Uncles       []common.Hash  `json:"uncles"`
}

func newBlockJSON(b *block, full bool) *blockJSON {
	out := &blockJSON{
		headerJSON:   newHeaderJSON(b),
		Transactions: make([]any, len(b.txs)),
		Uncles:       []common.Hash{},
	}
	for i, tx := range b.txs {
		out.Size += hexutil.Uint64(len(tx.raw))
		if !full {
			out.Transactions[i] = tx.hash
			continue
		}
		out.Transactions[i] = newTransactionJSON(b, tx, tx.signedTx)
	}
	return out
}

type txCallJSON struct {
	To    *common.Address `json:"to"`
	Value hexutil.U256    `json:"value"`
	Input hexutil.Bytes   `json:"input"`
}

// tupleJSON is one entry of an access list.
type tupleJSON struct {
	Address     common.Address `json:"address"`
	StorageKeys []common.Hash  `json:"storageKeys"`
}

// commonJSON holds the fields that all transaction types have. Those about its block are null while it is pending.
type commonJSON struct {
	Hash             common.Hash    `json:"hash"`
	BlockHash        *common.Hash   `json:"blockHash"`
	BlockNumber      *hexutil.Big   `json:"blockNumber"`
	TransactionIndex *hexutil.Uint  `json:"transactionIndex"`
	Type             hexutil.Uint64 `json:"type"`
	From             common.Address `json:"from"`
	ChainID          hexutil.Uint64 `json:"chainId"`
	GasPrice         *hexutil.Big   `json:"gasPrice,omitempty"`
	Gas              hexutil.Uint64 `json:"gas"`
	Nonce            hexutil.Uint64 `json:"nonce"`
}

// newTransactionJSON returns a transaction in the format of its type. b and included are nil while it is pending.
func newTransactionJSON(b *block, included *includedTx, s *signedTx) any {
	shared := commonJSON{
		Hash: s.hash, Type: hexutil.Uint64(s.txType()), From: s.sender, ChainID: hexutil.Uint64(s.tx.ChainID),
		Gas: hexutil.Uint64(s.tx.Gas), Nonce: hexutil.Uint64(s.tx.Nonce),
	}
	if included != nil {
		index := hexutil.Uint(included.receipt.TransactionIndex)
		shared.BlockHash, shared.BlockNumber, shared.TransactionIndex = &b.hash, (*hexutil.Big)(b.header.Number), &index
		shared.GasPrice = (*hexutil.Big)(included.receipt.EffectiveGasPrice)
	}
	if s.ethereum != nil {
		return newEthereumJSON(shared, s.ethereum)
	}
	return newTempoJSON(shared, s)
}

// tempoJSON is a 0x76 transaction. It has no top-level to, value or input; these belong to its calls.
type tempoJSON struct {
	commonJSON
	MaxPriorityFeePerGas hexutil.U256    `json:"maxPriorityFeePerGas"`
	MaxFeePerGas         hexutil.U256    `json:"maxFeePerGas"`
	Calls                []txCallJSON    `json:"calls"`
	AccessList           []tupleJSON     `json:"accessList"`
	NonceKey             hexutil.U256    `json:"nonceKey"`
	ValidBefore          *hexutil.Uint64 `json:"validBefore"`
	ValidAfter           *hexutil.Uint64 `json:"validAfter"`
	FeeToken             *common.Address `json:"feeToken"`
	FeePayerSignature    *signatureJSON  `json:"feePayerSignature"`
	AuthorizationList    []struct{}      `json:"aaAuthorizationList"`
	KeyAuthorization     *hexutil.Bytes  `json:"keyAuthorization"`
	Signature            *signatureJSON  `json:"signature"`
}

func newTempoJSON(shared commonJSON, s *signedTx) *tempoJSON {
	tx := s.tx
	out := &tempoJSON{
		commonJSON:           shared,
		MaxPriorityFeePerGas: hexutil.U256(tx.MaxPriorityFeePerGas),
		MaxFeePerGas:         hexutil.U256(tx.MaxFeePerGas),
		Calls:                make([]txCallJSON, len(tx.Calls)),
		AccessList:           make([]tupleJSON, len(tx.AccessList)),
		NonceKey:             hexutil.U256(tx.NonceKey),
		ValidBefore:          optional(tx.ValidBefore),
		ValidAfter:           optional(tx.ValidAfter),
		FeeToken:             tx.FeeToken,
		AuthorizationList:    []struct{}{}, // admission rejects a non-empty list
		Signature:            newSignatureJSON(s.kind, tx.Signature),
	}
	for i, c := range tx.Calls {
		out.Calls[i] = txCallJSON{To: c.To, Value: hexutil.U256(c.Value), Input: c.Input}
	}
	for i, t := range tx.AccessList {
		out.AccessList[i] = tupleJSON{Address: t.Address, StorageKeys: append([]common.Hash{}, t.StorageKeys...)}
	}
	if tx.Sponsored {
		out.FeePayerSignature = newSignatureJSON(tx76.Secp256k1, tx.SponsorSignature)
		out.FeePayerSignature.Type = ""
	}
	return out
}

// optional returns nil for 0, which means unset.
func optional(x uint64) *hexutil.Uint64 {
	if x == 0 {
		return nil
	}
	return (*hexutil.Uint64)(&x)
}

// signatureJSON holds the components of a signature.
type signatureJSON struct {
	Type         string          `json:"type,omitempty"` // empty for a fee payer
	R            hexutil.U256    `json:"r"`
	S            hexutil.U256    `json:"s"`
	YParity      *hexutil.Uint64 `json:"yParity,omitempty"`
	V            *hexutil.Uint64 `json:"v,omitempty"`
	PubKeyX      *common.Hash    `json:"pubKeyX,omitempty"`
	PubKeyY      *common.Hash    `json:"pubKeyY,omitempty"`
	PreHash      *bool           `json:"preHash,omitempty"`
	WebAuthnData hexutil.Bytes   `json:"webauthnData,omitempty"`
}

// newSignatureJSON splits a verified signature into its components.
func newSignatureJSON(kind tx76.Kind, sig []byte) *signatureJSON {
	out := &signatureJSON{Type: kind.String()}
	ecdsa := sig // starts with r ‖ s
	switch kind {
	case tx76.Secp256k1:
		parity := hexutil.Uint64(sig[64] & 1)
		if sig[64] >= 27 {
			parity ^= 1
		}
		out.YParity, out.V = &parity, &parity
	case tx76.P256:
		hashed := sig[len(sig)-1] == 1
		out.PreHash = &hashed
		ecdsa = sig[1:]
	case tx76.WebAuthn:
		out.Type = "webAuthn"
		split := len(sig) - 128
		out.WebAuthnData = sig[1:split]
		ecdsa = sig[split:]
	}
	out.R = hexutil.U256(*new(uint256.Int).SetBytes32(ecdsa[:32]))
	out.S = hexutil.U256(*new(uint256.Int).SetBytes32(ecdsa[32:64]))
	if kind != tx76.Secp256k1 {
		x, y := common.Hash(ecdsa[64:96]), common.Hash(ecdsa[96:128])
		out.PubKeyX, out.PubKeyY = &x, &y
	}
	return out
}
