package sheet

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func written(t *testing.T, decimalComma bool, cells ...Cell) string {
	t.Helper()
	var out strings.Builder
	w := New(&out, decimalComma)
	require.NoError(t, w.Row(cells...))
	require.NoError(t, w.Flush())
	text, marked := strings.CutPrefix(out.String(), "\uFEFF")
	require.True(t, marked)
	return text
}

func TestTextStaysText(t *testing.T) {
	for _, text := range []string{"", "INV-7", "1001", "Müller", "請求書7", "n°\u00a07", "می\u200cخواهم", "May's order", "0x" + strings.Repeat("12", 20)} {
		require.Equal(t, text, Text(text).value)
	}
	for _, text := range []string{"=1+1", "+1", "-1", "@SUM(A1)", " =1", "＝1", "\u3000=1", "MAR\u00a07", "007", "1E5", "2026-12", "1/2", "123456789012", "MAR-7", "true", "#N/A", "'a", "$5"} {
		require.Equal(t, "'"+text, Text(text).value)
	}
	require.Equal(t, "a;'\u00a0\u200c=1", Text("a;\u00a0\u200c=1").value)
}

func TestSeparators(t *testing.T) {
	row := []Cell{Time(time.Unix(0, 0).In(time.FixedZone("", 3600))), Number("10.50"), {}, Text(`a;"b"`)}
	require.Equal(t, `"1970-01-01 00:00:00",10.50,,"a;""b"""`+"\r\n", written(t, false, row...))
	require.Equal(t, `"1970-01-01 00:00:00";"10,50";;"a;""b"""`+"\r\n", written(t, true, row...))
}

// A spreadsheet that expects the other separator splits inside the quotes.
func TestNoFormulaWhereverARowIsSplit(t *testing.T) {
	chance, letters := rand.New(rand.NewPCG(1, 2)), "a1=+-@,;\"' \t\r\n"
	for range 5_000 {
		text := make([]byte, 6)
		for i := range text {
			text[i] = letters[chance.IntN(len(letters))]
		}
		require.NotRegexp(t, `(^|[,;\t\r\n])[" ]*[-=+@]`, written(t, false, Text(string(text))))
	}
}
