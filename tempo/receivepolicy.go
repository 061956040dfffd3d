package tempo

import (
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// ReceivePolicyGuard is the contract that holds the money of transfers that the payee's receive policy has blocked,
// until it is claimed (TIP-1028, since hardfork T6).
var ReceivePolicyGuard = common.HexToAddress("0xb10c000000000000000000000000000000000000")

// Function selectors of the policy registry and the guard.
var (
	SelectorValidateReceivePolicy = selectorOf("validateReceivePolicy(address,address,address)")
	SelectorSetReceivePolicy      = selectorOf("setReceivePolicy(uint64,uint64,address)")
	SelectorClaim                 = selectorOf("claim(address,bytes)")
)

// Event topics of the policy registry and the guard.
var (
	// TopicReceivePolicyUpdated: ReceivePolicyUpdated(address indexed account, uint64 senderPolicyId,
	// uint64 tokenFilterId, address recoveryAuthority).
	TopicReceivePolicyUpdated = crypto.Keccak256Hash([]byte("ReceivePolicyUpdated(address,uint64,uint64,address)"))
	// TopicWhitelistUpdated and TopicBlacklistUpdated: (uint64 indexed policyId, address indexed
	// updater, address indexed account, bool).
	TopicWhitelistUpdated = crypto.Keccak256Hash([]byte("WhitelistUpdated(uint64,address,address,bool)"))
	TopicBlacklistUpdated = crypto.Keccak256Hash([]byte("BlacklistUpdated(uint64,address,address,bool)"))
	// These events do not change which transfers are allowed, because a policy can be referenced only after its
	// creation.
	TopicPolicyCreated         = crypto.Keccak256Hash([]byte("PolicyCreated(uint64,address,uint8)"))
	TopicPolicyAdminUpdated    = crypto.Keccak256Hash([]byte("PolicyAdminUpdated(uint64,address,address)"))
	TopicCompoundPolicyCreated = crypto.Keccak256Hash([]byte("CompoundPolicyCreated(uint64,address,uint64,uint64,uint64)"))
	// TopicTransferBlocked: TransferBlocked(address indexed token, address indexed receiver, uint64 indexed
	// blockedNonce, uint256 amount, uint8 receiptVersion, bytes receipt). It replaces TransferWithMemo, and accompanies
	// a Transfer to the guard.
	TopicTransferBlocked = crypto.Keccak256Hash([]byte("TransferBlocked(address,address,uint64,uint256,uint8,bytes)"))
)

// EncodeValidateReceivePolicy returns the calldata of the registry's validateReceivePolicy(token,
// from, to). Its result is read with DecodeValidateReceivePolicy.
func EncodeValidateReceivePolicy(token, from, to common.Address) []byte {
	return encodeCall(SelectorValidateReceivePolicy, addressWord(token), addressWord(from), addressWord(to))
}

// EncodeSetReceivePolicy returns the calldata of the registry's setReceivePolicy. payers and tokens are the ids of the
// policies that list the accepted payers and tokens; 0 rejects all and 1 accepts all. recovery is the account that may
// claim refused transfers, or zero for the payer.
func EncodeSetReceivePolicy(payers, tokens uint64, recovery common.Address) []byte {
	return encodeCall(SelectorSetReceivePolicy, word(payers), word(tokens), addressWord(recovery))
}

// EncodeClaim returns the calldata of the guard's claim, which pays the amount of a receipt to an account.
func EncodeClaim(to common.Address, receipt []byte) []byte {
	input := encodeCall(SelectorClaim, addressWord(to), word(2*32), word(uint64(len(receipt))))
	return append(input, common.RightPadBytes(receipt, (len(receipt)+31)/32*32)...)
}

// Refusal is the reason why a payee's receive policy refuses a transfer.
type Refusal uint8

// Results of validateReceivePolicy.
const (
	RefusesNothing Refusal = iota
	RefusesToken           // the payee's token filter refuses it
	RefusesPayer
)

// DecodeValidateReceivePolicy reads the result of validateReceivePolicy.
func DecodeValidateReceivePolicy(result []byte) (Refusal, error) {
	if len(result) != 64 {
		return 0, fmt.Errorf("validateReceivePolicy returned %d bytes, expected two words", len(result))
	}
	allowed, err := DecodeUint64(result[:32])
	if err != nil {
		return 0, err
	}
	reason, err := DecodeUint64(result[32:])
	if err != nil {
		return 0, err
	}
	if allowed > 1 || reason > uint64(RefusesPayer) || (allowed == 1) != (reason == 0) {
		return 0, fmt.Errorf("validateReceivePolicy returned %d with reason %d", allowed, reason)
	}
	return Refusal(reason), nil
}

// Receipt is the guard's record of a blocked transfer. A claim must present it.
type Receipt struct {
	Token common.Address
	// Recovery is the account that may claim the money, or zero for the payer.
	Recovery common.Address
	From, To common.Address
	Time     uint64 // block time
	Number   uint64 // sequence number of the receipt, from 1
	Refusal  Refusal
	Memo     common.Hash
}

// A receipt has ten words. The first is its version, and the ninth distinguishes a transfer from a mint. In the log's
// data, four words precede the receipt.
const (
	receiptVersion = 1
	receiptSize    = 10 * 32
	blockedSize    = 4*32 + receiptSize
)

// Encode returns the receipt in the form that the guard logs and accepts.
func (r *Receipt) Encode() []byte {
	return encodeCall(Selector{}, word(receiptVersion), addressWord(r.Token), addressWord(r.Recovery), addressWord(r.From), addressWord(r.To),
		word(r.Time), word(r.Number), word(uint64(r.Refusal)), word(0), r.Memo)[4:]
}

// DecodeReceipt reads a receipt of a transfer. It accepts the exact form only.
func DecodeReceipt(data []byte) (r Receipt, err error) {
	if len(data) != receiptSize {
		return r, fmt.Errorf("receipt has %d bytes, expected %d", len(data), receiptSize)
	}
	at := func(i int) common.Hash { return common.Hash(data[32*i : 32*i+32]) }
	for i, into := range map[int]*common.Address{1: &r.Token, 2: &r.Recovery, 3: &r.From, 4: &r.To} {
		if *into, err = wordAddress("address in the receipt", at(i)); err != nil {
			return r, err
		}
	}
	var version, refusal, kind uint64
	for i, into := range map[int]*uint64{0: &version, 5: &r.Time, 6: &r.Number, 7: &refusal, 8: &kind} {
		word := at(i)
		if *into, err = DecodeUint64(word[:]); err != nil {
			return r, err
		}
	}
	if version != receiptVersion || refusal > uint64(RefusesPayer) || kind != 0 {
		return r, fmt.Errorf("receipt with version %d, reason %d and kind %d is not a transfer receipt", version, refusal, kind)
	}
	r.Refusal, r.Memo = Refusal(refusal), at(9)
	return r, nil
}

// BlockedLog returns the TransferBlocked log for a receipt and an amount. It is the inverse of [ParseTransferBlocked].
func BlockedLog(r *Receipt, amount *uint256.Int) *types.Log {
	data := encodeCall(Selector{}, amount.Bytes32(), word(receiptVersion), word(3*32), word(receiptSize))[4:]
	return &types.Log{
		Address: ReceivePolicyGuard, Topics: []common.Hash{TopicTransferBlocked, addressWord(r.Token), addressWord(r.To), word(r.Number)},
		Data: append(data, r.Encode()...),
	}
}

// ParseTransferBlocked reads the guard's TransferBlocked log of a transfer. It reports false for
// any other log.
func ParseTransferBlocked(log *types.Log) (tx76.Blocked, bool) {
	if log.Address != ReceivePolicyGuard || len(log.Topics) != 4 || log.Topics[0] != TopicTransferBlocked || len(log.Data) != blockedSize {
		return tx76.Blocked{}, false
	}
	r, err := DecodeReceipt(log.Data[blockedSize-receiptSize:])
	if err != nil {
		return tx76.Blocked{}, false
	}
	b := tx76.Blocked{
		Transfer: tx76.MemoTransfer{Token: r.Token, From: r.From, To: r.To, Memo: r.Memo},
		Claimant: r.Recovery, Receipt: string(log.Data[blockedSize-receiptSize:]),
	}
	if b.Claimant == (common.Address{}) {
		b.Claimant = r.From
	}
	b.Transfer.Amount.SetBytes32(log.Data[:32])
	return b, true
}

// word returns the ABI encoding of x.
func word(x uint64) common.Hash { return uint256.NewInt(x).Bytes32() }
