package p2p

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/task"
)

func TestTaskGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c task.Group
		leave, ok := c.Enter()
		if !ok {
			t.Fatal("an open group refuses Enter")
		}
		done := false
		c.Go(func() { time.Sleep(time.Second); done = true })
		if !c.Close() {
			t.Error("a busy group closes as idle")
		}
		if _, ok := c.Enter(); ok {
			t.Error("a closed group allows Enter")
		}
		c.Go(func() { t.Error("a closed group starts a goroutine") })
		began := time.Now()
		if c.WaitFor(2 * time.Second); time.Since(began) != 2*time.Second {
			t.Errorf("waiting for a busy group takes %s, want the timeout of 2 s", time.Since(began))
		}
		leave()
		if c.Wait(); !done {
			t.Error("the wait ends before the goroutine")
		}
		var idle task.Group
		if idle.Close() {
			t.Error("an idle group closes as busy")
		}
		idle.Wait()
	})
}
