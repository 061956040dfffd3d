package orders

// WaitingCount returns the number of waiting payments.
func (b *Book) WaitingCount() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.waiting)
}

// Look scans the Board and returns the number of payments found.
func (b *Book) Look() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.scan().states)
}

// RetriedCount returns the number of waiting payments that any change of the Board makes the book examine again.
func (b *Book) RetriedCount() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	limited, _ := b.appendLimited(nil)
	return len(limited)
}
