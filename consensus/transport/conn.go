package transport

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// calledConn is an accepted connection that raft's network transport serves. It
// reads one call, writes the answer, and then reads the next call.
//
// Raft's transport sets no deadlines here. After it answers a call with an error, it continues reading at the same
// offset, so it would decode the rest of a snapshot as calls. calledConn therefore closes the connection if a read
// fails in the middle of a call, or if the call's data stops for longer than calledConn.idle.
type calledConn struct {
	net.Conn
	idle   time.Duration
	closed func()
	once   sync.Once

	mu       sync.Mutex
	inCall   bool // a call has started to arrive, and has not been answered yet
	deadline bool // a read deadline is set
	broken   error
}

// Read implements net.Conn. One goroutine reads at a time.
func (c *calledConn) Read(b []byte) (int, error) {
	c.mu.Lock()
	inCall, err := c.inCall, c.broken
	if err == nil && inCall != c.deadline || inCall && err == nil {
		var by time.Time
		if inCall {
			by = time.Now().Add(c.idle)
		}
		c.deadline = inCall
		err = c.Conn.SetReadDeadline(by)
	}
	c.mu.Unlock()
	if err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(b)
	c.mu.Lock()
	defer c.mu.Unlock()
	if n > 0 {
		c.inCall = true
	}
	if err != nil && c.inCall {
		c.breakLocked(err)
	}
	return n, err
}

// Write implements net.Conn. Raft's transport uses it to answer the incoming Raft call, so the call counts as finished.
func (c *calledConn) Write(b []byte) (int, error) {
	c.mu.Lock()
	err := c.broken
	c.inCall = false
	if err == nil {
		err = c.Conn.SetWriteDeadline(time.Now().Add(rpcTimeout))
	}
	c.mu.Unlock()
	if err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

func (c *calledConn) breakLocked(err error) {
	if c.broken == nil {
		c.broken = fmt.Errorf("connection broke within a call: %w", err)
		_ = c.Conn.Close()
	}
}

// Close implements net.Conn. The first call also runs c.closed, so that the Port stops tracking the connection.
func (c *calledConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(c.closed)
	return err
}

// callingConn is a connection over which raft's network transport calls a peer.
//
// Raft sets one deadline for a whole call, and scales a snapshot's deadline with its size. That is too long for a dead
// peer, because the leader waits and keeps its log the whole time. It is too short for a large call on a slow network,
// which would fail on every retry. So callingConn gives each write its own deadline, and waits at most rpcTimeout for
// the answer.
//
// The receiver of a snapshot may need hours to fetch journal segments, or may wait seconds for its disk. So a snapshot
// does not time out while its receiver answers heartbeats.
type callingConn struct {
	net.Conn
	alive  func() bool // reports whether a snapshot is being sent to the peer, and the peer still answers
	closed func()
	once   sync.Once

	mu      sync.Mutex
	patient time.Duration // how long raft would wait, at most rpcTimeout
	reading bool          // the answer is being read
}

// SetDeadline implements net.Conn; raft calls it before each call.
func (c *callingConn) SetDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.patient, c.reading = min(time.Until(t), rpcTimeout), false
	return nil
}

// SetReadDeadline implements net.Conn; raft calls it before it reads each answer of a pipeline.
func (c *callingConn) SetReadDeadline(t time.Time) error { return c.SetDeadline(t) }

// Write implements net.Conn.
func (c *callingConn) Write(b []byte) (int, error) {
	written := 0
	for {
		if err := c.Conn.SetWriteDeadline(time.Now().Add(rpcTimeout)); err != nil {
			return written, err
		}
		n, err := c.Conn.Write(b[written:])
		written += n
		if err == nil || !isTimeout(err) || !c.alive() {
			return written, err
		}
	}
}

// Read implements net.Conn.
func (c *callingConn) Read(b []byte) (int, error) {
	c.mu.Lock()
	begins, patient := !c.reading, c.patient
	c.reading = true
	c.mu.Unlock()
	for {
		if begins {
			if err := c.Conn.SetReadDeadline(time.Now().Add(patient)); err != nil {
				return 0, err
			}
		}
		n, err := c.Conn.Read(b)
		if n > 0 || err == nil || !isTimeout(err) || !c.alive() {
			return n, err
		}
		begins = true
	}
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

// Close implements net.Conn. The first call also runs c.closed, so that the Port stops tracking the connection.
func (c *callingConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(c.closed)
	return err
}
