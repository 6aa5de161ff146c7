package frames

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
)

const (
	// lastCommitTime is how long the last commit of an End may take after its context has ended.
	lastCommitTime = 5 * time.Second
	// drainTime is how long a live tunnel's output gets to arrive before an error ends the tunnel.
	drainTime = time.Second
)

// errClosed is the error of calls after Finish and Close.
var errClosed = event.Errorf(event.CodeBroken, "this end has closed the tunnel")

// Finish ends a handler's attempt, and commits the effects with it. With Done it waits until a live
// tunnel's caller has taken all output. If it fails, it may be called again with another verb.
//
// An End that has stopped cannot finish as Done: some of its output may be missing.
func (e *End) Finish(end Ending, effects Effects) error {
	e.mu.Lock()
	if !e.cfg.Kept {
		e.drainLocked(end.Verb == Done)
	}
	if end.Verb == Done {
		e.awaitComparisonLocked()
		_ = e.restartLocked() // a failure has stopped or ended the End
	}
	e.awaitTurnLocked()
	var w []byte
	switch {
	case e.ended || e.stopped != nil && end.Verb == Done:
		defer e.mu.Unlock()
		return e.overLocked()
	case e.stopped != nil:
		w = e.writeLocked(nil, Mark{}, end)
	case end.Verb == Done:
		w = e.writeLocked(e.out.queue, e.markLocked(All, &e.out.sent), end)
	default:
		w = e.writeLocked(e.out.queue, e.commit.mark, end)
	}
	e.commit.waiting++ // no batch follows
	e.mu.Unlock()
	err := e.commitLast(w, effects)
	if err == nil {
		e.Stop(errClosed)
	}
	return err
}

// drainLocked waits until the other end has taken all frames; unless patient, for drainTime at most.
func (e *End) drainLocked(patient bool) {
	e.discardLocked() // the other end may want to send before it reads
	late := false
	if !patient {
		defer time.AfterFunc(drainTime, func() {
			e.mu.Lock()
			defer e.mu.Unlock()
			late = true
			e.changed.Broadcast()
		}).Stop()
	}
	for len(e.out.queue) > 0 && e.overLocked() == nil && !late {
		e.changed.Wait()
	}
}

// commitLast sends a commit that outlasts the End's context.
func (e *End) commitLast(write []byte, effects Effects) error {
	ctx, cancel := context.WithCancel(context.WithoutCancel(e.parent))
	defer cancel()
	defer context.AfterFunc(e.parent, func() {
		select {
		case <-ctx.Done():
		case <-time.After(lastCommitTime):
			cancel()
		}
	})()
	return e.send(ctx, write, effects)
}

// Close is the caller's last call. It lets the handler finish if the tunnel is kept, or if both its directions have
// ended. Otherwise it breaks the tunnel off.
func (e *End) Close() error {
	e.mu.Lock()
	finished := e.stopped == nil && e.out.sent.Closed && e.in.closed && len(e.in.queue) == 0
	if e.hasLeftLocked() || !finished && !e.cfg.Kept {
		e.mu.Unlock()
		return e.Abort()
	}
	defer e.Stop(errClosed)
	e.commit.closed = true
	for e.cfg.Input != nil && !e.out.sent.Closed && e.overLocked() == nil {
		e.changed.Wait() // a part of the input must not pass for the whole
	}
	e.mu.Unlock()
	if !finished {
		if err := e.CloseSend(); err != nil {
			return err
		}
	}
	return e.awaitHandler()
}

// hasLeftLocked reports whether a caller can no longer end the tunnel.
func (e *End) hasLeftLocked() bool {
	return e.ended || e.commit.closed || event.CodeOf(e.stopped) == event.CodeStaleToken
}

// Abort breaks the tunnel off, unless it has ended or the caller has left.
func (e *End) Abort() error {
	defer e.Stop(errClosed)
	e.mu.Lock()
	if e.hasLeftLocked() {
		e.mu.Unlock()
		return nil
	}
	e.commit.closed = true
	e.awaitTurnLocked()
	w := e.writeLocked(e.out.queue, Mark{}, Ending{Verb: Abort, Reason: "the caller closed the tunnel"})
	e.stopLocked(errClosed)
	e.mu.Unlock()
	if err := e.commitLast(w, nil); event.CodeOf(err) != event.CodeAlreadyAnswered && event.CodeOf(err) != event.CodeStaleToken {
		return err
	}
	return nil
}

// awaitHandler waits until a handler needs its caller no more. A live tunnel's handler needs the
// caller until it has finished.
func (e *End) awaitHandler() error {
	if !e.cfg.Kept {
		return e.Wait()
	}
	_, err := e.Flush()
	return err
}

// Detach leaves the tunnel open for another caller. Close then does nothing.
func (e *End) Detach() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.commit.closed = true
	e.stopLocked(event.Errorf(event.CodeUnavailable, "this caller has detached from the tunnel"))
}
