package p2p_test

import (
	"context"
	"crypto/x509"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/stretchr/testify/require"
)

// A peer with a browser's transports can use hello, gossip, submit and sync over either transport, like any other
// client.
func TestBrowser(t *testing.T) {
	for _, transport := range []string{"ws", "webrtc-direct"} {
		t.Run(transport, func(t *testing.T) {
			before := runtime.NumGoroutine()
			browse(t, transport)
			waitForGoroutines(t, before)
		})
	}
}

func browse(t *testing.T, transport string) {
	w := p2p.NewWorld(t, 1)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	v, rec := browserNode(t, w)
	stop := p2ptest.Run(v)
	defer func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	}()
	digest := w.Config(0).NetworkDigest
	browser, err := p2ptest.NewBrowser("browser", digest, w.Now.ID())
	require.NoError(t, err)
	defer browser.Close()
	require.NoError(t, browser.Connect(ctx, addrOf(t, v, "/"+transport+"/")))
	if _, err := v.Await(ctx, w.Now.ID(), func(p2p.Readiness) bool {
		return slices.ContainsFunc(v.Peers(), func(p p2p.PeerInfo) bool {
			return p.ID == browser.ID() && p.State == p2p.PeerReady && p.Role == p2p.RoleClient && p.Transport == transport && len(p.Addrs) == 0
		})
	}); err != nil {
		t.Fatalf("the validator's peers are %+v: %v", v.Peers(), err)
	}

	var nonce [32]byte
	hello, err := rlp.EncodeToBytes([]any{"v0", "client", []any{[]any{"file", digest}}, w.Now.ID(), [][]byte{}, nonce, []string{}})
	require.NoError(t, err)
	answer, err := browser.Request(ctx, v.ID(), "/allegro/hello/2", hello)
	if err != nil {
		t.Fatalf("hello: %v", err)
	}
	var reply struct {
		Version, Role string
		Parts         []struct {
			Name   string
			Digest common.Hash
		}
		Committee     common.Hash
		Addrs         [][]byte
		SignerPlusOne uint64
		Signature     []byte
		Features      []string
	}
	if err := rlp.DecodeBytes(answer, &reply); err != nil || len(reply.Parts) != 1 || reply.Parts[0].Digest != digest || reply.SignerPlusOne != 1 || len(reply.Addrs) != 4 {
		t.Errorf("hello is answered with %+v, %v", reply, err)
	}

	payment := w.Payments(1)[0]
	topic := fastpay.TopicPrefix(w.Now.ID()) + "/tx"
	for _, p := range w.Payments(200) { // repeat until gossip is established
		require.NoError(t, browser.PublishValue(ctx, topic, fastpay.EncodePayments([]fastpay.Payment{p})))
		soon, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
		err := rec.Await(soon, func() bool { return len(rec.Payments()) > 0 })
		cancel()
		if err == nil {
			break
		}
	}
	if len(rec.Payments()) == 0 {
		t.Error("no payment arrives by gossip")
	}
	answer, err = browser.Request(ctx, v.ID(), submitProtocol, fastpay.EncodePayments([]fastpay.Payment{payment}))
	if err != nil {
		t.Fatalf("submit: %v", err)
	}
	certificate := w.Batch(w.Now, 0, payment.Tx.ID()).Certificate(0)
	want, err := rlp.EncodeToBytes([]any{[]any{payment.Tx.ID(), []rlp.RawValue{certificate.Encode()}, []any{}}})
	require.NoError(t, err)
	if string(answer) != string(want) {
		t.Errorf("submit is answered with %x, want %x", answer, want)
	}
	rec.SyncBy(func(context.Context, p2p.PeerID, p2p.SyncRequest) (p2p.SyncResponse, error) {
		return p2p.SyncResponse{Items: []p2p.SyncItem{{Tx: payment.Tx}}}, nil
	})
	sync, err := rlp.EncodeToBytes([]any{uint64(1), []fastpay.ID{payment.Tx.ID()}, common.Hash{}, uint64(0), common.Address{}, []byte{}, uint64(0), uint64(0), uint64(0), []common.Address{}, []byte{}})
	require.NoError(t, err)
	if answer, err = browser.Request(ctx, v.ID(), syncProtocol, sync); err != nil || !strings.Contains(string(answer), string(payment.Tx.Encode())) {
		t.Errorf("sync is answered with %x, %v", answer, err)
	}
}

// browserNode returns a validator that votes for everything and accepts browsers.
func browserNode(t *testing.T, w *p2p.World, change ...func(*p2p.Config)) (*p2p.Node, *p2ptest.Recorder) {
	t.Helper()
	cfg, rec := w.Config(0), &p2ptest.Recorder{}
	cfg.Sink, cfg.Responder = rec, rec
	rec.SubmitBy(func(_ context.Context, _ p2p.PeerID, items []fastpay.Payment) []p2p.SubmitResult {
		results := make([]p2p.SubmitResult, len(items))
		for i, item := range items {
			results[i].Certificate = w.Batch(w.Now, 0, item.Tx.ID()).Certificate(0)
		}
		return results
	})
	p2ptest.Loopback(&cfg, "v0")
	cfg.Browser = true
	for _, f := range change {
		f(&cfg)
	}
	n, err := p2p.New(cfg)
	require.NoError(t, err)
	return n, rec
}

// addrOf returns the node's only address that contains mark.
func addrOf(t *testing.T, n *p2p.Node, mark string) string {
	t.Helper()
	var found []string
	for _, a := range n.Addrs() {
		if strings.Contains(a, mark) {
			found = append(found, a)
		}
	}
	if len(found) != 1 {
		t.Fatalf("of %v, %d have %s", n.Addrs(), len(found), mark)
	}
	return found[0]
}

// A page served over HTTPS connects with the operator's certificate, even after the certificate is renewed.
func TestBrowserOverTLS(t *testing.T) {
	w := p2p.NewWorld(t, 1)
	dir := t.TempDir()
	chain, key := filepath.Join(dir, "fullchain.pem"), filepath.Join(dir, "privkey.pem")
	roots := p2ptest.WriteCertificate(t, chain, key, "127.0.0.1")
	v, _ := browserNode(t, w, func(c *p2p.Config) { c.Certificate, c.CertificateKey = chain, key })
	stop := p2ptest.Run(v)
	defer func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	connect := func(name string, roots *x509.CertPool) error {
		browser, err := p2ptest.NewSecureBrowser(name, w.Config(0).NetworkDigest, w.Now.ID(), roots)
		require.NoError(t, err)
		defer browser.Close()
		return browser.Connect(ctx, addrOf(t, v, "/tls/ws/"))
	}
	require.NoError(t, connect("first", roots))
	renewed := p2ptest.WriteCertificate(t, chain, key, "127.0.0.1")
	if err := connect("after the renewal", renewed); err != nil {
		t.Error(err)
	}
	if err := connect("with the old certificate", roots); err == nil {
		t.Error("the old certificate is still in use")
	}
	require.NoError(t, os.WriteFile(key, []byte("half a key"), 0o600))
	if err := connect("during a renewal", renewed); err != nil {
		t.Errorf("while the files do not fit: %v", err)
	}

	broken := w.Config(0)
	broken.Sink, broken.Responder, broken.Browser = &p2ptest.Recorder{}, &p2ptest.Recorder{}, true
	p2ptest.Loopback(&broken, "v1")
	broken.Certificate, broken.CertificateKey = chain, key
	if _, err := p2p.New(broken); err == nil || !strings.Contains(err.Error(), "TLS certificate") {
		t.Errorf("a node with half a key: %v", err)
	}
}

// A node advertises a proxy that terminates TLS for it.
func TestProxyForBrowsers(t *testing.T) {
	proxy := "/dns4/example.org/tcp/443/tls/ws"
	v, _ := browserNode(t, p2p.NewWorld(t, 1), func(c *p2p.Config) { c.Announce = []string{"/ip4/192.0.2.1/tcp/4001", proxy} })
	defer v.Close()
	var got []string
	for _, a := range v.Addrs() {
		got = append(got, strings.TrimSuffix(a, "/p2p/"+v.ID().String()))
	}
	if want := []string{"/ip4/192.0.2.1/tcp/4001", "/ip4/192.0.2.1/tcp/4001/ws", proxy}; !slices.Equal(got, want) {
		t.Errorf("the node advertises %v, want %v", got, want)
	}
	if got := p2p.ForPeers(got); len(got) != 1 {
		t.Errorf("the addresses for peers are %v", got)
	}
}

// Browser addresses use the existing ports and survive a restart. Other peers receive them in the hello but do not dial
// them.
func TestBrowserAddrs(t *testing.T) {
	w := p2p.NewWorld(t, 1)
	first, _ := browserNode(t, w)
	stop := p2ptest.Run(first)
	tcp, quic := addrOf(t, first, "/tcp/"+port(t, first, "/tcp/")+"/p2p/"), addrOf(t, first, "/quic-v1/")
	ws, webrtc := addrOf(t, first, "/ws/"), addrOf(t, first, "/webrtc-direct/certhash/")
	suffix := "/p2p/" + first.ID().String()
	if ws != strings.TrimSuffix(tcp, suffix)+"/ws"+suffix {
		t.Errorf("WebSocket is at %s, TCP at %s", ws, tcp)
	}
	if !strings.HasPrefix(webrtc, strings.TrimSuffix(quic, "/quic-v1"+suffix)+"/webrtc-direct/") {
		t.Errorf("WebRTC is at %s, QUIC at %s", webrtc, quic)
	}
	require.NoError(t, stop())

	announced := []string{"/dns4/example.org/tcp/4001", "/ip4/192.0.2.1/udp/4001/quic-v1"}
	again, _ := browserNode(t, w, func(c *p2p.Config) {
		c.Listen = []string{strings.TrimSuffix(tcp, suffix), strings.TrimSuffix(quic, suffix)}
		c.Announce = announced
	})
	stop = p2ptest.Run(again)
	defer func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	}()
	hash := webrtc[strings.Index(webrtc, "/certhash/"):]
	want := []string{
		announced[0] + suffix, announced[0] + "/ws" + suffix, announced[1] + suffix,
		"/ip4/192.0.2.1/udp/4001/webrtc-direct" + hash,
	}
	if got := slices.Sorted(slices.Values(again.Addrs())); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("the restarted node advertises %v, want %v", got, want)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	other, _ := loopbackNode(t, w, "c0", -1, []p2p.Member{{Key: w.Now.Key(0), Name: "v0", Addrs: []string{tcp}}})
	stopOther := p2ptest.Run(other)
	defer func() {
		if err := stopOther(); err != nil {
			t.Error(err)
		}
	}()
	if _, err := other.WaitReady(ctx, w.Now.ID()); err != nil {
		t.Fatal(err)
	}
	confirmed := other.Peers()[0]
	if confirmed.Transport != "tcp" || len(confirmed.Addrs) != 4 || !slices.Contains(confirmed.Addrs, announced[0]+"/ws") {
		t.Errorf("the other knows %+v", confirmed)
	}
}

// port returns the port that follows mark in a node's address.
func port(t *testing.T, n *p2p.Node, mark string) string {
	t.Helper()
	for _, a := range n.Addrs() {
		if _, behind, ok := strings.Cut(a, mark); ok {
			p, _, _ := strings.Cut(behind, "/")
			return p
		}
	}
	t.Fatalf("none of %v has %s", n.Addrs(), mark)
	return ""
}
