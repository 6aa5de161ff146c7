package silence

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// PingTimeout is so long that net/http leaves the decision to a Conn.
	PingTimeout = 24 * time.Hour
	// OfLink is the limit of a link's connections, at both sides. On a narrow line, TCP may need many
	// seconds to repair a loss.
	OfLink = time.Minute
	// LinkHeader marks the calls that ask a node for this limit.
	LinkHeader = "Edri-Link-Copies"
	// lastChance is the end of each limit, which has a timer of its own. So a process that was frozen
	// first reads what has arrived meanwhile. It is at most half of the limit, so it does not begin before the ping.
	lastChance = 3 * time.Second
)

// ErrSilent is the error of reads and writes after a Conn has closed itself.
var ErrSilent = errors.New("the connection has gone silent")

// Conn is a connection that notes when bytes arrive.
type Conn struct {
	net.Conn
	group  *Group // may be nil
	opened time.Time
	heard  atomic.Int64 // a time.Duration after opened
	limit  atomic.Int64 // a time.Duration; 0: it is not watched
	silent atomic.Bool

	mu     sync.Mutex
	timer  *time.Timer
	due    time.Time // at the last look, if that began the last chance
	closed bool
}

// Wrap returns a Conn without a limit. Allow gives it one.
func Wrap(conn net.Conn) *Conn { return &Conn{Conn: conn, opened: time.Now()} }

// Listener returns a listener whose connections are *Conn. They have no limit until Allow.
func Listener(l net.Listener) net.Listener { return listener{l} }

type listener struct{ net.Listener }

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return Wrap(conn), nil
}

// Allow makes the Conn under the layers of a connection close after a silence of this length. The longest
// limit counts. If there is no Conn, Allow does nothing.
func Allow(conn net.Conn, limit time.Duration) {
	switch c := conn.(type) {
	case *Conn:
		if c.limit.Load() < int64(limit) {
			c.watch(limit)
		}
	case interface{ NetConn() net.Conn }:
		Allow(c.NetConn(), limit)
	}
}

// NetConn returns the connection underneath.
func (c *Conn) NetConn() net.Conn { return c.Conn }

// Read implements net.Conn.
func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.heard.Store(int64(time.Since(c.opened)))
	}
	return n, c.explain(err)
}

// Write implements net.Conn.
func (c *Conn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	return n, c.explain(err)
}

// CloseWrite half-closes the connection, as net/http does after it has refused a request with an unread body.
func (c *Conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	c.mu.Lock()
	c.closed = true
	if c.timer != nil {
		c.timer.Stop()
	}
	c.mu.Unlock()
	if c.group != nil {
		c.group.remove(c)
	}
	return c.Conn.Close()
}

func (c *Conn) explain(err error) error {
	if err != nil && c.silent.Load() {
		return ErrSilent
	}
	return err
}

func (c *Conn) lastHeard() time.Time { return c.opened.Add(time.Duration(c.heard.Load())) }

func (c *Conn) watch(limit time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit.Store(max(c.limit.Load(), int64(limit)))
	if c.timer == nil && !c.closed {
		c.timer = time.AfterFunc(0, c.look)
	}
}

func (c *Conn) look() {
	due := c.lastHeard().Add(time.Duration(c.limit.Load()))
	if c.group != nil {
		if shared := c.group.due(); shared.Before(due) {
			due = shared
		}
	}
	if c.isOver(due) {
		c.silent.Store(true)
		_ = c.Close() // its reader reports ErrSilent
	}
}

// isOver reports whether the last chance has passed in silence. Otherwise it sets the timer.
func (c *Conn) isOver(due time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	chance := min(lastChance, time.Duration(c.limit.Load())/2)
	switch wait := time.Until(due) - chance; {
	case c.closed:
	case wait > 0:
		c.timer.Reset(wait)
	case due.After(c.due):
		c.due = due
		c.timer.Reset(chance)
	default:
		return true
	}
	return false
}
