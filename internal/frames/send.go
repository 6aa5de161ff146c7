package frames

import (
	"errors"
	"io"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/tunnelmsg"
)

// StallTime is how long a live tunnel's frames wait for the other end to take any of them.
const StallTime = 60 * time.Second

// sender is the direction away from an End.
type sender struct {
	// queue has the frames that are not yet taken (live) or committed (kept), up to sent.Frames.
	queue []Frame
	held  int // cost of queue
	sent  Direction
	// window is the cost from which Send waits.
	window int
	// placed is false while a live tunnel's new caller does not know how far its predecessor came.
	placed bool
	// timer starts a kept tunnel's next commit, or notices that a live tunnel has stalled.
	timer timer

	// A live tunnel's frames go out from next on, while the other end has asked for them.
	flowing bool
	next    uint64
	// moved is when the other end last took a frame or resumed, or when the queue was last empty.
	moved time.Time
}

// forgotten returns the last frame that has left the queue.
func (s *sender) forgotten() uint64 { return s.sent.Frames - uint64(len(s.queue)) }

// forgottenMessages is forgotten without the half-close, which can always be sent again.
func (s *sender) forgottenMessages() uint64 {
	if s.sent.Closed && len(s.queue) == 0 {
		return s.sent.Frames - 1
	}
	return s.forgotten()
}

// forget drops the frames up to a number.
func (s *sender) forget(number uint64) {
	for len(s.queue) > 0 && s.queue[0].Number <= number {
		s.held -= s.queue[0].Cost()
		release(s.queue[0].Data)
		s.queue[0], s.queue = Frame{}, s.queue[1:]
	}
}

func (e *End) beginSending() {
	s, cfg := &e.out, &e.cfg
	s.sent, s.window, s.placed = cfg.Written, smallWindow, cfg.Kept || !cfg.Again
	if cfg.Kept {
		s.window = 2 * batchBytes // one batch is committed while the next fills
	}
	if cfg.Kept && cfg.Handler {
		e.commit.mark, e.commit.marked = cfg.Mark, cfg.Mark
	}
}

// Send sends a copy of a message, and waits while the window is full. If f.Number is not 0, a frame
// that was sent before is dropped, and a gap is invalid.
func (e *End) Send(f Frame) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.awaitComparisonLocked()
	e.commit.hasReplied = true
	if e.earlier.repeats(f) {
		return e.overLocked()
	}
	if err := e.restartLocked(); err != nil {
		return err
	}
	return e.sendLocked(f)
}

// CloseSend ends this direction. It may be repeated.
func (e *End) CloseSend() error {
	if err := e.Send(Frame{Kind: KindClose}); err != io.ErrClosedPipe {
		return err
	}
	return nil
}

// sendBytes sends bytes as one message, without the bytes that an earlier attempt has sent.
func (e *End) sendBytes(data []byte) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.awaitComparisonLocked()
	e.commit.hasReplied = e.commit.hasReplied || len(data) > 0
	if data = e.earlier.passBytes(data); len(data) == 0 {
		return e.overLocked()
	}
	if err := e.restartLocked(); err != nil {
		return err
	}
	return e.sendLocked(Frame{Kind: tunnelmsg.MessageBytes, Data: data})
}

// errGap is wrapped by the error of a frame whose predecessor was not sent.
var errGap = event.Errorf(event.CodeInvalid, "frames must be sent in order")

func (e *End) sendLocked(f Frame) error {
	s, given := &e.out, f.Number
	for ; ; e.changed.Wait() {
		if err := e.overLocked(); err != nil {
			return err
		}
		if !s.placed || e.commit.exclusive {
			continue
		}
		switch f.Number = s.sent.Frames + 1; {
		case given != 0 && given < f.Number:
			return nil
		case given > f.Number:
			return errGap
		case s.sent.Closed:
			return io.ErrClosedPipe
		}
		if err := e.checkLocked(&s.sent, &f); err != nil {
			return err
		}
		if s.held < s.window || f.Kind == KindClose {
			break
		}
	}
	if len(s.queue) == 0 {
		s.moved = time.Now()
	}
	f.Data = clone(f.Data)
	s.queue, s.held = append(s.queue, f), s.held+f.Cost()
	s.sent.Add(&f)
	if e.cfg.Kept {
		e.scheduleLocked()
	} else {
		e.flowLocked()
	}
	return nil
}

func (e *End) checkLocked(sent *Direction, f *Frame) error {
	if err := f.Check(); err != nil || !e.cfg.Kept {
		return err
	}
	return sent.Fits(f)
}

// Flush waits until the frames that were sent are committed (kept) or taken (live), or until the
// tunnel has ended well. It returns the number of the last of them.
func (e *End) Flush() (uint64, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for !e.out.placed && e.overLocked() == nil {
		e.changed.Wait()
	}
	last := e.out.sent.Frames
	if e.cfg.Kept {
		e.commit.urgent = last
		e.scheduleLocked()
	}
	for e.overLocked() == nil && e.out.forgotten() < last {
		e.changed.Wait()
	}
	if err := e.overLocked(); err != io.ErrClosedPipe {
		return last, err
	}
	return last, nil
}

// ackedLocked takes the report of a live tunnel's other end.
func (e *End) ackedLocked(a *Ack) {
	s := &e.out
	if e.cfg.Kept || !s.placed && !a.Resume {
		return
	}
	if a.Resume {
		e.skipForgottenLocked(a.Forgotten)
		if e.left {
			return
		}
		s.placed, s.flowing, s.next, s.moved = true, true, a.Have+1, time.Now()
		if s.sent.Closed && len(s.queue) == 0 && a.Have < s.sent.Frames { // an earlier caller has taken the half-close
			s.queue = append(s.queue, Frame{Number: s.sent.Frames, Kind: KindClose})
		}
	}
	if len(s.queue) > 0 && a.Taken >= s.queue[0].Number {
		s.forget(a.Taken)
		s.moved = time.Now()
	}
	if !e.cfg.Handler && len(s.queue) == 0 && a.Have > s.sent.Frames {
		s.sent.Frames, s.sent.Closed = a.Have, a.Closed // another caller has sent them
	}
	s.window = int(min(max(a.Window, 1), MaxWindow))
	e.flowLocked()
}

// flowLocked has a live tunnel's waiting frames sent, and watches that they are taken.
func (e *End) flowLocked() {
	s := &e.out
	if !s.flowing || len(s.queue) == 0 {
		return
	}
	if s.next <= s.sent.Frames {
		e.readyLocked()
	}
	if !s.timer.armed {
		s.timer.set(StallTime-time.Since(s.moved), e.checkStall)
	}
}

func (e *End) checkStall() {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := &e.out
	s.timer.rang()
	if s.flowing && len(s.queue) > 0 && time.Since(s.moved) >= StallTime {
		e.breakLocked("the receiver took no data for " + StallTime.String())
	}
	e.flowLocked()
}

func (e *End) appendFramesLocked(dst []byte) []byte {
	s := &e.out
	if !s.flowing {
		return dst
	}
	first := s.forgotten() + 1
	for s.next = max(s.next, first); s.next <= s.sent.Frames; s.next++ {
		if len(dst) >= messageBytes {
			e.readyLocked()
			break
		}
		dst = (&Packet{Channel: e.channel, Round: e.round, What: IsFrame, Frame: s.queue[s.next-first]}).Append(dst)
	}
	return dst
}

// sendInput sends Config.Input. A frame's number says where its bytes are, so the loop follows a
// sender that begins again, or that continues after another caller.
func (e *End) sendInput() {
	chunk := make([]byte, chunkBytes)
	for {
		number, ok := e.awaitOpen()
		if !ok {
			return
		}
		n, err := e.cfg.Input.ReadAt(chunk, int64(number-1)*chunkBytes)
		if err == nil || errors.Is(err, io.EOF) {
			f := Frame{Number: number, Data: chunk[:n]}
			if n == 0 {
				f.Kind = KindClose
			}
			err = e.Send(f)
		}
		e.mu.Lock()
		if err != nil && err != errGap && err != io.ErrClosedPipe && e.overLocked() == nil {
			e.breakLocked("the caller cannot send its input: " + err.Error())
		}
		e.mu.Unlock()
	}
}

// awaitOpen waits until this direction takes frames, and returns the next number. It returns false
// if the tunnel is over.
func (e *End) awaitOpen() (uint64, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for e.overLocked() == nil && (!e.out.placed || e.out.sent.Closed) {
		e.changed.Wait()
	}
	return e.out.sent.Frames + 1, e.overLocked() == nil
}

// CheckResume returns an error unless sendInput can continue what earlier callers of a kept tunnel have written. After
// other input it would leave out the beginning of its own, or all of it.
func CheckResume(input io.ReaderAt, written Direction) error {
	if written.Frames == 0 {
		return nil
	}
	has := func(size uint64) bool {
		if size == 0 {
			return true
		}
		n, _ := input.ReadAt(make([]byte, 1), int64(size)-1)
		return n == 1
	}
	continues := !written.Closed && written.Bytes == written.Frames*chunkBytes
	if has(written.Bytes) && (continues || !has(written.Bytes+1)) {
		return nil
	}
	return event.Errorf(event.CodeInvalid, "the tunnel already has %d bytes of other input, which this input cannot continue; use a new key", written.Bytes)
}
