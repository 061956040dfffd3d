//go:build e2e

package daemon

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
)

// documentedLocation returns the nginx configuration of a page of the manual, for an upstream address.
func documentedLocation(t *testing.T, page, upstream string) string {
	text, err := os.ReadFile("../../../docs/" + page)
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindSubmatch(text)
	require.NotNil(t, block, "%s has no nginx configuration", page)
	return regexp.MustCompile(`127\.0\.0\.1:\d+`).ReplaceAllString(string(block[1]), upstream)
}

// startNginx serves locations over TLS until the test ends.
func startNginx(t *testing.T, locations string) (port int, roots *x509.CertPool) {
	dir := t.TempDir()
	roots = p2ptest.WriteCertificate(t, filepath.Join(dir, "chain.pem"), filepath.Join(dir, "key.pem"), "127.0.0.1")
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer listener.Close()
	socket, err := listener.File()
	require.NoError(t, err)
	defer socket.Close()
	config := fmt.Sprintf(`daemon off; pid nginx.pid; events {}
http {
  access_log off; client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  server { listen %s ssl; ssl_certificate chain.pem; ssl_certificate_key key.pem; %s }
}`, listener.Addr(), locations)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(config), 0o600))
	nginx := exec.Command("nginx", "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	nginx.ExtraFiles, nginx.Env, nginx.Stderr = []*os.File{socket}, []string{"NGINX=3;"}, t.Output() // it inherits the socket
	require.NoError(t, nginx.Start())
	t.Cleanup(func() { require.NoError(t, errors.Join(nginx.Process.Signal(os.Interrupt), nginx.Wait())) })
	return listener.Addr().(*net.TCPAddr).Port, roots
}

func TestBehindNginx(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.home(p2p.RoleValidator, "dave")
	h := w.home(p2p.RoleAggregator, "board")
	cfg := h.Config()
	cfg.P2P.Browser, cfg.Aggregator.Listen = true, "127.0.0.1:0"
	cfg.Aggregator.TrustedProxies, cfg.Aggregator.Streams = []string{"127.0.0.1"}, 16
	w.run(h, time.Now)
	running, err := h.Running()
	require.NoError(t, err)
	peerPort := regexp.MustCompile(`/tcp/(\d+)/ws`).FindStringSubmatch(strings.Join(running.Addresses, " "))[1]
	port, roots := startNginx(t, documentedLocation(t, "http.md", strings.TrimPrefix(running.HTTP, "http://"))+
		documentedLocation(t, "operators.md", "127.0.0.1:"+peerPort))

	follow := func(from, forged string) int {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
		client := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: &tls.Config{RootCAs: roots}}}
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("https://127.0.0.1:%d/allegro/api/v1/events", port), nil)
		require.NoError(t, err)
		req.Header.Set("X-Forwarded-For", forged)
		response, err := client.Do(req)
		require.NoError(t, err)
		t.Cleanup(func() { response.Body.Close() })
		_, err = bufio.NewReader(response.Body).ReadString('\n')
		require.NoError(t, err, "the proxy must not buffer a stream")
		return response.StatusCode
	}
	require.Equal(t, http.StatusOK, follow("127.0.0.2", "192.0.2.1"))
	require.Equal(t, http.StatusServiceUnavailable, follow("127.0.0.2", "192.0.2.2"), "an address has a 16th of the streams")
	require.Equal(t, http.StatusOK, follow("127.0.0.3", "127.0.0.2"))

	rules, err := w.file.Rules()
	require.NoError(t, err)
	browser, err := p2ptest.NewSecureBrowser("tab", w.file.Digest(), rules.Committees()[0].ID(), roots)
	require.NoError(t, err)
	defer browser.Close()
	require.NoError(t, browser.Connect(t.Context(), fmt.Sprintf("/ip4/127.0.0.1/tcp/%d/tls/ws/p2p/%s", port, running.PeerID)))
}
