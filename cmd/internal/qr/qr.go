// Package qr draws QR codes as text and as PNG images.
package qr

import (
	"bytes"
	"image"
	"image/color"
	"image/png"
	"strings"

	"github.com/yeqown/go-qrcode/v2"
)

// Code is a QR code, true where it is dark, with the light edge that readers need.
type Code [][]bool

const (
	quietZone = 4 // modules, of ISO/IEC 18004
	pngScale  = 8 // pixels per module
)

// New encodes a text. Of the levels of error correction it takes the lowest: on a screen
// nothing is scratched, and a larger code is harder to read.
func New(text string) (Code, error) {
	encoded, err := qrcode.NewWith(text, qrcode.WithEncodingMode(qrcode.EncModeByte), qrcode.WithErrorCorrectionLevel(qrcode.ErrorCorrectionLow))
	if err != nil {
		return nil, err
	}
	var modules matrix
	if err := encoded.Save(&modules); err != nil {
		return nil, err
	}
	code := make(Code, len(modules)+2*quietZone)
	for y := range code {
		code[y] = make([]bool, len(code))
	}
	for y, row := range modules {
		copy(code[y+quietZone][quietZone:], row)
	}
	return code, nil
}

// matrix takes what the library draws.
type matrix [][]bool

func (m *matrix) Write(mat qrcode.Matrix) error {
	*m = mat.Bitmap()
	return nil
}

func (m *matrix) Close() error { return nil }

// Blocks draws the code with two modules in a character, one above the other: black on
// white whatever a terminal's colours are, or as text.
func (q Code) Blocks(colours bool) string {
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

// PNG writes the code as a picture.
func (q Code) PNG() ([]byte, error) {
	picture := image.NewPaletted(image.Rect(0, 0, pngScale*len(q), pngScale*len(q)), color.Palette{color.White, color.Black})
	for y := range picture.Rect.Dy() {
		for x := range picture.Rect.Dx() {
			if q[y/pngScale][x/pngScale] {
				picture.SetColorIndex(x, y, 1)
			}
		}
	}
	var data bytes.Buffer
	err := png.Encode(&data, picture)
	return data.Bytes(), err
}
