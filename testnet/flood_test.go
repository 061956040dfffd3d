//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"encoding/binary"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// strangers are accounts that use the chain but not the network.
type strangers struct {
	t      *testing.T
	ctx    context.Context
	keys   []*ecdsa.PrivateKey
	rounds uint64 // in which each has made one transaction of each kind
}

func newStrangers(t *testing.T, ctx context.Context, count int) *strangers {
	s := &strangers{t: t, ctx: ctx}
	for i := range count {
		key, err := crypto.ToECDSA(binary.BigEndian.AppendUint64(make([]byte, 24), uint64(0x5747+i)))
		require.NoError(t, err)
		s.keys = append(s.keys, key)
	}
	return s
}

// fund gives each of them a genesis balance.
func (s *strangers) fund(cfg *devchain.Config) {
	balances := make(map[common.Address]*uint256.Int)
	for _, key := range s.keys {
		balances[crypto.PubkeyToAddress(key.PublicKey)] = uint256.NewInt(1000)
	}
	cfg.Alloc = map[common.Address]map[common.Address]*uint256.Int{testnet.Asset: balances}
}

// transfer returns a transfer with a memo to the next stranger.
func (s *strangers) transfer(from int, amount uint64, key uint256.Int, nonce uint64) []byte {
	asset, to := common.Address(testnet.Asset), crypto.PubkeyToAddress(s.keys[(from+1)%len(s.keys)].PublicKey)
	tx := &tx76.Transaction{
		ChainID: devchain.DefaultConfig().ChainID, Gas: 1_000_000, NonceKey: key, Nonce: nonce,
		Calls: []tx76.Call{{To: &asset, Input: tempo.EncodeTransferWithMemo(to, uint256.NewInt(amount), common.Hash{byte(from), byte(nonce)})}},
	}
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), s.keys[from])
	require.NoError(s.t, err)
	return tx.Encode()
}

// flood adds three transactions of each of the first count strangers to the next block: a transfer with the ordinary
// nonce, one with a 2D nonce, and one that reverts.
func (s *strangers) flood(chain *devchain.Chain, count int) {
	var raws [][]byte
	for i := range count {
		raws = append(raws, s.transfer(i, 1, uint256.Int{}, s.rounds), s.transfer(i, 1, *uint256.NewInt(7), s.rounds), s.transfer(i, 1_000_000, *uint256.NewInt(8), s.rounds))
	}
	s.rounds++
	s.send(chain, raws)
}

func (s *strangers) send(chain *devchain.Chain, raws [][]byte) {
	node := chain.Dial(tempo.Options{})
	defer node.Close()
	_, errs := node.SendAll(s.ctx, raws)
	for _, err := range errs {
		require.NoError(s.t, err)
	}
}

// settleRound makes every client pay once, and waits until a node has each payment.
func (c *countedNet) settleRound() {
	c.t.Helper()
	before := c.sends()
	c.round(c.names...)
	c.eventually("settlement", func() bool { return c.sends() == before+payers })
}

// Strangers fill blocks with transfers, uses of 2D nonces and reverted transactions. Each peer reads as many logs and
// receipts as without them, with only a few requests per block.
func TestReadsDoNotGrowWithOthersTransactions(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		others := newStrangers(t, ctx, 250)
		c := startCounted(t, ctx, others.fund)
		defer c.close(t)
		c.mine()
		c.settleRound()
		c.settleRound() // every peer has now read its counterparties
		c.mine()

		// The requests for one block: used nonces, policy changes in the registry and in the tokens, transfers from and
		// to the accounts, and the payers' transfers.
		const mostQuestions = 6
		logs := make([]int, len(c.nodes))
		for _, flood := range []int{0, 25, 250} {
			c.settleRound()
			others.flood(c.chain, flood)
			c.forget()
			c.mine()
			for i, p := range c.Peers {
				node := c.nodes[i]
				node.mu.Lock()
				read := node.logs
				node.mu.Unlock()
				if flood == 0 {
					logs[i] = read
					require.Positive(t, read, p.Name)
				}
				require.Equal(t, logs[i], read, "logs that %s read with %d strangers", p.Name, flood)
				reads := node.reads()
				require.LessOrEqual(t, reads["eth_getLogs"], mostQuestions, p.Name)
				delete(reads, "eth_getLogs")
				require.Empty(t, reads, "%s with %d strangers", p.Name, flood)
			}
		}
		var last fastpay.Block
		c.Peers[0].Replica.Read(func(b *fastpay.Board) { last = b.Finalized() })
		require.Equal(t, c.chain.Height(), last.Number)
	})
}

// A stranger uses one of the network's nonce keys in a transaction that reverts. No peer reads its receipt or searches
// thousands of blocks for the transfer that emptied the account.
func TestStrangersRevertIsNotExplained(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		others := newStrangers(t, ctx, 2)
		c := startCounted(t, ctx, others.fund)
		defer c.close(t)
		c.mine()
		c.settleRound()
		c.mine()
		c.forget()
		lane := fastpay.Lane{ChainID: c.Committee().ChainID(), Asset: testnet.Asset}
		others.send(c.chain, [][]byte{others.transfer(0, 1_000_000, lane.NonceKey(c.Committee()), 0)})
		c.mine()
		for i, p := range c.Peers {
			reads := c.nodes[i].reads()
			require.LessOrEqual(t, reads["eth_getLogs"], 6, p.Name)
			delete(reads, "eth_getLogs")
			require.Empty(t, reads, p.Name)
		}
	})
}
