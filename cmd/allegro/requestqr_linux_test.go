package main

import (
	"bytes"
	"context"
	"io"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/wallet"
	"github.com/allegro-p2p/allegro/cmd/internal/qr"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// A QR code is printed if it fits the terminal or if --qr is set.
func TestAQRCodeFitsItsTerminal(t *testing.T) {
	code, err := qr.New("allegro:")
	require.NoError(t, err)
	for _, c := range []struct {
		name    string
		columns int
		args    []string
		drawn   bool
		note    string
	}{
		{"wide enough", len(code), nil, true, ""},
		{"of unknown width", 0, nil, true, ""},
		{"too narrow", len(code) - 1, nil, false, "note: the QR code needs 29 columns, this terminal has 28"},
		{"too narrow and asked for", len(code) - 1, []string{"--qr"}, true, ""},
		{"not wanted", len(code), []string{"--qr=false"}, false, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			screen, tty := terminal(t)
			require.NoError(t, unix.IoctlSetWinsize(int(tty.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Col: uint16(c.columns), Row: 24}))
			shown := make(chan []byte, 1)
			go func() {
				data, _ := io.ReadAll(screen) // fails when the terminal is closed
				shown <- data
			}()
			var stderr bytes.Buffer
			cmd := &cli.Command{
				Writer: tty, ErrWriter: &stderr, Flags: []cli.Flag{wallet.QRFlag()},
				Action: func(_ context.Context, cmd *cli.Command) error { return wallet.PrintQR(cmd, code) },
			}
			require.NoError(t, cmd.Run(t.Context(), append([]string{"show"}, c.args...)))
			require.NoError(t, tty.Close())
			data := <-shown
			require.Equal(t, c.drawn, bytes.Contains(data, []byte("\x1b[30;107m")), "%q", data)
			if c.note == "" {
				require.Empty(t, stderr.String())
			}
			require.Contains(t, stderr.String(), c.note)
		})
	}
}
