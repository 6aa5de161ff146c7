package client

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
)

// errUnwritable ends a stream that takes no more frames and does not say why.
var errUnwritable = errors.New("the stream cannot be written to")

// duplexUser is the part of a two-way stream that differs between procedures. runDuplex does the rest.
type duplexUser struct {
	// take appends the next frame to dst, with all that is pending. ok says that there is a frame.
	take func(dst []byte) (frame []byte, ok bool)
	// wake has a token when take or idle should be called again.
	wake <-chan struct{}
	// idle, if set, is called after take has found nothing, in the same goroutine. If it returns true,
	// the client ends its side and reads on until the node ends the stream.
	idle func() (done bool)
	// accept takes a frame from the node. An error aborts the stream.
	accept func(frame []byte) error
	// reuse, if set, says that accept does not keep a frame. The next frame then uses its memory, up to so many bytes.
	reuse int
	// silence says when to give up a stream that brings no frames.
	silence silenceWatch
}

// runDuplex runs a two-way stream until it ends, and always returns why. conn was opened with ctx, and
// abort ends ctx. Anybody may call abort; the first reason counts. None of u's functions is running any
// more when runDuplex returns.
func runDuplex[Req, Res any](ctx context.Context, abort context.CancelCauseFunc,
	conn *connect.BidiStreamForClient[wire.Frame[Req], wire.Frame[Res]], u duplexUser,
) error {
	var heard atomic.Bool
	var running sync.WaitGroup
	running.Go(func() { abort(u.silence.watch(ctx, &heard)) })
	running.Go(func() {
		stream, err := conn.Conn()
		var frame wire.Frame[Res]
		for err == nil {
			if frame.Bytes = frame.Bytes[:0]; cap(frame.Bytes) > u.reuse {
				frame.Bytes = nil
			}
			if err = stream.Receive(&frame); err == nil {
				heard.Store(true)
				err = u.accept(frame.Bytes)
			}
		}
		abort(err)
	})
	if err := u.send(ctx, func(frame []byte) error { return conn.Send(&wire.Frame[Req]{Bytes: frame}) }); err != nil {
		select {
		case <-ctx.Done(): // the receiver has the reason
		case <-time.After(locateTimeout):
			abort(errUnwritable)
		}
	}
	// After an abort this is no regular end, but it frees a receiver that waits for the first frame to be sent.
	_ = conn.CloseRequest()
	running.Wait()
	_ = conn.CloseResponse() // the stream is over, and the reason is known
	return context.Cause(ctx)
}

// send writes frames until ctx ends, idle returns true or a write fails.
func (u *duplexUser) send(ctx context.Context, write func([]byte) error) error {
	var frame []byte
	for {
		runtime.Gosched() // callers that were woken together are about to call again: let them join this frame
		var ok bool
		if frame, ok = u.take(frame[:0]); ok {
			if err := write(frame); err != nil {
				return err
			}
			continue
		}
		if u.idle != nil && u.idle() {
			return nil
		}
		select {
		case <-u.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// ifAny is the result of take for a stream that sends no empty frames.
func ifAny(frame []byte) ([]byte, bool) { return frame, len(frame) > 0 }

// streamFailure describes the end of a stream to n, given the error of runDuplex.
func streamFailure(n *server, err error) failure {
	return failure{n, streamEnd(err), errors.As(err, new(*connect.Error)) && answered(err)}
}

// alarm wakes a stream's sender after a time. Only the sender calls its methods.
type alarm struct {
	timer *time.Timer
	armed bool
	fired atomic.Bool
}

func newAlarm(wake func()) *alarm {
	a := new(alarm)
	a.timer = time.AfterFunc(time.Hour, func() { a.fired.Store(true); wake() })
	a.stop()
	return a
}

// set arms the alarm, unless it is armed already or d is 0.
func (a *alarm) set(d time.Duration) {
	if !a.armed && d > 0 {
		a.timer.Reset(d)
		a.armed = true
	}
}

// rang reports whether the time is over, and disarms the alarm if so.
func (a *alarm) rang() bool {
	if !a.fired.CompareAndSwap(true, false) {
		return false
	}
	a.armed = false
	return true
}

func (a *alarm) stop() { a.timer.Stop() }
