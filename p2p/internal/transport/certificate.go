package transport

import (
	"crypto/tls"
	"fmt"
	"os"
	"sync"
)

// certificate is an operator's TLS certificate. Whoever renews it replaces its two files, which are
// read again at the next connection. Safe for concurrent use.
type certificate struct {
	chain, key string // paths

	mu      sync.Mutex
	files   [2]os.FileInfo // as they were when they were last read; guarded by mu
	current *tls.Certificate
}

// newCertificate reads a certificate for the first time.
func newCertificate(chain, key string) (*certificate, error) {
	c := &certificate{chain: chain, key: key}
	if err := c.read(); err != nil {
		return nil, fmt.Errorf("p2p: TLS certificate: %w", err)
	}
	return c, nil
}

// get implements GetCertificate of [tls.Config]. While the files are not a certificate and its key,
// as in the middle of a renewal, it returns the last one that they were.
func (c *certificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.read(); err != nil {
		log.Errorw("cannot reload the TLS certificate for browsers: keeping the previous one", "err", err)
	}
	return c.current, nil
}

// read reads the files if they have changed. An error is returned once for each change.
func (c *certificate) read() error {
	var files [2]os.FileInfo
	changed := false
	for i, path := range []string{c.chain, c.key} {
		files[i], _ = os.Stat(path) // loading says what is wrong
		before, now := c.files[i], files[i]
		changed = changed || (now == nil) != (before == nil) ||
			now != nil && (!os.SameFile(now, before) || !now.ModTime().Equal(before.ModTime()) || now.Size() != before.Size())
	}
	if !changed && c.current != nil {
		return nil
	}
	c.files = files
	read, err := tls.LoadX509KeyPair(c.chain, c.key)
	if err == nil {
		c.current = &read
	}
	return err
}
