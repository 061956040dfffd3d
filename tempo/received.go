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

// Received is a transfer of a TIP-20 token that has reached a payee.
type Received struct {
	Token, From, To common.Address
	Amount          uint256.Int
	Memo            common.Hash // zeros: none

	TxHash common.Hash
	// LogIndex is the place in the block of its TransferWithMemo log, or of its Transfer log if it has no other.
	LogIndex uint64
	Block    Header

	// Sender, NonceKey and Nonce tell a payment of a lane from an ordinary transfer. They are zero unless
	// From has sent the transaction itself, with a 2D nonce.
	Sender   common.Address
	NonceKey uint256.Int
	Nonce    uint64
}

// ReceivedFilter selects transfers.
type ReceivedFilter struct {
	Payees      []common.Address // none: nothing is selected
	Tokens      []common.Address // none: all TIP-20 tokens
	Memos       []common.Hash    // none: with any memo, or without
	First, Last uint64           // blocks, both included
}

// maxPayeeFilters bounds the queries for one range of blocks. With more payees all transfers are read.
const maxPayeeFilters = 4

// stablecoinExchange is the contract at which accounts swap their own tokens.
var stablecoinExchange = common.HexToAddress("0xdec0000000000000000000000000000000000000")

// Received returns what others have paid to some accounts, in the order of the chain. It leaves out transfers
// of nothing, those to oneself, mints, and what the vault or the chain's own contracts pay out.
//
// The caller bounds the range. A node that lacks its last block is [ErrUnavailable], but one that has pruned
// receipts answers as if nothing was paid: see [Chain.KeepsLogs]. The queries grow with the blocks that have
// such transfers, and not with the transfers.
func (c *Chain) Received(ctx context.Context, f ReceivedFilter) ([]Received, error) {
	if len(f.Payees) == 0 || f.First > f.Last {
		return nil, nil
	}
	if _, err := c.HeaderByNumber(ctx, f.Last); err != nil { // a node that lags would answer for fewer blocks
		return nil, err
	}
	var found []Received
	payees := tx76.NewAccounts(f.Payees...)
	for _, filter := range f.logFilters() {
		logs, err := c.allLogs(ctx, filter, f.First, f.Last)
		if err != nil {
			return nil, err
		}
		found = append(found, slices.DeleteFunc(transfersOf(logs), func(r Received) bool {
			return !payees.Has(r.To) || !c.isIncomingPayment(&r) || len(f.Memos) > 0 && !slices.Contains(f.Memos, r.Memo)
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

// logFilters match the logs of the selected transfers, each once, and perhaps those of others.
func (f *ReceivedFilter) logFilters() (filters []logFilter) {
	to := func(payees []common.Hash) logFilter {
		if len(f.Memos) > 0 && len(f.Memos) <= maxFilterAccounts {
			return logFilter{Address: f.Tokens, Topics: [][]common.Hash{{TopicTransferWithMemo}, nil, payees, f.Memos}}
		}
		return logFilter{Address: f.Tokens, Topics: [][]common.Hash{{TopicTransfer, TopicTransferWithMemo}, nil, payees}}
	}
	if len(f.Payees) > maxPayeeFilters*maxFilterAccounts {
		return []logFilter{to(nil)}
	}
	words := make([]common.Hash, len(f.Payees))
	for i, payee := range f.Payees {
		words[i] = addressWord(payee)
	}
	for some := range slices.Chunk(distinct(words), maxFilterAccounts) {
		filters = append(filters, to(some))
	}
	return filters
}

// transfersOf reads logs. A TransferWithMemo log and the equal Transfer log before it are one transfer.
func transfersOf(logs []types.Log) (found []Received) {
	for i := range logs {
		log := &logs[i]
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
			TxHash: log.TxHash, LogIndex: uint64(log.Index), Block: Header{Number: log.BlockNumber, Hash: log.BlockHash},
		})
	}
	return found
}

// pays reports whether a transfer is money from somebody else. Any contract can emit logs of that form, and a
// token pays rewards from its own address.
func (c *Chain) isIncomingPayment(r *Received) bool {
	excluded := []common.Address{{}, r.To, c.opts.Vault, FeeManager, ReceivePolicyGuard, stablecoinExchange}
	return IsTIP20(r.Token) && !r.Amount.IsZero() && !IsTIP20(r.From) && !slices.Contains(excluded, r.From)
}

// describeReceived completes the headers of transfers, and adds the nonces that their payers have used.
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
	if err := applyResults(queries); err != nil {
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
		if slot := used[r.TxHash]; slot.Owner == r.From {
			r.Sender, r.NonceKey, r.Nonce = slot.Owner, slot.NonceKey, slot.Nonce
		}
	}
	return nil
}
