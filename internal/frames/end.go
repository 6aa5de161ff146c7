package frames

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"

	"github.com/edri-io/edri/event"
)

// Config describes an attachment that the cluster has committed.
type Config struct {
	Tunnel  event.Position
	Handler bool
	Ticket  []byte
	Kept    bool
	// Written is what this side of a kept tunnel has written so far. Mark is a handler's mark.
	Written Direction
	Mark    Mark
	// Lost is how many handlers the tunnel has lost so far.
	Lost uint64

	// The next fields are a caller's. Again says that another caller was attached before.
	Again bool
	// After is the last frame that the caller does not want.
	After uint64
	// Confirm: frames of a live tunnel are taken by End.Confirm, not by End.Next.
	Confirm bool
	// Input, if set, is sent for each attempt of the handler, and closes the direction.
	Input io.ReaderAt
	// Problem returns the error for a handler's problem, which is JSON.
	Problem func(problem string) error

	// ReadOutput returns the next stored frames of a handler's own direction after a number.
	ReadOutput func(ctx context.Context, after uint64) ([]Frame, error)
	// Commit commits an edri.v1.WriteTunnel as the first operation, and the effects if they are not nil.
	Commit func(ctx context.Context, write []byte, effects Effects) error
}

// End is the caller's or the handler's end of a tunnel. One goroutine may receive while others send.
type End struct {
	cfg     Config
	line    *Line
	channel uint64
	parent  context.Context // its end stops the End
	unwatch func() bool
	ctx     context.Context
	cancel  context.CancelCauseFunc

	mu      sync.Mutex
	changed sync.Cond
	// stopped is the error of all further calls.
	stopped error
	// ended says that the node has reported the end. Frames up to last are still received. Then
	// result is the outcome; nil: the tunnel has ended well.
	ended  bool
	last   uint64
	result error

	joined, listed, left bool // on this stream; in Line.ready; no longer in the Line
	round, serial        uint64

	in      receiver
	out     sender
	commit  committer
	earlier comparison
}

// Attach returns an end that joins its tunnel over the line. It stops when ctx ends.
func (l *Line) Attach(ctx context.Context, cfg Config) *End {
	e := &End{cfg: cfg, line: l, parent: ctx}
	e.changed.L = &e.mu
	e.ctx, e.cancel = context.WithCancelCause(ctx)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.beginReceiving()
	e.beginSending()
	e.channel = l.add(e)
	e.unwatch = context.AfterFunc(ctx, func() { e.Stop(interrupted(ctx)) })
	e.readyLocked()
	if cfg.Input != nil {
		go e.sendInput() // until the End has stopped or ended
	}
	return e
}

func interrupted(ctx context.Context) error {
	code := event.CodeUnavailable
	if ctx.Err() == context.DeadlineExceeded {
		code = event.CodeDeadlineExceeded
	}
	err := event.Errorf(code, "left the tunnel")
	if cause := context.Cause(ctx); cause != ctx.Err() {
		return fmt.Errorf("%w: %w: %w", err, ctx.Err(), cause)
	}
	return fmt.Errorf("%w: %w", err, ctx.Err())
}

// Context ends when the tunnel is over for this end. Its cause says why.
func (e *End) Context() context.Context { return e.ctx }

// Kept reports whether the frames are events.
func (e *End) Kept() bool { return e.cfg.Kept }

// Stop leaves the tunnel without ending it. All calls then fail with err, also those that wait.
func (e *End) Stop(err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.stopLocked(err)
}

func (e *End) stopLocked(err error) {
	if e.stopped != nil {
		return
	}
	e.stopped = err
	if e.commit.cancel != nil {
		e.commit.cancel()
	}
	e.in.queue = nil
	e.cancel(err)
	e.leaveLocked()
}

// leaveLocked frees everything but the frames that were received.
func (e *End) leaveLocked() {
	e.changed.Broadcast()
	if e.left {
		return
	}
	e.left = true
	e.unwatch()
	e.in.window.shrink()
	e.in.timer.stop()
	e.out.timer.stop()
	e.out.queue, e.out.held = nil, 0
	e.line.remove(e.channel, e.joined)
}

// overLocked returns why nothing can be sent any more; nil: the tunnel is open.
func (e *End) overLocked() error {
	if e.stopped == nil && e.ended {
		return cmp.Or(e.result, io.ErrClosedPipe)
	}
	return e.stopped
}

// readyLocked makes the line call take.
func (e *End) readyLocked() {
	if !e.listed && !e.left {
		e.listed = true
		e.line.list(e)
	}
}

func (e *End) disconnected() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.joined, e.out.flowing = false, false
	e.in.due, e.in.resume = e.cfg.Kept, false
	e.readyLocked()
}

// take appends the end's packets, until the message is full.
func (e *End) take(dst []byte) []byte {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.listed = false
	if e.left {
		return dst
	}
	if !e.joined {
		e.joined = true
		e.serial++
		dst = (&Packet{Channel: e.channel, What: IsJoin, Join: Join{e.cfg.Tunnel, e.cfg.Handler, e.cfg.Ticket, e.serial}}).Append(dst)
	}
	if ack, ok := e.ackLocked(); ok {
		dst = (&Packet{Channel: e.channel, Round: e.round, What: IsAck, Ack: ack}).Append(dst)
	}
	return e.appendFramesLocked(dst)
}

func (e *End) accept(p *Packet) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.left || e.isOutdatedLocked(p) {
		return
	}
	switch p.What {
	case IsFrame:
		e.arrivedLocked(&p.Frame)
	case IsAck:
		e.ackedLocked(&p.Ack)
	case IsState:
		e.stateLocked(p.Round, &p.State)
	}
	if e.ended && e.in.have >= e.last {
		e.leaveLocked()
	}
	e.changed.Broadcast()
}

// isOutdatedLocked reports whether a live tunnel's packet is of an earlier round. An ending counts in any round.
func (e *End) isOutdatedLocked(p *Packet) bool {
	return !e.cfg.Kept && p.Round < e.round && (p.What != IsState || !p.State.Ended)
}

func (e *End) stateLocked(round uint64, s *State) {
	e.round, e.out.flowing = round, false
	switch {
	case s.Ended:
		e.endedLocked(s)
	case e.cfg.Kept:
	case s.Lost > e.cfg.Lost && !e.beginAgainLocked(s.Lost):
	case s.Resume:
		e.in.due, e.in.resume = true, true
		e.readyLocked()
	}
}

func (e *End) endedLocked(s *State) {
	e.ended, e.last = true, s.Last
	switch {
	case s.Error != nil:
		e.result = s.Error
	case s.Problem != "" && e.cfg.Problem != nil:
		e.result = e.cfg.Problem(s.Problem)
	}
	if e.cfg.Handler || event.CodeOf(e.result) == event.CodeStaleToken {
		e.in.queue = nil // a successor gets these frames, or nobody wants them
	}
	e.cancel(e.overLocked())
}

// beginAgainLocked prepares a live tunnel's caller for the next handler. If the caller cannot begin
// again, it breaks the tunnel off and returns false.
func (e *End) beginAgainLocked(lost uint64) bool {
	e.cfg.Lost = lost
	if e.cfg.Input == nil || e.in.have > 0 {
		e.breakLocked("the handler failed in the middle of the tunnel")
		return false
	}
	e.out.queue, e.out.held, e.out.sent, e.out.placed = nil, 0, Direction{}, true
	return true
}

// breakLocked ends the tunnel with the error broken, at once for this end.
func (e *End) breakLocked(reason string) {
	e.endedLocked(&State{Error: event.Errorf(event.CodeBroken, "%s", reason)})
	e.leaveLocked()
	w := e.writeLocked(nil, Mark{}, Ending{Verb: Abort, Reason: reason})
	// If this commit fails, the leader ends the tunnel, because this end has left.
	go func() { _ = e.commitLast(w, nil) }()
}
