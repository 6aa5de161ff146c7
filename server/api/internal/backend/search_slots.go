package backend

import (
	"context"
	"runtime"
	"sync/atomic"
)

// SearchSlots leave half of the processors to other work than searches. A search has a slot for one batch,
// and never while it waits for the network. Searches get slots in the order in which they ask.
type SearchSlots struct {
	taken   chan struct{}
	Waiting atomic.Int32
}

func newSearchSlots() *SearchSlots {
	return &SearchSlots{taken: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))}
}

// Take waits for a slot. False: ctx has ended.
func (s *SearchSlots) Take(ctx context.Context) bool {
	s.Waiting.Add(1)
	defer s.Waiting.Add(-1)
	select {
	case s.taken <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// Release frees a slot that Take has given.
func (s *SearchSlots) Release() { <-s.taken }
