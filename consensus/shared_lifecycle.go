package consensus

import (
	"context"
	"sync"
	"time"
)

// lifecycle holds the context that is cancelled when the node stops, and counts the goroutines that Node.Close waits
// for.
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

// stop cancels the node's context. Afterwards beginTask returns false.
func (l *lifecycle) stop() {
	l.ending.Lock()
	defer l.ending.Unlock()
	l.end()
}

// beginTask registers work that Node.Close must wait for. The caller must call l.tasks.Done when the work ends. Once
// the node is stopping, beginTask registers nothing and returns false.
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
