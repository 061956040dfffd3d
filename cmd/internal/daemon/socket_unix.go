//go:build unix

package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
)

// listenAPI opens the API's socket. A socket that a killed process left behind is in
// the way; the home's lock says that nobody listens there.
func (d *Daemon) listenAPI() (net.Listener, error) {
	path, err := d.home.SocketPath()
	if err != nil {
		return nil, err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("removing the socket of an earlier run: %w", err)
	}
	listener, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("the API cannot be served: %w", err)
	}
	if err := errors.Join(os.Chmod(path, 0o600), d.home.Own(path)); err != nil {
		return nil, errors.Join(fmt.Errorf("keeping others from the API: %w", err), listener.Close())
	}
	return listener, nil
}
