package orders

// Untaken returns the number of undelivered messages that have failed at least attempts times, and the last error of
// one of them.
func (b *Book) Untaken(attempts int) (messages int, problem string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, t := range b.failures {
		if t.attempts >= attempts {
			messages, problem = messages+1, t.problem
		}
	}
	return messages, problem
}
