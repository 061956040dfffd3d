package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/cmd/internal/demo"
)

// The system's launcher receives the URL. A missing or failing launcher is an error.
func TestOpenBrowser(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	require.ErrorContains(t, demo.OpenBrowser(t.Context(), "http://127.0.0.1:8080"), "xdg-open")
	program := filepath.Join(dir, "xdg-open")
	require.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\necho \"$@\" >\""+dir+"/opened\"\n"), 0o700))
	require.NoError(t, demo.OpenBrowser(t.Context(), "http://127.0.0.1:8080"))
	opened, err := os.ReadFile(filepath.Join(dir, "opened"))
	require.NoError(t, err)
	require.Equal(t, "http://127.0.0.1:8080\n", string(opened))
	require.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\nexit 3\n"), 0o700))
	require.ErrorContains(t, demo.OpenBrowser(t.Context(), "http://127.0.0.1:8080"), "exit status 3")
}
