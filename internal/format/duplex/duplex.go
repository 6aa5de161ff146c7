package duplex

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

// reasonWait is how long the receiver has to learn why a write has failed.
const reasonWait = time.Second

// errUnwritable ends a stream that takes no more frames and does not say why.
var errUnwritable = errors.New("the stream cannot be written to")

// User is the part of a two-way stream that differs between procedures. Run does the rest.
type User struct {
	// Take appends the next frame to dst, with all that is pending. ok says that there is a frame.
	Take func(dst []byte) (frame []byte, ok bool)
	// Wake has a token when Take or Idle should be called again.
	Wake <-chan struct{}
	// Idle, if set, is called after Take has found nothing, in the same goroutine. If it returns true,
	// the caller ends its side and reads on until the node ends the stream.
	Idle func() (done bool)
	// Accept takes a frame from the node. An error aborts the stream.
	Accept func(frame []byte) error
	// Reuse, if set, says that Accept does not keep a frame. The next frame then uses its memory, up to so many bytes.
	Reuse int
	// Watch, if set, returns why a silent stream must be given up, or nil when ctx ends. Each frame sets heard.
	Watch func(ctx context.Context, heard *atomic.Bool) error
}

// Run runs a two-way stream until it ends, and always returns why. conn was opened with ctx, and
// abort ends ctx. Anybody may call abort; the first reason counts. None of u's functions is running any
// more when Run returns.
func Run[Req, Res any](ctx context.Context, abort context.CancelCauseFunc,
	conn *connect.BidiStreamForClient[wire.Frame[Req], wire.Frame[Res]], u User,
) error {
	var heard atomic.Bool
	var running sync.WaitGroup
	if u.Watch != nil {
		running.Go(func() { abort(u.Watch(ctx, &heard)) })
	}
	running.Go(func() {
		stream, err := conn.Conn()
		var frame wire.Frame[Res]
		for err == nil {
			frame.Bytes = frame.Bytes[:0]
			if cap(frame.Bytes) > u.Reuse {
				frame.Bytes = nil
			}
			if err = stream.Receive(&frame); err == nil {
				heard.Store(true)
				err = u.Accept(frame.Bytes)
			}
		}
		abort(err)
	})
	if err := u.send(ctx, func(frame []byte) error { return conn.Send(&wire.Frame[Req]{Bytes: frame}) }); err != nil {
		select {
		case <-ctx.Done(): // the receiver has the reason
		case <-time.After(reasonWait):
			abort(errUnwritable)
		}
	}
	// After an abort this is no regular end, but it frees a receiver that waits for the first frame to be sent.
	_ = conn.CloseRequest()
	running.Wait()
	_ = conn.CloseResponse() // the stream is over, and the reason is known
	return context.Cause(ctx)
}

// send writes frames until ctx ends, Idle returns true or a write fails.
func (u *User) send(ctx context.Context, write func([]byte) error) error {
	var frame []byte
	for {
		runtime.Gosched() // callers that were woken together are about to call again: let them join this frame
		var ok bool
		if frame, ok = u.Take(frame[:0]); ok {
			if err := write(frame); err != nil {
				return err
			}
			continue
		}
		if u.Idle != nil && u.Idle() {
			return nil
		}
		select {
		case <-u.Wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// IfAny is the result of Take for a stream that sends no empty frames.
func IfAny(frame []byte) ([]byte, bool) { return frame, len(frame) > 0 }
