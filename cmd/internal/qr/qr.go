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

// Code is a square of modules, true where dark. It includes the light border that scanners need.
type Code [][]bool

const (
	quietZone = 4 // width of the border in modules, as ISO/IEC 18004 requires
	pngScale  = 8 // pixels per module
)

// New encodes text with the lowest level of error correction. A code on a screen is not damaged, and a larger code is
// harder to scan.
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

// matrix receives the library's output.
type matrix [][]bool

func (m *matrix) Write(mat qrcode.Matrix) error {
	*m = mat.Bitmap()
	return nil
}

func (m *matrix) Close() error { return nil }

// Blocks draws the code as text, with two rows of modules in each line. If colours is set, escape sequences force black
// on white.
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

// PNG returns the code as a PNG image.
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
