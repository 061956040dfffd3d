package api

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/Microsoft/go-winio"
	"github.com/allegro-p2p/allegro/internal/private"
	"golang.org/x/sys/windows"
)

// connect opens a connection to a named pipe of this user. It reports every failure as a dial error, which means that
// nothing was sent.
func connect(ctx context.Context, path string) (net.Conn, error) {
	conn, err := winio.DialPipeContext(ctx, path)
	if err == nil {
		if err = checkOwner(conn); err == nil {
			return conn, nil
		}
		err = errors.Join(err, conn.Close())
	}
	return nil, &net.OpError{Op: "dial", Net: "pipe", Err: err}
}

// checkOwner rejects another user's pipe. Any user can take over the name after a peer was killed.
func checkOwner(conn net.Conn) error {
	pipe, ok := conn.(interface{ Fd() uintptr })
	if !ok {
		return errors.New("cannot determine the owner of the pipe")
	}
	sd, err := windows.GetSecurityInfo(windows.Handle(pipe.Fd()), windows.SE_KERNEL_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil {
		return err
	}
	owner, _, err := sd.Owner()
	if err != nil {
		return err
	}
	self, err := private.User()
	if err != nil {
		return err
	}
	if owner == nil || !owner.Equals(self) {
		return fmt.Errorf("%s belongs to another user", conn.RemoteAddr())
	}
	return nil
}
