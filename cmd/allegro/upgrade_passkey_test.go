//go:build e2e

package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/passkeytest"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/stretchr/testify/require"
)

// Release 2a65eff cannot verify a passkey's signature with escaped slashes. Its validators and wallets are unharmed when
// the rest of the network certifies such payments.
func TestEscapedPasskeyInAMixedNetwork(t *testing.T) {
	t.Parallel()
	l, current := startOlderNetwork(t, "2a65eff")
	validators := l.Names()[:4]
	oldValidator, oldWallet := validators[0], "carol"
	for _, name := range append([]string{"chain"}, l.Names()...) { // unlike Tempo, the old embedded chain refuses such signatures
		if name != oldValidator && name != oldWallet {
			require.NoError(t, l.Stop(l.ctx, name))
			require.NoError(t, current.Start(l.ctx, name))
		}
	}
	key := passkeytest.New(t, "phone")
	l.reach("carol", l.pay("alice", "carol", "1", "finalized").TxID, "finalized")
	l.pay("alice", key.Address.Hex(), "10", "finalized")

	// Twenty rejected messages would make the old validator ignore their senders.
	var last string
	for range 10 {
		l.payWithPasskey(key, oldWallet, 100_000)
		last = l.payWithPasskey(key, "bob", 500_000)
	}
	l.reach("bob", last, "certified")
	l.pay("bob", "alice", "9", "finalized") // he has $6 without them
	require.Zero(t, l.metric(oldValidator, `allegro_gossip_messages_total{result="rejected"`))
	require.Zero(t, l.metric(oldWallet, "allegro_news_dropped_total"))
	l.requireBalances(map[string]string{"bob": "2000000", oldWallet: "7000000"})

	// Both start again, although their neighbours offer payments that they cannot fetch. Then the quorum needs them.
	for _, name := range []string{oldValidator, oldWallet} {
		require.NoError(t, l.Stop(l.ctx, name))
		l.start(name)
	}
	require.NoError(t, l.Stop(l.ctx, validators[1]))
	l.pay(oldWallet, "alice", "7", "finalized")

	// A validator that has voted for such payments can be rolled back.
	l.start(validators[1])
	require.NoError(t, l.Stop(l.ctx, validators[2]))
	l.pay("alice", "bob", "1", "finalized")
}

// payWithPasskey pays a client through the aggregator with Android's client data, and returns the id of the certified payment.
func (l *lab) payWithPasskey(key passkeytest.Key, to string, units int) string {
	l.t.Helper()
	var payee document.Balance
	l.read(to, &payee, "balance")
	var plan struct {
		Envelope    hexutil.Bytes `json:"envelope"`
		SigningHash common.Hash   `json:"signing_hash"`
	}
	l.post("payments/prepare", map[string]any{"from": key.Address, "to": payee.Account, "amount": strconv.Itoa(units), "asset": "pathUSD"}, &plan)

	file, err := l.File()
	require.NoError(l.t, err)
	rules, err := file.Rules()
	require.NoError(l.t, err)
	envelope, err := fastpay.ParseEnvelope(plan.Envelope)
	require.NoError(l.t, err)
	tx, err := rules.NewTx(envelope, key.Sign(plan.SigningHash, passkeytest.Android))
	require.NoError(l.t, err)
	committee, _ := rules.Committee(tx.CommitteeID())

	var result struct {
		Certified bool `json:"qc_formed"`
	}
	l.post("submit-raw-tx?wait=certified&timeout_ms=30000", map[string]any{"signed_tx": hexutil.Bytes(tx.Transaction(committee).Encode()), "envelope": plan.Envelope}, &result)
	require.True(l.t, result.Certified)
	return tx.ID().Hex()
}

// post sends a request to the aggregator's API, which must succeed.
func (l *lab) post(path string, request, into any) {
	l.t.Helper()
	pages, err := l.Pages(l.ctx)
	require.NoError(l.t, err)
	require.Len(l.t, pages, 1)
	body, err := json.Marshal(request)
	require.NoError(l.t, err)
	for _, page := range pages {
		require.NoError(l.t, json.Unmarshal(l.fetch(http.MethodPost, page+"/api/v1/"+path, body), into))
	}
}

// metric returns the sum of a peer's series that start with a prefix. There must be at least one.
func (l *lab) metric(name, prefix string) (sum float64) {
	l.t.Helper()
	var self api.Self
	l.read(name, &self, "id")
	text := string(l.fetch(http.MethodGet, *self.Running.Metrics, nil))
	require.Contains(l.t, text, "\n"+prefix)
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); strings.HasPrefix(line, prefix) {
			value, err := strconv.ParseFloat(fields[len(fields)-1], 64)
			require.NoError(l.t, err)
			sum += value
		}
	}
	return sum
}

func (l *lab) fetch(method, url string, body []byte) []byte {
	l.t.Helper()
	request, err := http.NewRequestWithContext(l.ctx, method, url, bytes.NewReader(body))
	require.NoError(l.t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(l.t, err)
	defer func() { require.NoError(l.t, response.Body.Close()) }()
	answer, err := io.ReadAll(response.Body)
	require.NoError(l.t, err)
	require.Equal(l.t, http.StatusOK, response.StatusCode, "%s", answer)
	return answer
}
