package tempo

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The example URL and every scheme that the errors suggest are valid.
func TestNodeURLErrorRemediesWork(t *testing.T) {
	_, err := newNode("127.0.0.1:8545", "")
	require.ErrorContains(t, err, "use a URL like ")
	_, example, _ := strings.Cut(err.Error(), "use a URL like ")
	_, address, _ := strings.Cut(example, "://")

	_, err = newNode("ftp://"+address, "")
	require.ErrorContains(t, err, `has the unsupported scheme "ftp": use `)
	_, schemes, _ := strings.Cut(err.Error(), ": use ")
	right := []string{example}
	for _, scheme := range regexp.MustCompile(", | or ").Split(schemes, -1) {
		right = append(right, scheme+"://"+address)
	}
	require.Len(t, right, 5)
	for _, url := range right {
		n, err := newNode(url, "")
		require.NoError(t, err, url)
		n.close()
	}
}
