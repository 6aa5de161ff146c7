package session

import (
	"sync"
	"time"

	"github.com/edri-io/edri/internal/format/run"
)

// contact tracks when a worker has last heard the leader.
type contact struct {
	mu   sync.Mutex
	last time.Time
	near bool // the worker has a session that needs no keep-alive messages; see nearby
}

// heard notes that a message has arrived in a session.
func (c *contact) heard(conn run.Session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = time.Now()
	_, c.near = conn.(nearby)
}

func (c *contact) silence() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.near {
		return 0
	}
	return time.Since(c.last)
}

// Silence returns how long the worker has not heard the leader.
func (s *session) Silence() time.Duration { return s.contact.silence() }
