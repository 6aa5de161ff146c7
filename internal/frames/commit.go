package frames

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	// A kept tunnel commits a batch of frames when it has so many bytes, or after so much time.
	batchBytes = 64 << 10
	batchTime  = 50 * time.Millisecond
	// againTime is the wait before a commit without a result is sent again.
	againTime = 100 * time.Millisecond
)

// All stands for all input that was read, in Commit.
const All = math.MaxUint64

// committer has the commits of an End. One is under way at a time.
type committer struct {
	batch uint64
	// cancel is set while a commit is under way. exclusive: Send waits for that commit.
	cancel    context.CancelFunc
	exclusive bool
	// waiting counts the calls that wait for their turn to commit. They go before the next batch.
	waiting int
	// refused says that the tunnel has ended; the node's report is still to come.
	refused bool
	// closed says that a caller has closed or detached.
	closed bool

	// mark is the handler's mark, and marked the mark that is committed.
	mark, marked Mark
	// counts has the number of this attempt's commits at each place; see NextPlace.
	counts map[Mark]uint64
	// hasReplied says that this attempt has sent or repeated a message, or has kept the replies of earlier attempts.
	hasReplied bool
	// began is when the last batch with frames began.
	began time.Time
	// Frames go without a wait up to the number urgent, and if they may answer a message.
	urgent  uint64
	answers bool
}

// scheduleLocked commits a kept tunnel's frames and mark, now or later.
func (e *End) scheduleLocked() {
	c, s := &e.commit, &e.out
	if c.cancel != nil || c.waiting > 0 || c.refused || e.overLocked() != nil || len(s.queue) == 0 && c.mark == c.marked {
		return
	}
	wait := batchTime
	if len(s.queue) > 0 {
		wait -= time.Since(c.began)
		if wait <= 0 || s.held >= batchBytes || s.sent.Closed || c.answers || c.urgent > s.forgotten() {
			e.startBatchLocked()
			return
		}
	}
	if !s.timer.armed {
		s.timer.set(wait, e.batchIsDue)
	}
}

func (e *End) batchIsDue() {
	e.mu.Lock()
	defer e.mu.Unlock()
	c := &e.commit
	e.out.timer.rang()
	if c.cancel == nil && c.waiting == 0 && !c.refused && e.overLocked() == nil && (len(e.out.queue) > 0 || c.mark != c.marked) {
		e.startBatchLocked()
	}
}

// startBatchLocked commits in a goroutine, which ends with the commit.
func (e *End) startBatchLocked() {
	ctx := e.takeTurnLocked()
	go func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		if err := e.commitLocked(ctx, "", nil, e.commit.mark, nil); err != nil && !e.commit.refused && !e.ended {
			e.stopLocked(err)
		}
	}()
}

func (e *End) takeTurnLocked() (ctx context.Context) {
	e.out.timer.stop()
	ctx, e.commit.cancel = context.WithCancel(e.parent)
	return ctx
}

// awaitTurnLocked waits until no commit is under way.
func (e *End) awaitTurnLocked() {
	e.commit.waiting++
	for e.commit.cancel != nil {
		e.changed.Wait()
	}
	e.commit.waiting--
}

// writeLocked returns the next commit's operation.
func (e *End) writeLocked(frames []Frame, mark Mark, end Ending) []byte {
	e.commit.batch++
	w := Write{Tunnel: e.cfg.Tunnel, Handler: e.cfg.Handler, Ticket: e.cfg.Ticket, Batch: e.commit.batch, Ending: end}
	if e.cfg.Kept {
		w.Frames, w.Mark = frames, mark
	}
	return w.Encode()
}

// commitLocked commits the queue and more frames behind it, and gives up the turn. It unlocks meanwhile.
func (e *End) commitLocked(ctx context.Context, name string, more []Frame, mark Mark, effects Effects) error {
	c, s := &e.commit, &e.out
	if e.cfg.Kept && len(s.queue)+len(more) > 0 {
		c.began, c.answers = time.Now(), false
	}
	last := s.sent.Frames
	w := e.writeLocked(append(slices.Clip(s.queue), more...), mark, Ending{Reason: name})
	e.mu.Unlock()
	err := e.send(ctx, w, effects)
	e.mu.Lock()
	c.cancel()
	c.cancel, c.exclusive = nil, false
	switch code := event.CodeOf(err); {
	case err == nil && e.cfg.Kept:
		s.forget(last)
		for i := range more {
			s.sent.Add(&more[i])
		}
		c.mark, c.marked = c.mark.Max(mark), mark
	case code == event.CodeAlreadyAnswered:
		c.refused = true
	case code == event.CodeStaleToken || code == event.CodeOutcomeUnknown:
		e.stopLocked(err)
	}
	e.changed.Broadcast()
	if e.cfg.Kept && (err == nil || effects != nil || more != nil) {
		e.scheduleLocked()
	}
	return err
}

// send commits until the outcome is known, or ctx ends. The batch number makes a repeat harmless.
func (e *End) send(ctx context.Context, write []byte, effects Effects) error {
	var unknown error
	for {
		err := e.cfg.Commit(ctx, write, effects)
		var failed *event.Error
		if errors.As(err, &failed) && len(failed.Violations) > 0 && failed.Violations[0].Op == 0 {
			err = failed.Violations[0].Err
		}
		switch event.CodeOf(err) {
		case "", event.CodeAlreadyAcked:
			return nil
		case event.CodeOutcomeUnknown:
			unknown = err
		case event.CodeNoSpace:
		case event.CodeCheckFailed, event.CodeAlreadyAnswered, event.CodeExists:
			return err // apply has seen that the batch is new
		case event.CodeStaleToken:
			if effects == nil {
				return err // a successor finds out which frames were written
			}
			return cmp.Or(unknown, err)
		default:
			return cmp.Or(unknown, err)
		}
		if timing.Sleep(ctx, againTime) != nil {
			return cmp.Or(unknown, err)
		}
	}
}

// markLocked returns the mark for the input up to a number, and for all output so far.
func (e *End) markLocked(through uint64, sent *Direction) Mark {
	return e.commit.mark.Max(Mark{Read: min(through, e.in.read), Frames: sent.Frames, Bytes: sent.Bytes})
}

// Marked returns the last input frame that is marked.
func (e *End) Marked() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.commit.mark.Read
}

// Resumed reports whether a handler's attempt has begun after a mark.
func (e *End) Resumed() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.cfg.Mark.Read > 0 || e.earlier.final > 0 // a restart moves the mark too
}

// Continue stops the comparing of output, and returns how many messages were still to be repeated.
func (e *End) Continue() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.awaitComparisonLocked()
	n := len(e.earlier.left())
	e.commit.hasReplied = e.commit.hasReplied || n > 0
	e.earlier.end()
	return n
}

// Commit is a handler's commit of effects. In a kept tunnel it also marks the input up to a number, and
// writes all output with the messages out. In a live tunnel, out is sent afterwards. If the effects are
// refused, neither the mark nor out takes effect, and the tunnel goes on.
func (e *End) Commit(through uint64, effects Effects, out []Frame) error {
	return e.commitNamed("", through, effects, out)
}

// CommitOnce is Commit for an opening commit; see Place. If any attempt has made a commit with the same name, it
// succeeds without effect.
func (e *End) CommitOnce(name string, through uint64, effects Effects) error {
	err := e.commitNamed(name, through, effects, nil)
	if event.CodeOf(err) == event.CodeExists { // a refused effect gives check_failed
		return nil
	}
	return err
}

func (e *End) commitNamed(name string, through uint64, effects Effects, out []Frame) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.awaitComparisonLocked()
	hasReplies := len(out) > 0
	if e.earlier.isCompletedBy(out) {
		out = out[len(e.earlier.left()):]
	} else if err := e.restartLocked(); err != nil {
		return err
	}
	e.awaitTurnLocked()
	sent, err := e.numberLocked(out)
	if err != nil {
		if e.cfg.Kept {
			e.scheduleLocked()
		}
		return err
	}
	e.commit.exclusive = e.cfg.Kept
	err = e.commitLocked(e.takeTurnLocked(), name, out, e.markLocked(through, &sent), effects)
	for e.commit.refused && e.overLocked() == nil {
		e.changed.Wait()
	}
	switch {
	case e.commit.refused:
		return e.overLocked()
	case err != nil && e.cfg.Kept:
		e.scheduleLocked()
		return err
	case e.cfg.Kept:
		e.commit.hasReplied = e.commit.hasReplied || hasReplies
		e.earlier.end()
		return nil
	}
	for i := 0; i < len(out) && err == nil; i++ {
		err = e.sendLocked(Frame{Kind: out[i].Kind, Data: out[i].Data})
	}
	return err
}

// numberLocked numbers and checks the messages of a Commit. It returns the direction with them.
func (e *End) numberLocked(out []Frame) (Direction, error) {
	sent := e.out.sent
	if sent.Closed && len(out) > 0 {
		return sent, io.ErrClosedPipe
	}
	for i := range out {
		out[i].Number = sent.Frames + 1
		if err := e.checkLocked(&sent, &out[i]); err != nil {
			return sent, err
		}
		sent.Add(&out[i])
	}
	return sent, e.overLocked()
}
