package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLogFileOutlastsAFullDisk(t *testing.T) {
	var problems strings.Builder
	l := &logFile{path: filepath.Join(t.TempDir(), "log"), problems: &problems}
	require.NoError(t, os.Symlink("/dev/full", l.path))
	for i, line := range []string{"lost\n", "lost\n", "kept\n"} {
		if i == 2 {
			require.NoError(t, os.Remove(l.path))
		}
		_, err := l.Write([]byte(line))
		require.NoError(t, err)
	}
	require.NoError(t, l.close())
	text, err := os.ReadFile(l.path)
	require.NoError(t, err)
	require.Equal(t, "kept\n", string(text))
	require.Regexp(t, "^.*no space left on device\n.*lines lost: 2\n$", problems.String())
}
