package engine

import (
	"math"
	"time"
)

// dueTime says when a piece of the leader's work is due that follows from how all stands: some time
// after the last time if something has changed since, and at times that it was told. While neither
// comes, the work is not done, and the loop sleeps. The zero dueTime is due at once.
type dueTime struct {
	last, next int64 // in cluster time
}

// at lets the work be done at a time, but not sooner than every allows.
func (r *dueTime) at(due int64, every time.Duration) {
	r.next = min(r.next, max(due, r.last+int64(every)))
}

// changed lets the work be done as soon as every allows.
func (r *dueTime) changed(every time.Duration) { r.at(0, every) }

// begin reports whether the work is due now, and is to be done by the caller.
func (r *dueTime) begin(now int64) bool {
	if now < r.next {
		return false
	}
	r.last, r.next = now, math.MaxInt64
	return true
}
