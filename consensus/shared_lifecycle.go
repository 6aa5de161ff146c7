package consensus

import (
	"context"
	"sync"
	"time"
)

// lifecycle has the node's lifetime, and the tasks that Close waits for.
type lifecycle struct {
	lifetime context.Context // ends with the node
	end      context.CancelFunc
	closing  <-chan struct{} // closed when lifetime ends
	tasks    sync.WaitGroup
	ending   sync.Mutex // keeps beginTask from adding a task after stop
}

func newLifecycle() *lifecycle {
	l := &lifecycle{}
	l.lifetime, l.end = context.WithCancel(context.Background()) // Close cancels it
	l.closing = l.lifetime.Done()
	return l
}

// stop ends the lifetime. Afterwards beginTask returns false.
func (l *lifecycle) stop() {
	l.ending.Lock()
	defer l.ending.Unlock()
	l.end()
}

// beginTask adds a task for an outside caller. It returns false once the node is stopping.
func (l *lifecycle) beginTask() bool {
	l.ending.Lock()
	defer l.ending.Unlock()
	if l.lifetime.Err() != nil {
		return false
	}
	l.tasks.Add(1)
	return true
}

// pause sleeps for d. It returns false if the node stops meanwhile.
func (l *lifecycle) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.closing:
		return false
	}
}
