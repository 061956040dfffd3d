package httpkit

// maxFiles returns the number of handles that a process may open.
func maxFiles() int { return 1 << 24 }
