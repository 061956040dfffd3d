package wake

import (
	"context"
	"maps"
	"slices"
	"sync"
)

// KeyMutex is a set of mutexes, one for each key. Like [Mutex], they may be held while waiting for the disk. In the zero value
// all are unlocked.
type KeyMutex[K comparable] struct {
	mu   sync.Mutex
	held map[K]chan struct{} // closed by Unlock
}

// Lock waits until the mutex of a key is free, and acquires it.
func (m *KeyMutex[K]) Lock(key K) {
	for free := m.tryLock(key); free != nil; free = m.tryLock(key) {
		<-free
	}
}

// LockContext is like Lock, but returns the error of ctx if that ends during the wait.
func (m *KeyMutex[K]) LockContext(ctx context.Context, key K) error {
	for free := m.tryLock(key); free != nil; free = m.tryLock(key) {
		select {
		case <-free:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// tryLock acquires a free mutex and returns nil. Otherwise it returns a channel that is closed when the mutex is released.
func (m *KeyMutex[K]) tryLock(key K) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if free, busy := m.held[key]; busy {
		return free
	}
	if m.held == nil {
		m.held = make(map[K]chan struct{})
	}
	m.held[key] = make(chan struct{})
	return nil
}

// Unlock releases the mutex of a key. It panics if that is not locked.
func (m *KeyMutex[K]) Unlock(key K) {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.held[key])
	delete(m.held, key)
}

// AwaitHolders waits until every mutex that is locked now has been released once.
func (m *KeyMutex[K]) AwaitHolders() {
	m.mu.Lock()
	held := slices.Collect(maps.Values(m.held))
	m.mu.Unlock()
	for _, free := range held {
		<-free
	}
}
