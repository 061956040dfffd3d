package control

import (
	"fmt"
	"net"
	"os"

	"github.com/Microsoft/go-winio"
	"github.com/allegro-p2p/allegro/internal/private"
)

// pipeBuffer is how much either side can write before the other reads, in bytes.
const pipeBuffer = 64 << 10

// listenSocket opens the API's named pipe, for this user on this machine alone.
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
	// The listener holds the name by an end of the pipe that it never reads. Windows connects nobody
	// to that end. Wine connects the first caller, who would wait forever, so this call is the first.
	if first, err := os.OpenFile(path, os.O_RDWR, 0); err == nil {
		_ = first.Close() // nothing was written
	}
	return listener, nil
}
