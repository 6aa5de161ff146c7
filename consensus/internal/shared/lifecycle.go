package shared

import (
	"context"
	"sync"
	"time"
)

// lifecycle holds the context that is cancelled when the node stops, and counts the goroutines that Node.Close waits
// for.
type lifecycle struct {
	Lifetime context.Context // ends with the node
	End      context.CancelFunc
	Closing  <-chan struct{} // closed when lifetime ends
	Tasks    sync.WaitGroup
	ending   sync.Mutex // keeps BeginTask from adding a task after stop
}

func newLifecycle() *lifecycle {
	l := &lifecycle{}
	l.Lifetime, l.End = context.WithCancel(context.Background()) // Close cancels it
	l.Closing = l.Lifetime.Done()
	return l
}

// Stop cancels the node's context. Afterwards BeginTask returns false.
func (l *lifecycle) Stop() {
	l.ending.Lock()
	defer l.ending.Unlock()
	l.End()
}

// BeginTask registers work that Node.Close must wait for. The caller must call l.tasks.Done when the work ends. Once
// the node is stopping, BeginTask registers nothing and returns false.
func (l *lifecycle) BeginTask() bool {
	l.ending.Lock()
	defer l.ending.Unlock()
	if l.Lifetime.Err() != nil {
		return false
	}
	l.Tasks.Add(1)
	return true
}

// Pause sleeps for d. It returns false if the node stops meanwhile.
func (l *lifecycle) Pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.Closing:
		return false
	}
}
