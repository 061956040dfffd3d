package private

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCreatedFilesArePrivate(t *testing.T) {
	top := t.TempDir()
	dir := filepath.Join(top, "above", "below")
	require.NoError(t, MkdirAll(dir))
	require.NoError(t, MkdirAll(dir))
	f, err := CreateTemp(dir, "key-")
	require.NoError(t, err)
	require.NoError(t, f.Close())
	require.Error(t, MkdirAll(f.Name()))
	for _, path := range []string{f.Name(), dir, filepath.Dir(dir)} {
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.NoError(t, Check(path, info.Mode()))
		require.NoError(t, os.Remove(path)) // one by one, since os.RemoveAll fails under Wine 8
	}
	require.NoError(t, os.Remove(top))
}
