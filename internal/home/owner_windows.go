package home

import "io/fs"

// On Windows a file's access control list decides who can open it, and its owner does not matter.

// chownLike leaves a file with its maker.
func chownLike(_, _ string) error { return nil }

// Owner is empty on Windows.
func Owner(fs.FileInfo) string { return "" }

// Stranger returns nothing on Windows, where a closed folder does not tell whose it is.
func Stranger(error) (path, owner string) { return "", "" }
