package printable

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOrdinarySpellingIsKept(t *testing.T) {
	for _, text := range []string{"n°\u00a07", "10\u202f000\u2009€", "請求書\u30007", "می\u200cخواهم", "👩\u200d💻", "क्\u200dष"} {
		require.Equal(t, text, Escape(text))
		require.Equal(t, `"`+text+`"`, Quote(text))
	}
}

func TestCharactersThatDisguiseTextAreEscaped(t *testing.T) {
	require.Equal(t, `\x1b\n\u0085\u00ad\u200b\u200f\u2028\u202e\u2066\ufeff\U000e0041`, Escape("\x1b\n\u0085\u00ad\u200b\u200f\u2028\u202e\u2066\ufeff\U000e0041"))
	require.Equal(t, `"a\"b\\n\n"`, Quote("a\"b\\n\n"))
}
