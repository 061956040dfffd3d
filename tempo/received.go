package tempo

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Received is a TIP-20 transfer that was credited to a payee.
type Received struct {
	Token, From, To common.Address
	Amount          uint256.Int
	Memo            common.Hash // zero if the transfer has no memo

	TxHash common.Hash
	// LogIndex is the index in the block of the transfer's TransferWithMemo log or, without a memo, of its Transfer
	// log.
	LogIndex uint64
	Block    Header

	// Sender, NonceKey and Nonce distinguish a lane's payment from an ordinary transfer. They are zero unless From sent
	// the transaction itself, with a 2D nonce, or the payment was made inside the vault.
	Sender   common.Address
	NonceKey uint256.Int
	Nonce    uint64
}

// ReceivedFilter selects transfers.
type ReceivedFilter struct {
	Payees      []common.Address // empty selects nothing
	Tokens      []common.Address // empty selects all TIP-20 tokens
	Memos       []common.Hash    // empty selects transfers with any memo or none
	First, Last uint64           // block numbers, inclusive
	// InVault also selects the payments inside the vault, if there is one. Their memo is their tx id.
	InVault bool
}

// maxPayeeFilters bounds the filters for one block range. If the payees need more, all transfers are read.
const maxPayeeFilters = 4

// stablecoinExchange is the contract at which accounts swap tokens.
var stablecoinExchange = common.HexToAddress("0xdec0000000000000000000000000000000000000")

// Received returns the transfers that other accounts made to the selected payees, in chain order. It omits zero
// transfers, self-transfers, mints, and payouts of the vault or of the chain's built-in contracts.
//
// The caller must limit the range. If the node lacks the last block, the error is [ErrUnavailable]. A node that has
// pruned receipts returns no transfers and no error: see [Chain.KeepsLogs]. The number of calls grows with the number
// of blocks that have such transfers, not with the number of transfers.
func (c *Chain) Received(ctx context.Context, f ReceivedFilter) ([]Received, error) {
	if len(f.Payees) == 0 || f.First > f.Last {
		return nil, nil
	}
	if _, err := c.HeaderByNumber(ctx, f.Last); err != nil { // a lagging node would silently cover fewer blocks
		return nil, err
	}
	var found []Received
	payees := tx76.NewAccounts(f.Payees...)
	for _, filter := range f.logFilters(c.opts.Vault) {
		logs, err := c.allLogs(ctx, filter, f.First, f.Last)
		if err != nil {
			return nil, err
		}
		found = append(found, slices.DeleteFunc(transfersOf(logs), func(r Received) bool {
			selected := (len(f.Memos) == 0 || slices.Contains(f.Memos, r.Memo)) && (len(f.Tokens) == 0 || slices.Contains(f.Tokens, r.Token))
			return !selected || !payees.Has(r.To) || !c.isIncomingPayment(&r)
		})...)
	}
	slices.SortFunc(found, compareReceived)
	for i := 1; i < len(found); i++ {
		if compareReceived(found[i-1], found[i]) == 0 {
			return nil, fmt.Errorf("block %d has two logs with the same index: %w", found[i].Block.Number, ErrBadAnswer)
		}
	}
	if err := c.completeReceived(ctx, found); err != nil {
		return nil, err
	}
	return found, nil
}

func compareReceived(a, b Received) int {
	return cmp.Or(cmp.Compare(a.Block.Number, b.Block.Number), cmp.Compare(a.LogIndex, b.LogIndex))
}

// logFilters returns filters that match each log of the selected transfers once. They may match other logs too.
func (f *ReceivedFilter) logFilters(vault common.Address) (filters []logFilter) {
	add := func(payees []common.Hash) {
		topics := [][]common.Hash{{TopicTransfer, TopicTransferWithMemo}, nil, payees}
		if len(f.Memos) > 0 && len(f.Memos) <= maxFilterAccounts {
			topics = [][]common.Hash{{TopicTransferWithMemo}, nil, payees, f.Memos}
		}
		filters = append(filters, logFilter{Address: f.Tokens, Topics: topics})
		if f.InVault && vault != (common.Address{}) {
			filters = append(filters, logFilter{Address: []common.Address{vault}, Topics: [][]common.Hash{{topicMoved, topicMovedV2}, nil, nil, payees}})
		}
	}
	if len(f.Payees) > maxPayeeFilters*maxFilterAccounts {
		add(nil)
		return filters
	}
	words := make([]common.Hash, len(f.Payees))
	for i, payee := range f.Payees {
		words[i] = addressWord(payee)
	}
	for some := range slices.Chunk(distinct(words), maxFilterAccounts) {
		add(some)
	}
	return filters
}

// transfersOf parses transfer logs and the vault's logs of payments. A TransferWithMemo log and the equal Transfer log
// before it count as one transfer.
func transfersOf(logs []types.Log) (found []Received) {
	for i := range logs {
		log := &logs[i]
		block := Header{Number: log.BlockNumber, Hash: log.BlockHash}
		if m, ok := parseVaultMove(log); ok && m.id != (common.Hash{}) {
			found = append(found, Received{
				Token: m.token, From: m.from, To: m.to, Amount: m.amount, Memo: m.id, TxHash: log.TxHash, LogIndex: uint64(log.Index), Block: block,
				Sender: m.from, NonceKey: VaultKey(m.token), Nonce: m.seq,
			})
		}
		t, plain := ParseTransfer(log)
		m, withMemo := ParseTransferWithMemo(log)
		if !plain && !withMemo {
			continue
		}
		if withMemo {
			t = plainTransfer(&m)
		}
		if withMemo && i > 0 && logs[i-1].TxHash == log.TxHash {
			if before, ok := ParseTransfer(&logs[i-1]); ok && before == t {
				found = found[:len(found)-1]
			}
		}
		found = append(found, Received{
			Token: t.Token, From: t.From, To: t.To, Amount: t.Amount, Memo: m.Memo,
			TxHash: log.TxHash, LogIndex: uint64(log.Index), Block: block,
		})
	}
	return found
}

// isIncomingPayment reports whether a transfer is real money from another account. Any contract can emit transfer logs,
// and a token pays rewards from its own address.
func (c *Chain) isIncomingPayment(r *Received) bool {
	excluded := []common.Address{{}, r.To, c.opts.Vault, FeeManager, ReceivePolicyGuard, stablecoinExchange}
	return IsTIP20(r.Token) && !r.Amount.IsZero() && !IsTIP20(r.From) && !slices.Contains(excluded, r.From)
}

// completeReceived adds the full block headers and the payers' nonces to transfers.
func (c *Chain) completeReceived(ctx context.Context, found []Received) error {
	var hashes []common.Hash
	payers := make(map[common.Hash][]common.Hash) // by block
	for i := range found {
		hash := found[i].Block.Hash
		if payers[hash] == nil {
			hashes = append(hashes, hash)
		}
		payers[hash] = append(payers[hash], addressWord(found[i].From))
	}
	headers, err := c.headersByHash(ctx, hashes)
	if err != nil {
		return err
	}
	var queries []logQuery
	blocks := make(map[common.Hash]*block, len(headers))
	for i, hash := range hashes {
		blocks[hash] = &block{Header: headers[i].Header, bloom: headers[i].bloom}
		filter := nonceFilter()
		if named := distinct(payers[hash]); len(named) <= maxFilterAccounts {
			filter.Topics = append(filter.Topics, named)
		}
		queries = append(queries, logQuery{block: blocks[hash], kind: nonceLogs, logFilter: filter})
	}
	if err := c.runLogQueries(ctx, queries); err != nil {
		return err
	}
	used := make(map[common.Hash]tx76.Slot) // by transaction
	for _, b := range blocks {
		for i := range b.outcomes {
			used[b.outcomes[i].TxHash] = b.outcomes[i].Slot()
		}
	}
	for i := range found {
		r := &found[i]
		r.Block = blocks[r.Block.Hash].Header
		if slot := used[r.TxHash]; slot.Owner == r.From && r.Sender == (common.Address{}) {
			r.Sender, r.NonceKey, r.Nonce = slot.Owner, slot.NonceKey, slot.Nonce
		}
	}
	return nil
}
