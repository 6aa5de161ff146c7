package consensus

import (
	"context"
	"sync"
	"time"
)

// life is how long a node runs, and the tasks for which it waits at its end.
type life struct {
	lifetime context.Context // ends with the node
	end      context.CancelFunc
	closing  <-chan struct{} // closed when lifetime ends
	tasks    sync.WaitGroup
	ending   sync.Mutex // held while a task of others begins, and to end that
}

func newLife() *life {
	l := &life{}
	l.lifetime, l.end = context.WithCancel(context.Background()) // the node's own life, ended by Close
	l.closing = l.lifetime.Done()
	return l
}

// stop ends the lifetime. No task of others begins afterwards.
func (l *life) stop() {
	l.ending.Lock()
	defer l.ending.Unlock()
	l.end()
}

// beginTask adds a task that others asked for, false once the node is ending.
func (l *life) beginTask() bool {
	l.ending.Lock()
	defer l.ending.Unlock()
	if l.lifetime.Err() != nil {
		return false
	}
	l.tasks.Add(1)
	return true
}

// pause reports whether the node still runs after it.
func (l *life) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.closing:
		return false
	}
}
