package transport

import (
	"crypto/tls"
	"fmt"
	"os"
	"sync"
)

// certificate is the operator's TLS certificate. If a renewal replaces its two files, the next connection reloads them.
// It is safe for concurrent use.
type certificate struct {
	chain, key string // paths

	mu      sync.Mutex
	files   [2]os.FileInfo // at the last read; guarded by mu
	current *tls.Certificate
}

func newCertificate(chain, key string) (*certificate, error) {
	c := &certificate{chain: chain, key: key}
	if err := c.read(); err != nil {
		return nil, fmt.Errorf("p2p: TLS certificate: %w", err)
	}
	return c, nil
}

// get implements GetCertificate of [tls.Config]. While the files are invalid, as in the middle of a renewal, it returns
// the last valid certificate.
func (c *certificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.read(); err != nil {
		log.Errorw("cannot reload the TLS certificate for browsers: keeping the previous one", "err", err)
	}
	return c.current, nil
}

// read loads the files if they have changed. It returns an error only once per change.
func (c *certificate) read() error {
	var files [2]os.FileInfo
	changed := false
	for i, path := range []string{c.chain, c.key} {
		files[i], _ = os.Stat(path) // LoadX509KeyPair reports the error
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
