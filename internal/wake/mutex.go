package wake

import "sync"

// Mutex is a lock that may be held while waiting for the disk. Waiters acquire it in order of arrival. A goroutine that
// waits for a [sync.Mutex] stops the clock of testing/synctest, so a simulated sync would never finish. The zero value is
// unlocked.
type Mutex struct {
	once sync.Once
	held chan struct{}
}

// Lock waits until the mutex is free, and acquires it.
func (m *Mutex) Lock() {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	m.held <- struct{}{}
}

// Unlock releases the mutex. It panics if the mutex is not locked.
func (m *Mutex) Unlock() {
	select {
	case <-m.held:
	default:
		panic("wake: unlock of an unlocked Mutex")
	}
}
