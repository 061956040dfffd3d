package wallet

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/yeqown/go-qrcode/v2"
	"golang.org/x/term"
)

// QRFlag asks for the QR code.
func QRFlag() cli.Flag {
	return &cli.BoolFlag{Name: "qr", Usage: "draw the QR code; by default on a terminal that is wide enough"}
}

// pngFlag asks for the QR code as a picture.
func pngFlag() cli.Flag {
	return &cli.StringFlag{Name: "png", Usage: "write the QR code to `FILE` as a PNG picture"}
}

// QRCode is a QR code, true where it is dark, with the light edge that readers need.
type QRCode [][]bool

const (
	QREdge   = 4 // modules, of ISO/IEC 18004
	PNGScale = 8 // pixels per module
)

// NewQRCode encodes a text. Of the levels of error correction it takes the lowest: on a screen
// nothing is scratched, and a larger code is harder to read.
func NewQRCode(text string) (QRCode, error) {
	made, err := qrcode.NewWith(text, qrcode.WithEncodingMode(qrcode.EncModeByte), qrcode.WithErrorCorrectionLevel(qrcode.ErrorCorrectionLow))
	if err != nil {
		return nil, err
	}
	var taken qrMatrix
	if err := made.Save(&taken); err != nil {
		return nil, err
	}
	code := make(QRCode, len(taken)+2*QREdge)
	for y := range code {
		code[y] = make([]bool, len(code))
	}
	for y, row := range taken {
		copy(code[y+QREdge][QREdge:], row)
	}
	return code, nil
}

// qrMatrix takes what the library draws.
type qrMatrix [][]bool

func (m *qrMatrix) Write(mat qrcode.Matrix) error {
	*m = mat.Bitmap()
	return nil
}

func (m *qrMatrix) Close() error { return nil }

// Print draws the code if it is wanted: see qrFlag.
func (q QRCode) Print(cmd *cli.Command) error {
	fd, onTerminal := cli.Terminal(cmd.Root().Writer)
	if !cmd.Bool("qr") && (cmd.IsSet("qr") || !onTerminal) {
		return nil
	}
	if onTerminal && !cmd.IsSet("qr") {
		width, _, err := term.GetSize(fd)
		if err != nil {
			return cli.Fail(cli.ExitInternal, "asking the terminal for its width: %w", err)
		}
		if 0 < width && width < len(q) { // 0: the terminal does not say
			cli.Note(cmd, "the QR code needs %d columns, this terminal has %d: allegro request show NOTE draws it on a wider one, or --png FILE as a picture", len(q), width)
			return nil
		}
	}
	fmt.Fprintf(cmd.Root().Writer, "%s", q.Blocks(onTerminal && cli.EnableColours(fd)))
	return nil
}

// Blocks draws the code with two modules in a character, one above the other: black on
// white whatever a terminal's colours are, or as text.
func (q QRCode) Blocks(colours bool) string {
	var b strings.Builder
	for y := 0; y < len(q); y += 2 {
		if colours {
			b.WriteString("\x1b[30;107m")
		}
		for x := range q[y] {
			upper, lower := q[y][x], y+1 < len(q) && q[y+1][x]
			switch {
			case upper && lower:
				b.WriteRune('█')
			case upper:
				b.WriteRune('▀')
			case lower:
				b.WriteRune('▄')
			default:
				b.WriteByte(' ')
			}
		}
		if colours {
			b.WriteString("\x1b[0m")
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// WritePNG writes the code as a picture.
func (q QRCode) WritePNG(path string) error {
	picture := image.NewPaletted(image.Rect(0, 0, PNGScale*len(q), PNGScale*len(q)), color.Palette{color.White, color.Black})
	for y := range picture.Rect.Dy() {
		for x := range picture.Rect.Dx() {
			if q[y/PNGScale][x/PNGScale] {
				picture.SetColorIndex(x, y, 1)
			}
		}
	}
	var data bytes.Buffer
	if err := png.Encode(&data, picture); err != nil {
		return err
	}
	return home.WriteFile(path, data.Bytes(), 0o644)
}
