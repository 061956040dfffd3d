package webhook

import (
	"fmt"
	"slices"
)

// maxTail is how much of a command's output is kept, in bytes.
const maxTail = 512

// tail keeps the end of a program's output, where errors usually are.
type tail struct {
	kept  []byte
	total int // bytes written
}

func (t *tail) Write(p []byte) (int, error) {
	t.total += len(p)
	t.kept = append(t.kept, p...)
	t.kept = slices.Delete(t.kept, 0, max(0, len(t.kept)-maxTail))
	return len(p), nil
}

// String quotes the kept output and states how much was omitted.
func (t *tail) String() string {
	if left := t.total - len(t.kept); left > 0 {
		return fmt.Sprintf("%q (%d earlier bytes omitted)", t.kept, left)
	}
	return fmt.Sprintf("%q", t.kept)
}
