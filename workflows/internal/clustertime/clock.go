package clustertime

import (
	"sync"
	"time"
)

// Clock estimates the cluster's time. It takes the time in a message from the leader, and adds the time that has
// passed since. It does not depend on the worker's wall clock.
type Clock struct {
	mu   sync.Mutex
	told time.Time // the time that the leader sent; zero until the first message
	at   time.Time // when the leader's time was received, on the monotonic clock
	next bool      // accept the next time from the leader, even if it is earlier
}

// Now returns the cluster's time, or the local time if no leader has sent a time yet.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.read()
}

func (c *Clock) read() time.Time {
	if c.told.IsZero() {
		return time.Now().UTC().Round(0)
	}
	return c.told.Add(time.Since(c.at))
}

// Set updates the clock with a time from the leader. A time that is behind the estimate is ignored, because the
// message with the shortest delay is the most accurate.
func (c *Clock) Set(told time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.told.IsZero() || c.next || told.After(c.read()) {
		c.told, c.at, c.next = told, time.Now(), false
	}
}

// ChangeLeader prepares the clock for a new leader, whose time may be earlier.
func (c *Clock) ChangeLeader() {
	c.mu.Lock()
	c.next = true
	c.mu.Unlock()
}
