//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"io"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// arguments holds valid arguments by type. Other types get their zero value, and functions do nothing.
type arguments []any

func (a arguments) of(typ reflect.Type) reflect.Value {
	for _, arg := range a {
		if v := reflect.ValueOf(arg); v.Type() == typ || typ.Kind() == reflect.Interface && v.Type().Implements(typ) {
			return v
		}
	}
	if typ.Kind() != reflect.Func {
		return reflect.Zero(typ)
	}
	return reflect.MakeFunc(typ, func([]reflect.Value) (results []reflect.Value) {
		for out := range typ.Outs() {
			results = append(results, reflect.Zero(out))
		}
		return results
	})
}

// call calls a method, and returns its last result or its panic.
func (a arguments) call(method reflect.Value) (last, panicked any) {
	defer func() { panicked = recover() }()
	var in []reflect.Value
	for typ := range method.Type().Ins() {
		in = append(in, a.of(typ))
	}
	call := method.Call
	if method.Type().IsVariadic() {
		call = method.CallSlice
	}
	for _, result := range call(in) {
		last = result.Interface()
	}
	return last, nil
}

// No exported method of a stopped peer panics or waits. Every one that takes a context fails.
func TestCallsOfStoppedPeersReturn(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, inVault)
		defer v.close(t)
		alice, bob := v.Peer("alice").Client, v.Peer("bob")
		validator, aggregator := v.Peer("dave").Validator, v.Peer("olivia").Aggregator
		vault, err := alice.Vault(alice.Address())
		require.NoError(t, err)
		payer := v.manualPayer(t, "carol")
		tx := payer.sign(t, payer.envelope(alice.Address(), 1))
		id := pay(t, ctx, v.Peer("alice"), bob, 1)
		requireStage(t, ctx, v.Peer("alice"), id, fastpay.StageCertified)
		qc, err := alice.QC(id)
		require.NoError(t, err)
		asked := bob.Client.NewRequest(testnet.Asset, *uint256.NewInt(testnet.Dollar), "7", 0)
		key, err := crypto.GenerateKey()
		require.NoError(t, err)
		for _, name := range []string{"alice", "dave", "olivia"} {
			require.NoError(t, v.Peer(name).Stop())
		}

		// The node calls these, with messages that it has verified, or the client runs them as tasks.
		internal := []string{"Run", "Deliver", "GossipPayment", "GossipPayments", "GossipBatch", "GossipHead", "GossipEvidence", "Sponsor"}
		for _, object := range []any{
			alice, alice.Allowance(), alice.Requests(), alice.Orders(), vault, validator, aggregator, aggregator.Archive(), aggregator.Relay(),
		} {
			for method, value := range reflect.ValueOf(object).Methods() {
				if slices.Contains(internal, method.Name) {
					continue
				}
				name := fmt.Sprintf("%T.%s", object, method.Name)
				waiting, cancel := context.WithTimeout(ctx, time.Minute)
				last, panicked := arguments{
					waiting, "7", 1, id, fastpay.StageFinalized, alice.Address(), orderOf(bob, 1), asked, &asked, &client.KeptRequest{Request: request.Request{Note: "7"}},
					io.Discard, tx, []fastpay.Payment{{Tx: tx}}, []*fastpay.QC{qc}, []*ecdsa.PrivateKey{key}, v.File().Assets[0], uint256.NewInt(1),
					client.InvoiceFilter{Limit: 1}, client.RequestFilter{Limit: 1}, &orders.Order{Match: &orders.Match{Note: "7"}},
				}.call(value)
				assert.Nil(t, panicked, name)
				assert.NoError(t, waiting.Err(), "%s waits", name)
				cancel()
				typ := value.Type()
				if typ.NumIn() > 0 && typ.In(0) == reflect.TypeFor[context.Context]() && typ.Out(typ.NumOut()-1) == reflect.TypeFor[error]() && method.Name != "Sync" {
					assert.NotNil(t, last, "%s succeeds", name)
				}
			}
		}
		assert.ErrorIs(t, alice.AddAccounts(key), client.ErrClosed)
	})
}
