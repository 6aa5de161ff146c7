package host

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/pace"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/worker/foreign"
)

const (
	maxLine = 8 << 20
	// lineTail is how much is kept of the end of a longer line.
	lineTail = 64
	// Nothing else bounds the lines that answer nothing, such as pings. They are read at idleRate bytes a
	// second, and each counts as idleBytes at least.
	idleRate  = 16 << 20
	idleBytes = 512
)

// lines reads the lines of a connection. A long line is counted in the budget until the next one is read.
type lines struct {
	c    *conn
	in   *bufio.Reader
	long []byte
	idle *pace.Pace
}

func newLines(c *conn) *lines {
	l := &lines{c: c, idle: pace.New(c.life, idleRate, nil)}
	l.in = bufio.NewReaderSize(l, 16<<10)
	return l
}

// Read reads from the socket, and notes that the SDK lives.
func (l *lines) Read(p []byte) (int, error) {
	pulse := &l.c.pulse
	pulse.listening.Store(true)
	n, err := l.c.socket.Read(p)
	pulse.listening.Store(false)
	pulse.heard.Store(true)
	return n, err
}

// next returns a line without its newline. It is valid until the next call.
// A line above maxLine loses its middle, and stays above maxLine.
func (l *lines) next() ([]byte, error) {
	l.c.keep(-len(l.long))
	l.long = nil
	for l.c.life.Err() == nil {
		piece, err := l.in.ReadSlice('\n')
		switch {
		case err == nil && l.long == nil:
			return piece[:len(piece)-1], nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return nil, event.Errorf(event.CodeUnavailable, "the connection has ended: %v", err)
		}
		before := len(l.long)
		l.long = append(l.long, piece...)
		if tail := len(l.long) - lineTail; tail > maxLine {
			l.long = slices.Delete(l.long, maxLine, tail)
			_ = l.idle.Wait(len(piece)) // the loop sees the connection's end
		}
		l.c.keep(len(l.long) - before)
		if err == nil {
			return l.long[:len(l.long)-1], nil
		}
	}
	return nil, l.c.life.Err()
}

func notInProtocol(line []byte, err error) error {
	return invalid("a line is not in the protocol: %.300s: %.200q", err.Error(), line[:min(len(line), 800)])
}

// greet takes the SDK's hello.
func (c *conn) greet(lines *lines) error {
	line, err := lines.next()
	if err != nil {
		return err
	}
	m, err := decode(line)
	if err == nil && m.Hello == nil {
		err = errors.New("hello must come first")
	}
	if err != nil {
		return notInProtocol(line, err)
	}
	m.Hello.Name = cmp.Or(m.Hello.Name, "sdk/"+c.name)
	if err := m.Hello.check(); err != nil {
		return err
	}
	c.mu.Lock()
	c.hello, c.takesHeld = m.Hello, len(m.Hello.Held) > 0
	c.mu.Unlock()
	c.keep(len(line))
	c.pulse.greeted.Store(true)
	return c.join()
}

// read takes the lines after the hello, and returns why there are no more.
func (c *conn) read(lines *lines) error {
	for {
		line, err := lines.next()
		if err != nil {
			return err
		}
		answers := false
		if len(bytes.TrimSpace(line)) > 0 {
			if answers, err = c.take(line); err != nil {
				return notInProtocol(line, err)
			}
		}
		if !answers {
			_ = lines.idle.Wait(max(len(line), idleBytes)) // the next read tells of the end
		}
	}
}

// take takes a line, and reports whether the host has waited for it.
func (c *conn) take(line []byte) (answers bool, err error) {
	m, err := decode(line)
	switch {
	case err != nil:
		return c.refuse(line, err)
	case (m.forMembers || m.Progress != nil) && c.members == nil:
		return false, errors.New("the hello names no subscription")
	case m.forMembers:
		if err := c.members.Take(line); err != nil {
			return c.refuse(line, err)
		}
		return true, nil
	case m.Progress != nil:
		return c.members.Progress(m.Progress.ID), nil
	case m.Did != nil:
		m.Did.Bytes = len(line) + commandBytes*len(m.Did.Do)
		return c.did(m.Did)
	case m.Crash != nil:
		return c.did(&foreign.Did{Copy: m.Crash.Copy, Stuck: m.Crash, Bytes: len(line)})
	case m.Result != nil:
		return c.result(m.Result, len(line)), nil
	case m.Beat != nil:
		c.beat(m.Beat)
	case m.Ping != nil:
		c.pulse.debug.Store(m.Ping.Debug)
	case m.Move != nil:
		wakeup.Send(c.wantsMove)
	case m.Bye != nil:
		c.leaving.Store(true)
		c.leave()
	default:
		return false, errors.New("it is a second hello")
	}
	return false, nil
}
