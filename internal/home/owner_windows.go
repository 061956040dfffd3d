package home

import "io/fs"

// On Windows a file's access control list decides who can open it, and its owner does not matter.

// chownLike does nothing on Windows.
func chownLike(_, _ string) error { return nil }

// Owner is empty on Windows.
func Owner(fs.FileInfo) string { return "" }

// ForeignOwner returns empty strings on Windows, where the owner of an inaccessible directory cannot be read.
func ForeignOwner(error) (path, owner string) { return "", "" }
