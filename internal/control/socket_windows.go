package control

import (
	"fmt"
	"net"
	"os"

	"github.com/Microsoft/go-winio"
	"github.com/allegro-p2p/allegro/internal/private"
)

// pipeBuffer is how many bytes either side can write before the other one reads.
const pipeBuffer = 64 << 10

// listenSocket opens the named pipe that serves as the control socket. Only this user on this machine can connect.
func (s *Server) listenSocket() (net.Listener, error) {
	path, err := s.Home.SocketPath()
	if err != nil {
		return nil, err
	}
	self, err := private.User()
	if err != nil {
		return nil, fmt.Errorf("restricting access to the control socket: %w", err)
	}
	listener, err := winio.ListenPipe(path, &winio.PipeConfig{
		SecurityDescriptor: fmt.Sprintf("O:%[1]sD:P(A;;GA;;;%[1]s)", self),
		InputBufferSize:    pipeBuffer, OutputBufferSize: pipeBuffer,
	})
	if err != nil {
		return nil, fmt.Errorf("opening the control socket: %w", err)
	}
	// The listener reserves the name with a pipe instance that it never reads. Windows connects no caller to that
	// instance, but Wine connects the first one, which would hang. This call takes that place.
	if first, err := os.OpenFile(path, os.O_RDWR, 0); err == nil {
		_ = first.Close() // nothing was written
	}
	return listener, nil
}
