//go:build e2e

package devchain_test

import (
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Old blocks and their state are pruned, and requests for them fail with that reason. Retained blocks still work.
func TestRetainBlocks(t *testing.T) {
	c := start(t, func(cfg *devchain.Config) { cfg.RetainBlocks = 4 })
	ctx := t.Context()
	first := c.send(c.sign(draft(0, pay(c.bob, usd(1))), c.alice))
	old := c.mine()
	for i := range uint64(6) {
		c.send(c.sign(draft(i+1, pay(c.bob, usd(1))), c.alice))
		c.mine()
	}
	c.missing(first)
	if _, err := c.client.HeaderByNumber(ctx, common.Big1); err == nil || !strings.Contains(err.Error(), "block 1 was pruned: this chain retains blocks from 4 on") {
		t.Errorf("header of a pruned block: %v", err)
	}
	if b, err := c.client.HeaderByNumber(ctx, common.Big0); err != nil || b.Hash() != c.GenesisHash() {
		t.Errorf("the genesis block, by which a validator knows the chain again: %v", err)
	}
	msg := ethereum.CallMsg{To: &tempo.PathUSD, Data: tempo.EncodeBalanceOf(c.bob.address)}
	if _, err := c.client.CallContractAtHash(ctx, msg, old); err == nil || !strings.Contains(err.Error(), "no longer retains it") {
		t.Errorf("state of a pruned block: %v", err)
	}
	if _, err := c.client.FilterLogs(ctx, ethereum.FilterQuery{FromBlock: common.Big0}); err == nil || !strings.Contains(err.Error(), "pruned") {
		t.Errorf("logs of pruned blocks: %v", err)
	}
	if logs := must[[]types.Log](t)(c.client.FilterLogs(ctx, ethereum.FilterQuery{FromBlock: big.NewInt(4)})); len(logs) != 8 {
		t.Errorf("%d logs in the retained blocks, want 8", len(logs))
	}
	for number := int64(4); number <= 7; number++ {
		out, err := c.client.CallContract(ctx, msg, big.NewInt(number))
		if got, _ := tempo.DecodeUint256(out); err != nil || !got.Eq(usd(5+uint64(number))) {
			t.Errorf("balance at block %d: %s, %v", number, &got, err)
		}
	}
}

// Many transactions shorten the retained history, but the finalized block is never pruned.
func TestRetainTransactions(t *testing.T) {
	c := start(t, func(cfg *devchain.Config) { cfg.RetainTransactions = 3; cfg.FinalityLag = 1 })
	var nonce uint64
	for range 5 {
		for range 2 {
			c.send(c.sign(draft(nonce, pay(c.bob, uint256.NewInt(1))), c.alice))
			nonce++
		}
		c.mine()
	}
	if n := c.finalized(); n != 4 {
		t.Errorf("finalized block %d", n)
	}
	if _, err := c.client.HeaderByNumber(t.Context(), big.NewInt(3)); err == nil {
		t.Error("a block too many is retained")
	}
}

// One transaction can make many payments, and takes memory for each.
func TestLargeTransactionsShortenTheHistory(t *testing.T) {
	for _, tc := range []struct{ payments, retained int }{{1, 6}, {32, 3}} {
		c := start(t, func(cfg *devchain.Config) { cfg.RetainTransactions, cfg.FinalityLag = 24, 0 })
		for nonce := range uint64(6) {
			tx := draft(nonce, slices.Repeat([]tx76.Call{pay(c.bob, uint256.NewInt(1))}, tc.payments)...)
			tx.Gas = 10_000_000
			c.send(c.sign(tx, c.alice))
			c.mine()
		}
		retained := 0
		for number := range int64(6) {
			if _, err := c.client.HeaderByNumber(t.Context(), big.NewInt(number+1)); err == nil {
				retained++
			}
		}
		if retained != tc.retained {
			t.Errorf("%d blocks with %d payments each are retained, want %d", retained, tc.payments, tc.retained)
		}
	}
}

// A chain that prunes receipts keeps the headers, and returns no logs for those blocks.
func TestKeepReceipts(t *testing.T) {
	c := start(t, func(cfg *devchain.Config) { cfg.KeepReceipts = 2 })
	var sent []common.Hash
	for i := range uint64(4) {
		sent = append(sent, c.send(c.sign(draft(i, pay(c.bob, usd(1))), c.alice)))
		c.mine()
	}
	for i, hash := range sent {
		number := big.NewInt(int64(1 + i))
		logs := must[[]types.Log](t)(c.client.FilterLogs(t.Context(), ethereum.FilterQuery{FromBlock: number, ToBlock: number}))
		_, err := c.client.TransactionReceipt(t.Context(), hash)
		if kept := i >= 2; kept != (len(logs) > 0) || kept != (err == nil) {
			t.Errorf("block %d: %d logs, receipt: %v", number, len(logs), err)
		}
		if _, err := c.client.HeaderByNumber(t.Context(), number); err != nil {
			t.Errorf("header of block %d: %v", number, err)
		}
	}
}
