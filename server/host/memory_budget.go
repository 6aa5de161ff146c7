package host

import (
	"sync/atomic"

	"github.com/edri-io/edri/event"
)

// limits are in bytes.
type limits struct {
	// conn is the budget of a connection. From half of it on, it gets no new runs. A run may have a quarter.
	conn int64
	// host is the budget of all connections. Beyond it, each has an equal share.
	host int64
}

func (l limits) run() int64 { return l.conn / 4 }

var defaultLimits = limits{conn: 256 << 20, host: 1 << 30}

const (
	// copyBytes and commandBytes are about the memory of a machine and of an op, without their values.
	copyBytes    = 4 << 10
	commandBytes = 512
	// largeReplays is how many large histories a connection replays at a time. They are not in the budget.
	largeReplays = 2
)

// budget counts about the memory of a connection.
type budget struct {
	// kept is what the SDK has caused, and too much of it ends the connection. inboxes are the inputs that
	// others have sent to its runs; the cluster limits them for each run.
	kept, inboxes atomic.Int64
	shared        int64 // the connection's part of Host.bytes; of watch
}

func (b *budget) total() int64 { return b.kept.Load() + b.inboxes.Load() }

// limit returns the present budget of each connection.
func (h *Host) limit() int64 {
	if h.bytes.Load() <= h.limits.host {
		return h.limits.conn
	}
	return min(h.limits.conn, h.limits.host/max(1, h.conns.Load()))
}

// keep adds bytes to the budget, or takes them off.
func (c *conn) keep(bytes int) {
	if bytes == 0 {
		return
	}
	if kept, limit := c.budget.kept.Add(int64(bytes)), c.host.limit(); bytes > 0 && kept > limit {
		c.end(event.Errorf(event.CodeOverloaded,
			"the worker makes its host keep more than %d MiB; lower its steps, runs or concurrency, or pass references instead of large values", limit>>20))
	}
}

// share tells the host how much the connection keeps.
func (c *conn) share(bytes int64) {
	c.host.bytes.Add(bytes - c.budget.shared)
	c.budget.shared = bytes
}

// Full implements foreign.Worker.
func (c *conn) Full() bool { return c.budget.total() > c.host.limit()/2 }
