package workflows_test

import (
	"maps"
	"sync"

	"github.com/edri-io/edri/workflows"
)

var atMostOnce = workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}}

// ledger is a bank that drops repeated keys.
type ledger struct {
	mu    sync.Mutex
	keys  map[string]bool
	books map[string]int
}

func newLedger() *ledger { return &ledger{keys: map[string]bool{}, books: map[string]int{}} }

// book books an amount, unless its key is known. An empty key never is.
func (l *ledger) book(key, what string, amount int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if key == "" || !l.keys[key] {
		l.keys[key] = true
		l.books[what] += amount
	}
}

func (l *ledger) read() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.books)
}
