package host

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
)

const (
	// maxSpare bounds the buffer that an idle connection keeps.
	maxSpare = 64 << 10
	// maxQueued is how many bytes may wait before steps and deliveries wait too.
	maxQueued = 4 << 20
)

// outbox has the lines that wait for the socket. The budget bounds it.
type outbox struct {
	wake chan struct{}

	mu     sync.Mutex
	room   sync.Cond // the lines were taken
	lines  []byte
	closed bool
}

func (o *outbox) init() { o.wake, o.room.L = make(chan struct{}, 1), &o.mu }

// queue adds a line, which is given in pieces. It goes out with the next flush. After the connection's end the line is
// dropped: the runner then gives up its attempts, but the SDK must keep them for the next host.
func (c *conn) queue(pieces ...[]byte) {
	if c.life.Err() != nil {
		return
	}
	o := &c.out
	o.mu.Lock()
	before := len(o.lines)
	for i := 0; i < len(pieces) && !o.closed; i++ {
		o.lines = append(o.lines, pieces[i]...)
	}
	added := len(o.lines) - before
	o.mu.Unlock()
	c.keep(added)
}

func (c *conn) flush() {
	wakeup.Send(c.out.wake)
}

// sendLater queues a message for which nobody waits. The next tick flushes it at the latest.
func (c *conn) sendLater(kind string, body any) {
	encoded, err := json.Marshal(body)
	if err != nil {
		c.end(event.Errorf(event.CodeInternal, "encode %s: %v", kind, err))
		return
	}
	c.queue([]byte(`{"`), []byte(kind), []byte(`":`), encoded, []byte("}\n"))
}

func (c *conn) send(kind string, body any) {
	c.sendLater(kind, body)
	c.flush()
}

// sendLine sends a whole line after the hello, once there is room for it.
func (c *conn) sendLine(line []byte) error {
	select {
	case <-c.welcomed:
	case <-c.life.Done():
	}
	c.out.awaitRoom()
	c.queue(line)
	c.flush()
	return c.life.Err()
}

func (o *outbox) awaitRoom() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.lines) > maxQueued && !o.closed {
		o.room.Wait()
	}
}

// take returns the waiting lines, and keeps spare for the next ones.
func (o *outbox) take(spare []byte) []byte {
	if cap(spare) > maxSpare {
		spare = nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	lines := o.lines
	o.lines = spare[:0]
	o.room.Broadcast()
	return lines
}

func (o *outbox) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.room.Broadcast()
}

// write writes the lines until the connection's life ends. Then it says bye and closes the socket.
func (c *conn) write() {
	hangUp := sync.OnceFunc(func() { _ = c.socket.Close() }) // it may be broken
	defer hangUp()
	written := make(chan struct{})
	defer close(written)
	context.AfterFunc(c.life, func() {
		c.out.close()
		select {
		case <-written:
		case <-time.After(closeTime): // the SDK does not read
			hangUp()
		}
	})
	var lines []byte
	for {
		select {
		case <-c.out.wake:
		case <-c.life.Done():
		}
		if c.life.Err() != nil {
			break
		}
		runtime.Gosched() // runs are woken together: let their lines join this message
		if lines = c.out.take(lines); len(lines) == 0 {
			continue
		}
		c.pulse.writing.Store(true)
		if _, err := c.socket.Write(lines); err != nil {
			c.end(event.Errorf(event.CodeUnavailable, "the connection has ended: %v", err))
			return
		}
		c.pulse.writing.Store(false)
		c.pulse.wrote.Store(true)
		c.keep(-len(lines))
	}
	cause := context.Cause(c.life)
	lines = c.out.take(nil)
	// A planned end delivers the waiting lines. Without its forget, a stopping SDK would wait for another host.
	if _, planned := cause.(stopped); !planned && cause != errDone {
		lines = nil
	}
	last := byeOf(cause)
	last.Moved = cause == errDone && c.gate.IsClosed()
	bye, _ := json.Marshal(map[string]hostBye{"bye": last})    // it has only texts
	_, _ = c.socket.Write(append(append(lines, bye...), '\n')) // the SDK may be gone
}

// logger returns a logger whose warnings and errors go to the SDK. They are about the user's code, and
// belong in the user's log.
func (c *conn) logger() *slog.Logger {
	rename := func(groups []string, a slog.Attr) slog.Attr {
		switch {
		case a.Value.Kind() == slog.KindDuration:
			return slog.String(a.Key, a.Value.String())
		case len(groups) > 0:
			if err, ok := a.Value.Any().(error); ok {
				return slog.String(a.Key, err.Error())
			}
		case a.Key == slog.TimeKey:
			return slog.Attr{}
		case a.Key == slog.LevelKey:
			return slog.String(a.Key, strings.ToLower(a.Value.String()))
		case a.Key == slog.MessageKey:
			a.Key = "message"
		}
		return a
	}
	return slog.New(slog.NewJSONHandler(logWriter{c}, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: rename})).WithGroup("fields")
}

// logWriter makes a message of each record.
type logWriter struct{ c *conn }

// Write implements io.Writer.
func (w logWriter) Write(record []byte) (int, error) {
	w.c.queue([]byte(`{"log":`), bytes.TrimSpace(record), []byte("}\n"))
	w.c.flush()
	return len(record), nil
}
