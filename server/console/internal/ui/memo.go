package ui

import (
	"fmt"
	"maps"
	"sync"
	"time"
)

const (
	// A result is kept for MemoFactor times as long as it took, so it costs at most 2% of the time.
	MemoFactor = 50
	// maxMemos bounds the kept results. When it is reached, all are forgotten.
	maxMemos = 256
)

type memo struct {
	value any
	until time.Time
}

// memos keeps results that are too costly for every request.
type memos struct {
	mu   sync.Mutex
	kept map[string]memo
}

// Forget drops all remembered results, so that the next page shows what an action did.
func (s *Shared) Forget() {
	s.memos.mu.Lock()
	defer s.memos.mu.Unlock()
	clear(s.memos.kept)
}

// Remember returns a recent result of load, which is at most as old as longest. Only users with
// the same rights share a result. Nobody may change it. Errors are not kept.
func Remember[T any](v *Visit, name string, longest time.Duration, load func() (T, error)) (T, error) {
	return RememberBy(v, name, MemoFactor, longest, load)
}

// RememberBy is Remember with another factor.
func RememberBy[T any](v *Visit, name string, factor, longest time.Duration, load func() (T, error)) (T, error) {
	m, key := &v.shared.memos, fmt.Sprintf("%q %#v", name, v.User.Identity)
	m.mu.Lock()
	found := m.kept[key]
	m.mu.Unlock()
	began := time.Now()
	if began.Before(found.until) {
		return found.value.(T), nil
	}
	value, err := load()
	if err != nil || v.Ctx.Err() != nil {
		return value, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.kept, func(_ string, old memo) bool { return old.until.Before(began) }) // a story may take megabytes
	if m.kept == nil || len(m.kept) >= maxMemos {
		m.kept = map[string]memo{}
	}
	m.kept[key] = memo{value, time.Now().Add(min(factor*time.Since(began), longest))}
	return value, nil
}
