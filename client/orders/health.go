package orders

// Untaken says how many messages nobody has taken in spite of so many attempts, and why the last
// one was not.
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
