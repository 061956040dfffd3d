package qr

import (
	"bytes"
	"image/png"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The text and the PNG image both contain every module, and the border is light.
func TestAQRCodeIsDrawnAsItIs(t *testing.T) {
	code, err := New("allegro:0x3C44CdDdB6a900fa2b585dd299e03d12FA4293BC?network=" + strings.Repeat("0", 64))
	require.NoError(t, err)
	require.Equal(t, 4*6+17+2*quietZone, len(code), "version 6 at level L holds up to 134 bytes")
	finder := []string{"#######", "#.....#", "#.###.#", "#.###.#", "#.###.#", "#.....#", "#######"}
	for y, want := range finder {
		for x := range want {
			require.Equal(t, want[x] == '#', code[quietZone+y][quietZone+x], "finder at %d, %d", x, y)
		}
	}
	for i := range code {
		for edge := range quietZone {
			require.False(t, code[i][edge] || code[edge][i] || code[i][len(code)-1-edge] || code[len(code)-1-edge][i])
		}
	}

	var drawn Code
	for line := range strings.Lines(code.Blocks(false)) {
		var upper, lower []bool
		for _, c := range strings.TrimSuffix(line, "\n") {
			upper = append(upper, c == '█' || c == '▀')
			lower = append(lower, c == '█' || c == '▄')
		}
		drawn = append(drawn, upper, lower)
	}
	require.Equal(t, code, drawn[:len(code)])
	require.Contains(t, code.Blocks(true), "\x1b[30;107m  ", "black on white")

	data, err := code.PNG()
	require.NoError(t, err)
	picture, err := png.Decode(bytes.NewReader(data))
	require.NoError(t, err)
	require.Equal(t, pngScale*len(code), picture.Bounds().Dx())
	for y := range code {
		for x := range code {
			shade, _, _, _ := picture.At(pngScale*x+pngScale/2, pngScale*y+pngScale/2).RGBA()
			require.Equal(t, code[y][x], shade == 0, "module %d, %d", x, y)
		}
	}
}

// The longest valid payment request fits in a QR code.
func TestTheLongestRequestHasAQRCode(t *testing.T) {
	code, err := New(strings.Repeat("a", 2048))
	require.NoError(t, err)
	require.LessOrEqual(t, len(code), 177+2*quietZone)
}
