package wallet

import (
	"fmt"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/qr"
	"github.com/allegro-p2p/allegro/internal/home"
	"golang.org/x/term"
)

// QRFlag returns the flag --qr, which [PrintQR] reads.
func QRFlag() cli.Flag {
	return &cli.BoolFlag{Name: "qr", Usage: "print the QR code; the default on a terminal that is wide enough"}
}

func pngFlag() cli.Flag {
	return &cli.StringFlag{Name: "png", Usage: "write the QR code to `FILE` as a PNG image"}
}

// PrintQR prints a QR code if --qr is set. Without the flag, it prints the code only on a terminal that is wide enough.
func PrintQR(cmd *cli.Command, q qr.Code) error {
	fd, onTerminal := cli.Terminal(cmd.Root().Writer)
	if !cmd.Bool("qr") && (cmd.IsSet("qr") || !onTerminal) {
		return nil
	}
	if onTerminal && !cmd.IsSet("qr") {
		width, _, err := term.GetSize(fd)
		if err != nil {
			return cli.Fail(cli.ExitInternal, "reading the terminal's width: %w", err)
		}
		if 0 < width && width < len(q) { // 0 means unknown
			cli.Note(cmd, "the QR code needs %d columns, this terminal has %d: widen it and run allegro request show NOTE, or use --png FILE", len(q), width)
			return nil
		}
	}
	fmt.Fprintf(cmd.Root().Writer, "%s", q.Blocks(onTerminal && cli.EnableColours(fd)))
	return nil
}

// savePNG writes a QR code to a PNG file.
func savePNG(path string, q qr.Code) error {
	data, err := q.PNG()
	if err != nil {
		return err
	}
	return home.WriteFile(path, data, 0o644)
}
