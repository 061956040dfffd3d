//go:build e2e

package p2p

import (
	"encoding/binary"
	"net/netip"
	"testing"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/internal/fair"
)

// accountsFrom returns n consecutive accounts, starting at first.
func accountsFrom(first, n int) []common.Address {
	accounts := make([]common.Address, n)
	for i := range accounts {
		binary.BigEndian.PutUint64(accounts[i][:], uint64(first+i))
	}
	return accounts
}

// A subscriber receives the number of its accepted accounts, and one that leaves frees capacity for others.
func TestFollowedAccountsAreBounded(t *testing.T) {
	f := newSubscriberSet(must(newMetrics(nil, RoleValidator, "test")), nil)
	confirmed := func(w *subscriber) int {
		parts, ok := w.take()
		if !ok {
			t.Fatal("a subscriber receives nothing")
		}
		return int(parts.accounts)
	}
	var all []*subscriber
	for i := range maxTotalAccounts / maxAccounts {
		w := newSubscriber(PeerID(string(rune('a'+i))), f.metrics)
		all = append(all, w)
		f.add(w, accountsFrom(i*maxAccounts, maxAccounts-1), false)
		f.add(w, accountsFrom(i*maxAccounts, maxAccounts+1), false)
		if n := confirmed(w); n != maxAccounts {
			t.Fatalf("a subscriber has %d confirmed accounts, want %d", n, maxAccounts)
		}
	}
	rest := newSubscriber("rest", f.metrics)
	f.add(rest, accountsFrom(0, maxAccounts), false)
	all = append(all, rest)
	late := newSubscriber("late", f.metrics)
	f.add(late, accountsFrom(0, 10), false)
	if n := confirmed(late); n != reservedAccounts {
		t.Errorf("%d accounts are accepted at the limit, want the reserve of %d", n, reservedAccounts)
	}
	f.remove(all[0])
	f.remove(all[0])
	f.add(late, accountsFrom(0, 10), true)
	if n := confirmed(late); n != 10 || f.relaying.Load() != 1 {
		t.Errorf("after one has left, %d accounts are accepted, want 10; %d request relaying", n, f.relaying.Load())
	}
	again := newSubscriber("late", f.metrics) // the peer has opened a new stream
	f.add(again, accountsFrom(5, 1), false)
	select {
	case <-late.ended:
	default:
		t.Error("the earlier stream of a peer goes on")
	}
	f.remove(late)
	f.remove(again)
	for _, w := range all {
		f.remove(w)
	}
	if len(f.byAccount)+len(f.byPeer)+f.accounts+int(f.relaying.Load()) != 0 {
		t.Errorf("%d accounts of %d peers are left, %d counted, %d relaying", len(f.byAccount), len(f.byPeer), f.accounts, f.relaying.Load())
	}
}

func TestOneAddressFollowsOnlyItsShare(t *testing.T) {
	f := newSubscriberSet(must(newMetrics(nil, RoleValidator, "test")), nil)
	for i := range 3 {
		w := newSubscriber(PeerID(rune('a'+i)), f.metrics)
		w.source = fair.SourceOf(netip.MustParseAddr("192.0.2.1"))
		f.add(w, accountsFrom(0, maxAccounts), false)
	}
	if want := maxSourceAccounts + 3*reservedAccounts; f.accounts != want {
		t.Errorf("three peers of one address follow %d accounts, want %d", f.accounts, want)
	}
}

func TestReadersOfOneAddressQueueOnlyItsShare(t *testing.T) {
	f := newSubscriberSet(must(newMetrics(nil, RoleValidator, "test")), nil)
	for _, address := range []string{"192.0.2.1", "192.0.2.2"} {
		queued, followers := 0, 0
		for i := range 2 * maxSourceFollowers {
			w := newSubscriber(PeerID(address)+PeerID(rune('a'+i)), f.metrics)
			w.source = fair.SourceOf(netip.MustParseAddr(address))
			f.add(w, accountsFrom(0, 1), false)
			w.enqueue(update{payments: 1, bytes: maxQueuedBytes})
			queued, followers = queued+w.payments, followers+len(w.accounts)
		}
		if queued != 4 || followers != maxSourceFollowers {
			t.Errorf("%s has %d full queues and %d followers of one account", address, queued, followers)
		}
	}
}
