//go:build unix

package api

import (
	"context"
	"net"
)

// connect opens a connection to a Unix socket.
func connect(ctx context.Context, path string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "unix", path)
}
