//go:build unix

package control

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
)

// listenSocket opens the control socket. It removes a socket that a killed process left behind, which is safe because
// this process holds the home's lock.
func (s *Server) listenSocket() (net.Listener, error) {
	path, err := s.Home.SocketPath()
	if err != nil {
		return nil, err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("removing a stale control socket: %w", err)
	}
	listener, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("opening the control socket: %w", err)
	}
	if err := errors.Join(os.Chmod(path, 0o600), s.Home.Own(path)); err != nil {
		return nil, errors.Join(fmt.Errorf("restricting access to the control socket: %w", err), listener.Close())
	}
	return listener, nil
}
