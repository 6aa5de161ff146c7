package host

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"

	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// codeCopy is the host's end of a copy.
type codeCopy struct {
	c     *conn
	id    uint64
	ready chan struct{} // has a token when an answer has come
	kept  int           // of the machine's goroutine

	isSpoiled atomic.Bool // see early_turns.go

	// Under c.mu.
	sent        int  // turns and looks, including the early turns
	isAhead     bool // the SDK has played an early turn, which the machine has not accepted yet
	open        int  // turns and looks without an answer
	answers     []*foreign.Did
	answerBytes int  // of all lines of the answer that is coming
	stuck       bool // further answers are ignored
}

// Open implements foreign.Worker.
func (c *conn) Open() foreign.Copy {
	k := &codeCopy{c: c, ready: make(chan struct{}, 1)}
	c.mu.Lock()
	c.last++
	k.id, c.copies[c.last] = c.last, k
	c.mu.Unlock()
	k.Keep(0)
	return k
}

// Send implements foreign.Copy.
func (k *codeCopy) Send(kind string, body []byte) {
	c := k.c
	c.mu.Lock()
	if k.isAhead {
		k.spoilLocked()
		c.mu.Unlock()
		return
	}
	k.sent++
	k.open++
	c.mu.Unlock()
	var space [48]byte
	head := append(append(append(space[:0], `{"`...), kind...), `":{"copy":`...)
	head = append(strconv.AppendUint(head, k.id, 10), ',')
	c.queue(head, body[1:], []byte("}\n"))
	c.flush()
}

// did takes an answer, and reports whether a copy has waited for it.
func (c *conn) did(d *foreign.Did) (answers bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.copies[d.Copy]
	switch {
	case k == nil || k.stuck:
		return false, nil
	case k.open == 0 && d.Stuck == nil: // a crash may answer the next turn
		return false, errors.New("the copy has no turn to answer")
	case !d.More:
		k.open--
		c.pulse.answered.Store(true)
	}
	// The reader may be far ahead of the machine. One run's answer must not use up the connection's budget.
	k.answerBytes += d.Bytes
	if int64(k.answerBytes) > c.host.limits.run() && len(d.Do) > 0 {
		d = &foreign.Did{TooLarge: true}
	}
	if !d.More {
		k.answerBytes = 0
	}
	k.answers, k.stuck = append(k.answers, d), d.Stuck != nil || d.TooLarge
	c.keep(d.Bytes)
	wakeup.Send(k.ready)
	return !d.More || len(d.Do) > 0, nil
}

// Receive implements foreign.Copy.
func (k *codeCopy) Receive() (*foreign.Did, error) {
	c := k.c
	c.pulse.waiting.Add(1)
	defer c.answered()
	for c.life.Err() == nil {
		if k.isSpoiled.Load() {
			return nil, foreign.ErrWrongEarlyTurn
		}
		if d := k.pop(); d != nil {
			return d, nil
		}
		select {
		case <-k.ready:
		case <-c.life.Done():
		}
	}
	return nil, context.Cause(c.life)
}

func (k *codeCopy) pop() (d *foreign.Did) {
	k.c.mu.Lock()
	defer k.c.mu.Unlock()
	if len(k.answers) > 0 {
		d, k.answers[0], k.answers = k.answers[0], nil, k.answers[1:]
		k.c.keep(-d.Bytes)
	}
	return d
}

// Keep implements foreign.Copy.
func (k *codeCopy) Keep(bytes int) bool {
	bytes += copyBytes
	if int64(bytes) > k.c.host.limits.run() {
		return false
	}
	k.c.keep(bytes - k.kept)
	k.kept = bytes
	return true
}

// Replaying implements foreign.Copy.
func (k *codeCopy) Replaying() (done func()) {
	select {
	case k.c.replays <- struct{}{}:
		return func() { <-k.c.replays }
	case <-k.c.life.Done():
		return func() {}
	}
}

// HoldInput implements foreign.Copy.
func (k *codeCopy) HoldInput(ref uint64) (release func()) {
	input := struct {
		Ref uint64 `json:"ref"`
	}{ref}
	k.c.sendLater("hold", input)
	return func() { k.c.sendLater("release", input) }
}

// Drop implements foreign.Copy.
func (k *codeCopy) Drop() {
	c := k.c
	c.mu.Lock()
	_, open := c.copies[k.id]
	delete(c.copies, k.id)
	unfinished := k.open > 0
	c.mu.Unlock()
	if !open {
		return
	}
	for k.pop() != nil {
	}
	c.keep(-k.kept)
	var space [48]byte
	c.queue(strconv.AppendUint(append(space[:0], `{"drop":{"copy":`...), k.id, 10), []byte("}}\n"))
	if unfinished { // the SDK still works for it
		c.flush()
	}
}
