package tempo

import (
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// In a network with a vault ([Options.Vault]), the contract stores balances and nonces and logs their changes. A lane
// is then one owner in one token, and its nonce key is [VaultKey]. The contract is in package vault.

// Data sizes of a Moved log: token, amount and nonce, followed in version 2 by the fee.
const (
	movedSize   = 3 * 32
	movedSizeV2 = 4 * 32
)

// vaultLane is the first byte of a vault lane's nonce key.
const vaultLane = 0x56

// VaultKey returns the nonce key that identifies a token's lanes in a vault. No transaction uses it.
func VaultKey(token common.Address) (key uint256.Int) {
	word := addressWord(token)
	word[0] = vaultLane
	return *key.SetBytes32(word[:])
}

// vaultToken returns the token of a vault lane, and false for any other lane.
func vaultToken(lane tx76.Lane) (common.Address, bool) {
	key := lane.NonceKey.Bytes32()
	token := common.Address(key[12:])
	return token, lane.NonceKey == VaultKey(token)
}

var (
	selectorVaultAccounts = selectorOf("accounts(address,address)")
	topicMoved            = crypto.Keccak256Hash([]byte("Moved(bytes32,address,address,address,uint128,uint64)"))
	topicMovedV2          = crypto.Keccak256Hash([]byte("Moved(bytes32,address,address,address,uint128,uint64,uint128)"))
	topicExiting          = crypto.Keccak256Hash([]byte("Exiting(address,address,uint64)"))
	topicAppointed        = crypto.Keccak256Hash([]byte("Appointed(bytes32,bytes32,uint64,uint64)"))

	// vaultCodeMarker occurs in the code of every vault version. A code hash would identify only one version.
	vaultCodeMarker = crypto.Keccak256([]byte("allegro/vault"))

	selectorIsAuthorizedSender = selectorOf("isAuthorizedSender(uint64,address)")
)

// vaultQuery reads an account in the vault.
func (c *Chain) vaultQuery(block Header, token, owner common.Address, into *hexutil.Bytes) query {
	return callQuery(block, c.opts.Vault, encodeCall(selectorVaultAccounts, addressWord(token), addressWord(owner)), into)
}

// decodeVault fills a from the vault's account record: balance, next nonce and exit time.
func (a *Account) decodeVault(result []byte) error {
	if len(result) != 3*32 {
		return fmt.Errorf("the vault returned %d bytes for an account, expected three words: %w", len(result), ErrBadAnswer)
	}
	next, err := DecodeUint64(result[32:64])
	if err != nil {
		return fmt.Errorf("position in the vault: %w: %v", ErrBadAnswer, err)
	}
	a.Balance.SetBytes32(result[:32])
	a.Nonce, a.Exiting = next, common.Hash(result[64:]) != common.Hash{}
	return nil
}

// ExitingAt reports whether an owner has a pending exit from the vault for a token, at the block with the given number
// and hash. It returns the same errors as [Chain.Account].
func (c *Chain) ExitingAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address) (bool, error) {
	var result hexutil.Bytes
	if err := c.call(ctx, c.vaultQuery(Header{Number: number, Hash: hash}, token, owner, &result)); err != nil {
		return false, fmt.Errorf("reading the exit of %s at block %d: %w", owner, number, err)
	}
	var a Account
	err := a.decodeVault(result)
	return a.Exiting, err
}

// vaultMove is a decoded Moved log.
type vaultMove struct {
	id       common.Hash // the payment's id, or zero for other moves
	from, to common.Address
	token    common.Address
	amount   uint256.Int
	seq      uint64
	fee      uint256.Int // debited in addition to amount; 0 in version 1
}

// parseVaultMove reads a Moved log of either version of the contract. It reports false for any other log.
func parseVaultMove(log *types.Log) (m vaultMove, ok bool) {
	if len(log.Topics) != 4 {
		return m, false
	}
	if (log.Topics[0] != topicMoved || len(log.Data) != movedSize) && (log.Topics[0] != topicMovedV2 || len(log.Data) != movedSizeV2) {
		return m, false
	}
	m = vaultMove{id: log.Topics[1], from: topicAddress(log, 2), to: topicAddress(log, 3), token: common.Address(log.Data[12:32])}
	m.amount.SetBytes32(log.Data[32:64])
	m.fee.SetBytes(log.Data[96:])
	seq, err := DecodeUint64(log.Data[64:96])
	m.seq = seq
	return m, err == nil
}

// outcome returns the outcome of a payment. It always succeeded, because the contract logs only executed payments.
func (m *vaultMove) outcome(log *types.Log, block Header) tx76.Outcome {
	return tx76.Outcome{
		Sender: m.from, NonceKey: VaultKey(m.token), Nonce: m.seq,
		TxHash: log.TxHash, TxIndex: uint64(log.TxIndex), BlockHash: block.Hash, BlockNumber: block.Number, BlockTime: block.Time, Success: true,
		Transfers: []tx76.MemoTransfer{{Token: m.token, From: m.from, To: m.to, Amount: m.amount, Memo: m.id}}, Plain: 1,
		VaultFee: m.fee,
	}
}

// applyVaultLog applies a Moved or Exiting log to the block.
func (b *block) applyVaultLog(kind int, log *types.Log) error {
	if len(log.Topics) == 3 && log.Topics[0] == topicExiting {
		b.leaving = append(b.leaving, topicAddress(log, 2))
		b.changes.accounts.add(topicAddress(log, 2))
		return nil
	}
	m, ok := parseVaultMove(log)
	if !ok {
		return errors.New("a log of the vault is malformed")
	}
	t := Transfer{Token: m.token, From: m.from, To: m.to, Amount: m.amount}
	if kind == vaultCreditLogs {
		b.changes.received(&t)
		return nil
	}
	if m.id != (common.Hash{}) {
		b.outcomes = append(b.outcomes, m.outcome(log, b.Header))
	} else if m.to == (common.Address{}) {
		b.leaving = append(b.leaving, m.from) // includes payouts, at the cost of one extra read
	}
	debit := t
	debit.Amount.Add(&m.amount, &m.fee)
	b.changes.sent(&debit) // ignores the zero address
	if b.senders == nil {
		b.changes.received(&t)
	}
	return nil
}
