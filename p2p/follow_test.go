package p2p_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/stretchr/testify/require"
)

const followProtocol = "/allegro/follow/2"

// voted returns the number of validators that voted for each payment.
func voted(news p2p.News) map[fastpay.ID]int {
	votes := make(map[fastpay.ID]map[int]bool)
	for _, x := range news.Votes {
		for i, id := range x.IDs() {
			if x.Certificate(i).ID() != id {
				panic("a certificate of another payment")
			}
			if votes[id] == nil {
				votes[id] = make(map[int]bool)
			}
			votes[id][x.Signer()] = true
		}
	}
	counts := make(map[fastpay.ID]int)
	for id, signers := range votes {
		counts[id] = len(signers)
	}
	return counts
}

func idsOf(txs []*fastpay.Tx) (ids []fastpay.ID) {
	for _, tx := range txs {
		if !slices.Contains(ids, tx.ID()) {
			ids = append(ids, tx.ID())
		}
	}
	return ids
}

// Each validator sends a wallet the votes for its own accounts, and no others, in one hop. The payee gets the payment
// with the first vote.
func TestFollow(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		all := s.startAll()
		w := s.world
		payer, payee := s.startWallet("payer", w.Account(1)), s.startWallet("payee", w.Account(2), w.Account(3))
		s.ready(payer, payee)
		time.Sleep(time.Second)
		for _, v := range all {
			for _, topic := range v.Topics() {
				if both := slices.Contains(topic.Peers, payer.ID()) && slices.Contains(topic.Peers, payee.ID()); both != (topic.Kind == "head" || topic.Kind == "evidence") {
					s.Errorf("wallets subscribe to %s: %v", topic.Kind, both)
				}
			}
		}

		ours, other := w.TxTo(1, w.Account(2)), w.Tx(w.Now, 5, 0)
		back := w.TxTo(3, w.Account(1))
		require.NoError(s, payer.PublishPayments(s.Context(), w.Now.ID(), []fastpay.Payment{{Tx: ours}}))
		for _, v := range all {
			s.await(v, func() bool { return len(v.rec.Payments()) == 1 })
		}
		began := time.Now()
		for i, v := range all {
			v.Tell(w.BatchOf(i, other, ours, back), []*fastpay.Tx{back, other, ours})
			require.NoError(s, v.PublishBatch(s.Context(), w.BatchOf(i, other, ours, back)))
		}
		for _, a := range []*testNode{payer, payee} {
			s.await(a, func() bool { return voted(a.wallet.Told())[ours.ID()] == 4 && voted(a.wallet.Told())[back.ID()] == 4 })
			if d := time.Since(began); d < roundTrip/2 || d > roundTrip/2+5*time.Millisecond {
				s.Errorf("votes take %s to %s, want one way of a round trip of %s", d, a.host.Name(), roundTrip)
			}
			if n := len(voted(a.wallet.Told())); n != 2 {
				s.Errorf("%s received votes for %d payments, want 2", a.host.Name(), n)
			}
		}
		if got := idsOf(payee.wallet.Told().Payments); !slices.Equal(got, []fastpay.ID{ours.ID()}) {
			s.Errorf("the payee received the payments %v, want the one to it", got)
		}
		if got := idsOf(payer.wallet.Told().Payments); !slices.Equal(got, []fastpay.ID{back.ID()}) {
			s.Errorf("the payer received the payments %v, want the one back", got)
		}
		time.Sleep(3 * time.Second)
		for _, a := range []*testNode{payer, payee} {
			if n := a.count("allegro_gossip_messages_total", "topic", "tx") + a.count("allegro_gossip_messages_total", "topic", "cert"); n != 0 {
				s.Errorf("%s got %v messages of others' payments", a.host.Name(), n)
			}
		}
		if n := all[0].count("allegro_followers"); n != 2 || all[0].count("allegro_follow_accounts") != 3 {
			s.Errorf("a validator counts %v subscribers with %v accounts, want 2 with 3", n, all[0].count("allegro_follow_accounts"))
		}
	})
}

// Rejections go only to the payer.
func TestRefusalsAreReported(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, w := s.startAll()[0], s.world
		payer, payee := s.startWallet("payer", w.Account(1)), s.startWallet("payee", w.Account(2))
		s.ready(payer, payee)
		tx := w.TxTo(1, w.Account(2))
		v.TellRefusals([]p2p.Refusal{{Tx: tx, Reject: fastpay.Reject{Code: fastpay.Expired, Text: "too late"}}})
		s.await(payer, func() bool { return len(payer.wallet.Told().Refusals) == 1 })
		if r := payer.wallet.Told().Refusals[0]; r.ID != tx.ID() || r.Reject.Code != fastpay.Expired || r.Reject.Text != "too late" || r.Reject.Retryable {
			s.Errorf("the payer received %+v", r)
		}
		time.Sleep(time.Second)
		if n := len(payee.wallet.Told().Refusals); n != 0 {
			s.Errorf("the payee received %d rejections", n)
		}
	})
}

// Accounts that are added later get updates from then on. A validator counts as reachable only after it has confirmed
// them.
func TestFollowLater(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, w := s.startAll()[0], s.world
		wallet := s.startWallet("wallet")
		s.ready(wallet)
		wallet.Follow(w.Account(1))
		if wallet.Members(w.Now.ID())[0].Reached() {
			s.Error("a validator is reachable before it has confirmed the account")
		}
		s.ready(wallet)
		wallet.Follow(w.Account(2), w.Account(1))
		s.ready(wallet)
		s.await(wallet, func() bool { return wallet.wallet.Told().Grown }) // prompts the wallet to fetch earlier payments
		tx := w.TxTo(5, w.Account(2))
		v.Tell(w.BatchOf(0, tx), []*fastpay.Tx{tx})
		s.await(wallet, func() bool { return len(wallet.wallet.Told().Payments) == 1 })
		if n := v.count("allegro_follow_accounts"); n != 2 {
			s.Errorf("%v accounts are subscribed, want 2", n)
		}
	})
}

// A wallet resubscribes after losing its connection, and does so immediately if only the stream broke.
func TestFollowAgain(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, w := s.startAll()[0], s.world
		wallet := s.startWallet("wallet", w.Account(1))
		s.ready(wallet)
		tx := w.TxTo(1, w.Account(9))
		notify := func(want int) {
			s.Helper()
			v.Tell(w.BatchOf(0, tx), []*fastpay.Tx{tx})
			s.await(wallet, func() bool { return len(wallet.wallet.Told().Votes) == want })
		}
		notify(1)
		v.ResetStreams(wallet.ID(), followProtocol)
		began := time.Now()
		s.until("lost", time.Second, func() bool { return !wallet.Members(w.Now.ID())[0].Reached() })
		s.ready(wallet)
		if d := time.Since(began); d > 3*roundTrip {
			s.Errorf("a broken stream is back after %s, want a round trip or two", d)
		}
		notify(2)
		require.NoError(s, v.Disconnect(wallet.ID()))
		s.until("lost", time.Second, func() bool { return !wallet.Members(w.Now.ID())[0].Reached() })
		s.ready(wallet)
		notify(3)
		if n := v.count("allegro_followers"); n != 1 {
			s.Errorf("%v subscribers are counted, want 1", n)
		}
		require.NoError(s, wallet.stop())
		s.until("forgotten", time.Minute, func() bool { return v.count("allegro_followers")+v.count("allegro_follow_accounts") == 0 })
	})
}

// Nothing in a forged update reaches the wallet, but other peers' updates still do.
func TestForgedNews(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all, w := s.startAll(), s.world
		tx, other := w.TxTo(1, w.Account(2)), w.TxTo(5, w.Account(6))
		forged := slices.Clone(tx.Encode())
		forged[len(forged)-1] ^= 1
		vote := slices.Clone(w.BatchOf(0, tx).Excerpt([]int{0}).Encode())
		broken := slices.Clone(vote)
		broken[len(broken)-1] ^= 1
		for _, c := range []struct {
			name string
			data []byte
		}{
			{"no list", []byte{1}},
			{"a list less", mustRLP([]any{[]any{}, []any{}})},
			{"a forged payment", newsOf([][]byte{tx.Encode(), forged}, nil)},
			{"a forged vote", newsOf([][]byte{tx.Encode()}, [][]byte{vote, broken})},
			{"another account's payment", newsOf([][]byte{other.Encode()}, nil)},
		} {
			all[0].AnswerRaw(followProtocol, func(stream network.Stream) {
				_ = p2p.WriteFrame(stream, c.data, 1<<20)
				time.Sleep(time.Second)
				_ = stream.Close()
			})
			wallet := s.startWallet("wallet", w.Account(1))
			s.until("counted", 5*time.Second, func() bool { return wallet.count("allegro_news_dropped_total") == 1 })
			all[1].Tell(w.BatchOf(1, tx), []*fastpay.Tx{tx})
			s.await(wallet, func() bool { return len(wallet.wallet.Told().Votes) == 1 })
			if got := wallet.wallet.Told(); len(got.Payments) != 0 || got.Votes[0].Signer() != 1 {
				s.Errorf("%s: the wallet received %+v", c.name, got)
			}
			require.NoError(s, wallet.stop())
		}
	})
}

// newsOf encodes an update with an extra field from a later version.
func newsOf(payments, votes [][]byte) []byte {
	list := func(values [][]byte) []any {
		out := []any{}
		for _, v := range values {
			out = append(out, rlp.RawValue(v))
		}
		return out
	}
	return mustRLP([]any{list(payments), list(votes), []any{}, uint(0), uint(1), "more"})
}

// A wallet that cannot reach a quorum gets all votes from the validators that it can reach, including votes that
// preceded their payment.
func TestRelay(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		var all []*testNode
		for i := range 4 {
			a := s.start(validator(i), i, func(c *p2p.Config) { c.Held = c.Sink.(fastpay.Memory) })
			all = append(all, a)
		}
		s.ready(all...)
		w := s.world
		s.net.Partition([]string{"wallet"}, []string{"v1", "v2", "v3"})
		wallet := s.startWallet("wallet", w.Account(1))
		s.until("subscribed", 10*time.Second, func() bool { return wallet.Members(w.Now.ID())[0].Reached() })

		early, tx := w.TxTo(5, w.Account(1)), w.TxTo(1, w.Account(9))
		publish := func(by int, tx *fastpay.Tx) {
			s.Helper()
			require.NoError(s, all[by].PublishPayments(s.Context(), w.Now.ID(), []fastpay.Payment{{Tx: tx}}))
		}
		publish(1, tx)
		s.await(all[0], func() bool { return len(all[0].rec.Payments()) == 1 })
		for i, v := range all {
			v.Tell(w.BatchOf(i, tx, early), []*fastpay.Tx{tx})
			require.NoError(s, v.PublishBatch(s.Context(), w.BatchOf(i, tx, early)))
		}
		s.await(wallet, func() bool { return voted(wallet.wallet.Told())[tx.ID()] == 4 })
		if got := voted(wallet.wallet.Told()); len(got) != 1 {
			s.Errorf("votes for %d payments, want only the known payment's", len(got))
		}
		publish(1, early)
		s.await(wallet, func() bool { return voted(wallet.wallet.Told())[early.ID()] == 3 }) // v0 sends its own vote only when it votes
		if got := idsOf(wallet.wallet.Told().Payments); !slices.Equal(got, []fastpay.ID{tx.ID(), early.ID()}) {
			s.Errorf("the wallet received the payments %v", got)
		}

		// Once the validators are reachable, each sends only its own votes.
		s.net.Heal()
		s.ready(wallet)
		time.Sleep(time.Second)
		before := len(wallet.wallet.Told().Votes)
		last := w.Tx(w.Now, 1, 1)
		publish(1, last)
		require.NoError(s, all[2].PublishBatch(s.Context(), w.BatchOf(2, last)))
		time.Sleep(time.Second)
		if n := len(wallet.wallet.Told().Votes); n != before {
			s.Errorf("%d votes are still relayed", n-before)
		}
	})
}

// A Tail on a wallet sees all gossip, but the wallet's sink does not. The gossip stops when the Tail is closed.
func TestTailOfAWallet(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all, w := s.startAll(), s.world
		wallet := s.startWallet("wallet", w.Account(1))
		s.ready(wallet)
		tail := s.tail(wallet)
		time.Sleep(time.Second) // the subscriptions are announced
		for i := range 2 {
			require.NoError(s, all[i].PublishPayments(s.Context(), w.Now.ID(), w.Payments(4)[i:i+1]))
			require.NoError(s, all[i].PublishBatch(s.Context(), w.Batch(w.Now, i, fastpay.ID{byte(i)})))
		}
		var kinds []string
		for range 4 {
			h := s.next(tail)
			kinds = append(kinds, fmt.Sprint(h.Kind, " ", h.Verdict))
		}
		slices.Sort(kinds)
		if got := strings.Join(kinds, ", "); got != "cert accept, cert accept, tx accept, tx accept" {
			s.Errorf("received %s", got)
		}
		tail.Close()
		time.Sleep(time.Second)
		require.NoError(s, all[0].PublishPayments(s.Context(), w.Now.ID(), w.Payments(4)[3:]))
		time.Sleep(3 * time.Second)
		if n := wallet.count("allegro_gossip_messages_total", "topic", "tx", "result", "delivered"); n != 2 {
			s.Errorf("the wallet received %v tx messages, want the two sent while the tail was open", n)
		}
		if n := len(wallet.rec.Payments()) + len(wallet.rec.Batches()); n != 0 {
			s.Errorf("the wallet's sink received %d of others' payments and votes", n)
		}
	})
}

// A client whose sink is not a NewsSink receives all gossip, and relays it to its subscribers.
func TestClientOfAllGossip(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, w := s.startAll()[0], s.world
		full := s.start("full", -1, func(c *p2p.Config) { c.Held = c.Sink.(fastpay.Memory) })
		full.Follow(w.Account(1)) // does nothing
		s.ready(full)
		s.net.Partition([]string{"wallet"}, []string{"v0"})
		wallet := s.startWallet("wallet", w.Account(1))
		require.NoError(s, wallet.Connect(s.Context(), full.host.Addr()))
		s.until("subscribed", 5*time.Second, func() bool { return full.count("allegro_follow_accounts") == 1 })
		tx := w.TxTo(5, w.Account(1))
		require.NoError(s, v.PublishPayments(s.Context(), w.Now.ID(), []fastpay.Payment{{Tx: tx}}))
		s.await(full, func() bool { return len(full.rec.Payments()) == 1 })
		require.NoError(s, v.PublishBatch(s.Context(), w.BatchOf(0, tx)))
		s.await(wallet, func() bool {
			return voted(wallet.wallet.Told())[tx.ID()] == 1 && len(wallet.wallet.Told().Payments) == 1
		})
	})
}
