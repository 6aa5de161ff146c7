package frames

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/tunnelmsg"
)

// Restart is the data of a frame of KindRestart.
type Restart struct {
	// After is the last frame that stays.
	After uint64 `json:"after"`
	// Count is how many frames are taken back. They directly precede the restart.
	Count int `json:"count"`
	// Files is how many of these frames describe a file.
	Files int `json:"files"`
}

func restartOf(f *Frame) (r Restart, _ error) {
	if err := json.Unmarshal(f.Data, &r); err != nil {
		return r, event.Errorf(event.CodeBroken, "decode the restart in frame %d: %v", f.Number, err)
	}
	return r, nil
}

// RestartRefused returns the error of a caller that cannot take messages back.
func RestartRefused() *event.Error {
	return event.Errorf(event.CodeBroken, "the handler was retried and its answer starts again, but this caller does not accept restarts")
}

var errRestartAfterClose = event.Errorf(event.CodeInvalid,
	"this retry answers differently, but an earlier attempt has closed the output; close the output only after the last commit")

// comparison has the replies that earlier attempts sent after the mark, until this attempt has repeated them or has
// taken them back.
type comparison struct {
	// final is the last reply that a commit of an earlier attempt covers.
	final   uint64
	replies []Frame
	// This attempt has repeated so many of the replies, and so many bytes of the next.
	repeated, bytes int
	// resending says that a restart waits for the window. No other frame may be sent meanwhile.
	resending bool
}

// left returns the replies that this attempt has yet to repeat.
func (c *comparison) left() []Frame { return c.replies[c.repeated:] }

// end forgets the replies.
func (c *comparison) end() { c.replies, c.repeated, c.bytes = nil, 0, 0 }

func (c *comparison) advance() {
	c.repeated++
	c.bytes = 0
	if c.repeated == len(c.replies) {
		c.end()
	}
}

// repeats reports whether a message is the next reply, and passes that reply if so.
func (c *comparison) repeats(f Frame) bool {
	if len(c.left()) == 0 || c.bytes > 0 || !isSame(f, c.left()[0]) {
		return false
	}
	c.advance()
	return true
}

// passBytes passes the beginning of data that the next replies have, however they were cut. It returns the rest.
func (c *comparison) passBytes(data []byte) []byte {
	for len(data) > 0 && len(c.left()) > 0 {
		next := c.left()[0]
		n := min(len(data), len(next.Data)-c.bytes)
		if next.Kind != tunnelmsg.MessageBytes || !bytes.Equal(data[:n], next.Data[c.bytes:][:n]) {
			break
		}
		data = data[n:]
		c.bytes += n
		if c.bytes == len(next.Data) {
			c.advance()
		}
	}
	return data
}

// isCompletedBy reports whether some messages begin with all replies that are left.
func (c *comparison) isCompletedBy(out []Frame) bool {
	left := c.left()
	return c.bytes == 0 && len(out) >= len(left) && slices.EqualFunc(left, out[:len(left)], isSame)
}

func isSame(a, b Frame) bool { return a.Kind == b.Kind && bytes.Equal(a.Data, b.Data) }

// Compare makes a kept tunnel's handler compare its replies with those that earlier attempts sent after the mark.
// Each handler must call it once, before its first Send. It does nothing in a live tunnel.
func (e *End) Compare() error {
	if !e.cfg.Kept {
		return nil
	}
	c, err := e.readEarlier()
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.earlier = c
	return nil
}

// readEarlier reads the output from the mark on. The frame at the mark is needed because it may be a restart.
func (e *End) readEarlier() (comparison, error) {
	mark := e.cfg.Mark.Frames
	c := comparison{final: mark}
	for after := max(mark, 1) - 1; after < e.cfg.Written.Frames; {
		list, err := e.cfg.ReadOutput(e.ctx, after)
		if err != nil {
			return c, err
		}
		if len(list) == 0 {
			return c, event.Errorf(event.CodeCompacted, "frame %d of tunnel %d is gone", after+1, e.cfg.Tunnel)
		}
		for _, f := range list {
			after = f.Number
			switch {
			case f.Kind == KindRestart:
				r, err := restartOf(&f)
				if err != nil {
					return c, err
				}
				c.final, c.replies = r.After, nil
			case f.Number > mark && f.Kind != KindClose:
				c.replies = append(c.replies, f)
			}
		}
	}
	return c, nil
}

// Earlier returns the last reply that earlier attempts have committed, and how many of their later replies this
// attempt has yet to repeat. It needs Compare.
func (e *End) Earlier() (final uint64, left int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.earlier.final, len(e.earlier.left())
}

// awaitComparisonLocked waits until no other call is changing the comparison.
func (e *End) awaitComparisonLocked() {
	for c := &e.earlier; (c.resending || len(c.left()) > 0 && e.commit.exclusive) && e.overLocked() == nil; {
		e.changed.Wait()
	}
}

// restartLocked takes the earlier replies back unless this attempt has repeated them all, and sends the repeated part
// again. A failure stops the End, because the output would have a gap.
func (e *End) restartLocked() error {
	c := &e.earlier
	if len(c.left()) == 0 || e.overLocked() != nil {
		return nil
	}
	c.resending = true
	err := e.resendLocked()
	if err != nil && !e.ended {
		e.stopLocked(err)
	}
	c.resending = false
	e.changed.Broadcast()
	return err
}

func (e *End) resendLocked() error {
	c, s := &e.earlier, &e.out
	if s.sent.Closed {
		return errRestartAfterClose
	}
	restart := Restart{After: c.final, Count: len(c.replies)}
	for _, f := range c.replies {
		if f.Kind == tunnelmsg.MessageFile {
			restart.Files++
		}
	}
	again := slices.Clip(c.replies[:c.repeated])
	if c.bytes > 0 {
		again = append(again, Frame{Kind: tunnelmsg.MessageBytes, Data: c.left()[0].Data[:c.bytes]})
	}
	c.end()
	data, _ := json.Marshal(restart) // it has only numbers
	if err := e.sendLocked(Frame{Kind: KindRestart, Data: data}); err != nil {
		return err
	}
	// The same commit moves the mark, so that a successor does not take the discarded frames for replies.
	e.commit.mark = e.markLocked(0, &s.sent)
	for _, f := range again {
		if err := e.sendLocked(Frame{Kind: f.Kind, Data: f.Data}); err != nil {
			return err
		}
	}
	return nil
}
