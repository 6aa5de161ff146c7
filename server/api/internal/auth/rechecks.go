package auth

import (
	"slices"
	"sync"
	"time"
)

// rechecks repeats the checks of all calls that wait long, from one timer. With a timer for each call,
// 10,000 idle tails would start 20,000 goroutines a second.
type rechecks struct {
	mu      sync.Mutex
	checks  []func() (again bool)
	running bool
}

// start calls check after each RecheckInterval until it returns false. check must not block. Most calls
// end sooner: they stop the returned timer, and never take the lock.
func (r *rechecks) start(check func() (again bool)) *time.Timer {
	return time.AfterFunc(RecheckInterval, func() {
		if !check() {
			return
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.checks = append(r.checks, check)
		if !r.running {
			r.running = true
			time.AfterFunc(RecheckInterval, r.run)
		}
	})
}

func (r *rechecks) run() {
	r.mu.Lock()
	checks := r.checks
	r.checks = nil
	r.mu.Unlock()
	checks = slices.DeleteFunc(checks, func(check func() bool) bool { return !check() })
	r.mu.Lock()
	defer r.mu.Unlock()
	r.checks = append(checks, r.checks...)
	if r.running = len(r.checks) > 0; r.running {
		time.AfterFunc(RecheckInterval, r.run)
	}
}
