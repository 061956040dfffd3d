package tempo_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The chain client must not depend on the peer-to-peer layer or the payment protocol.
func TestImports(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	const module = "github.com/allegro-p2p/allegro/"
	for _, path := range strings.Fields(string(out)) {
		require.False(t, strings.HasPrefix(path, "github.com/libp2p/"), path)
		if primary, ok := strings.CutPrefix(path, module); ok {
			require.Contains(t, []string{"internal/parallel", "internal/wake", "tempo", "tempo/internal/bloom", "tempo/internal/wire", "tempo/tx76"}, primary)
		}
	}
}
