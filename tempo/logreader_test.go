package tempo

import (
	"cmp"
	"encoding/json"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// blockOfLogs returns a block of payments with its nonce logs and its transfer logs.
func blockOfLogs(t testing.TB, payments int) (block Header, uses, moves []byte) {
	block = Header{Number: 77, Hash: common.Hash{9}}
	var all [2][]*types.Log
	for i := range payments {
		from, to := common.Address{1, byte(i), byte(i >> 8)}, common.Address{2, byte(i), byte(i >> 8)}
		m := tx76.MemoTransfer{Token: PathUSD, From: from, To: to, Amount: *uint256.NewInt(uint64(i)), Memo: common.Hash{3, byte(i)}}
		plain := plainTransfer(&m)
		for j, log := range []*types.Log{NonceIncremented{Account: from, NonceKey: laneKey, NewNonce: 7}.Log(), plain.Log(), TransferWithMemoLog(m)} {
			log.BlockHash, log.BlockNumber, log.TxHash, log.TxIndex = block.Hash, block.Number, common.Hash{8, byte(i), byte(i >> 8)}, uint(i)
			all[(j+1)/2] = append(all[(j+1)/2], log)
		}
	}
	uses, err := json.Marshal(all[0])
	require.NoError(t, err)
	moves, err = json.Marshal(all[1])
	require.NoError(t, err)
	return block, uses, moves
}

// readBlock applies logs to a block as a follower does.
func readBlock(header Header, uses, moves, registry []byte) (*block, error) {
	b := &block{Header: header}
	apply := func(kind int, result []byte) error {
		if len(result) == 0 {
			return nil
		}
		return decode(result, resultFunc((&logQuery{block: b, kind: kind}).apply))
	}
	return b, cmp.Or(apply(nonceLogs, uses), apply(registryLogs, registry), apply(senderTransferLogs, moves))
}

// BenchmarkReadLogs measures how long a follower takes to parse a block's logs.
func BenchmarkReadLogs(b *testing.B) {
	const payments = 1_000
	header, uses, moves := blockOfLogs(b, payments)
	b.ReportAllocs()
	b.SetBytes(int64(len(uses) + len(moves)))
	for b.Loop() {
		if read, err := readBlock(header, uses, moves, nil); err != nil || len(read.outcomes) != payments || !read.outcomes[payments-1].Success {
			b.Fatal(err, len(read.outcomes))
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/payments, "ns/payment")
}

// Malformed logs, and logs of another block or transaction, are rejected.
func TestReadLogsOfNoBlock(t *testing.T) {
	header, uses, moves := blockOfLogs(t, 3)
	change := func(text []byte, edit func([]types.Log)) []byte {
		var logs []types.Log
		require.NoError(t, json.Unmarshal(text, &logs))
		edit(logs)
		changed, err := json.Marshal(logs)
		require.NoError(t, err)
		return changed
	}
	for name, logs := range map[string]struct{ uses, moves, registry []byte }{
		"of another block":                        {uses: change(uses, func(l []types.Log) { l[2].BlockHash = common.Hash{1} }), moves: moves},
		"moves in another block":                  {uses: uses, moves: change(moves, func(l []types.Log) { l[2].BlockHash = common.Hash{1} })},
		"a move of another transaction":           {uses: uses, moves: change(moves, func(l []types.Log) { l[2].TxHash = common.Hash{1} })},
		"another transaction with the same index": {uses: uses, moves: change(moves, func(l []types.Log) { l[2].TxHash, l[3].TxHash = common.Hash{1}, common.Hash{1} })},
		"another event of the nonce precompile":   {uses: change(uses, func(l []types.Log) { l[0].Topics = l[0].Topics[:2] }), moves: moves},
		"cut off":                                 {uses: uses[:len(uses)-1], moves: moves},
		"no list":                                 {uses: uses, moves: []byte(`{}`)},
		"null":                                    {uses: uses, moves: moves, registry: []byte(`null`)},
	} {
		_, err := readBlock(header, logs.uses, logs.moves, logs.registry)
		require.ErrorIs(t, err, ErrBadAnswer, name)
	}
	read, err := readBlock(header, uses, moves, nil)
	require.NoError(t, err)
	require.Len(t, read.outcomes, 3)
}

// Only token logs that move the sender's own money affect an outcome.
func TestReadLogsOfStrangers(t *testing.T) {
	header, uses, moves := blockOfLogs(t, 2)
	var logs []types.Log
	require.NoError(t, json.Unmarshal(moves, &logs))
	for name, tt := range map[string]struct {
		edit  func(*types.Log)
		moved int
	}{
		"another token":     {func(l *types.Log) { l.Address = BetaUSD }, 2},
		"no token":          {func(l *types.Log) { l.Address = account(1) }, 1},
		"another account's": {func(l *types.Log) { l.Topics[1] = addressWord(account(1)) }, 1},
	} {
		stranger := logs[3]
		stranger.Topics = slices.Clone(stranger.Topics)
		tt.edit(&stranger)
		text, err := json.Marshal(append(slices.Clone(logs), stranger))
		require.NoError(t, err)
		read, err := readBlock(header, uses, text, nil)
		require.NoError(t, err)
		require.Len(t, read.outcomes[0].Transfers, 1)
		require.Len(t, read.outcomes[1].Transfers, tt.moved, name)
	}
}

// logFields holds the fields of a log that readLogs reads.
type logFields struct {
	Address     common.Address `json:"address"`
	Topics      []common.Hash  `json:"topics"`
	Data        string         `json:"data"`
	BlockNumber hexutil.Uint64 `json:"blockNumber"`
	TxHash      common.Hash    `json:"transactionHash"`
	TxIndex     hexutil.Uint   `json:"transactionIndex"`
	BlockHash   common.Hash    `json:"blockHash"`
	Index       hexutil.Uint   `json:"logIndex"`
}

// Any JSON that readLogs accepts as logs decodes to the same values with encoding/json.
func FuzzLogs(f *testing.F) {
	_, _, moves := blockOfLogs(f, 1)
	f.Add(moves)
	f.Add([]byte(`[]`))
	f.Add([]byte(` [ {"removed": false, "x": {"a": ["]"]}} ]`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var logs logList
		if logs.decode(text) != nil || !json.Valid(text) {
			return
		}
		var want []logFields
		if err := json.Unmarshal(text, &want); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		require.Equal(t, len(want), len(logs))
		for i := range logs {
			data, err := hexutil.Decode(want[i].Data)
			if err != nil || len(data) != common.HashLength {
				data = nil // not an amount
			}
			got := types.Log{
				Address: want[i].Address, Topics: want[i].Topics, Data: data, BlockNumber: uint64(want[i].BlockNumber),
				TxHash: want[i].TxHash, TxIndex: uint(want[i].TxIndex), BlockHash: want[i].BlockHash, Index: uint(want[i].Index),
			}
			if len(got.Topics) == 0 {
				got.Topics = logs[i].Topics
			}
			require.Equal(t, got, logs[i])
		}
	})
}
