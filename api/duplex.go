package api

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/wakeup"
)

const (
	// maxSpare bounds the memory that an idle stream keeps for its next frame.
	maxSpare = 256 << 10
	// resetTime is how long after the end of a request the reset of its stream may come. Go's HTTP/2
	// client aborts a stream in these two steps, unless it is used through package abort.
	resetTime = 50 * time.Millisecond
)

// servedStream is the part of a two-way stream that differs between procedures. serveDuplex does the rest.
//
//	caller ──▶ handle ── inFlight.admit ─▶ node       in a goroutine of its own
//	caller ◀── flush ◀── inFlight.finish ◀─┘          in the handler's goroutine
type servedStream struct {
	inFlight *inFlight
	// handle carries out one frame of the caller. ctx ends with the stream, and when the node stops.
	handle func(ctx context.Context, frame []byte) error
	// flush sends everything that is queued, in as few frames as possible. send does not keep a frame.
	flush func(send func(frame []byte) error) error
	// pushed, if set, has a token when the node has queued something that is not a result.
	pushed <-chan struct{}
	// leave, if set, is called when the caller has ended its side and still listens.
	leave func(graceful bool)
	// borrows says that handle does not keep a frame, so that the next frame may use its memory.
	borrows bool
}

// serveDuplex runs a two-way stream. It returns nil if the caller has ended its side and all its
// results were sent. It returns an error after a bad frame, if the caller is gone, and when the node
// stops. handle is not running any more when serveDuplex returns.
func serveDuplex[In, Out any](ctx context.Context, s *service, stream *connect.BidiStream[wire.Frame[In], wire.Frame[Out]], d servedStream) error {
	ctx, cancel := s.untilStop(ctx)
	received := make(chan error, 1)
	unsure := d.leave != nil && stream.RequestHeader().Get(abort.Header) == ""
	next := func() ([]byte, error) { return receiveFrame(stream) }
	if d.borrows {
		next = borrowFrames[In](stream.Conn().Receive)
	}
	go func() { received <- d.receive(ctx, unsure, next) }()
	ended, err := d.send(ctx, received, func(frame []byte) error { return stream.Send(&wire.Frame[Out]{Bytes: frame}) })
	cancel()
	if !ended {
		stopReading(ctx)
		<-received
	}
	return s.whyEnded(err)
}

// receive handles frames until the stream ends. It returns nil if the caller has ended its side.
// unsure says that such an end may be the first step of an abort.
func (d *servedStream) receive(ctx context.Context, unsure bool, next func() ([]byte, error)) error {
	for {
		frame, err := next()
		switch {
		case errors.Is(err, io.EOF) && unsure:
			return awaitReset(ctx)
		case errors.Is(err, io.EOF):
			return ctx.Err()
		case err != nil:
			return err
		}
		if err := d.handle(ctx, frame); err != nil {
			return err
		}
	}
}

// send flushes whenever something is queued, until the stream ends. ended says that receive has returned.
func (d *servedStream) send(ctx context.Context, received <-chan error, write func([]byte) error) (ended bool, _ error) {
	var sent bool
	send := func(frame []byte) error {
		sent = true
		return write(frame)
	}
	for {
		runtime.Gosched() // results come one right after another: let more join this frame
		sent = false
		finished := d.inFlight.finished.Swap(0) // before flush, which therefore sends all of these results
		if err := d.flush(send); err != nil {
			return ended, err
		}
		d.inFlight.release(finished)
		if sent {
			continue
		}
		if ended && d.inFlight.open.Load() == 0 {
			return true, nil
		}
		select {
		case <-d.inFlight.ready:
		case <-d.pushed:
		case err := <-received:
			ended, received = true, nil
			if err != nil {
				return true, err
			}
			if d.leave != nil {
				d.leave(true)
			}
		case <-ctx.Done():
			return ended, ctx.Err()
		}
	}
}

// inFlight counts a stream's requests whose results were not sent yet. At its limit nothing more is read
// from the stream, so HTTP/2 makes a caller wait who sends faster than it reads.
type inFlight struct {
	limit int64
	// full, if set, reports whether the stream has reached another limit.
	full func() bool
	// ready has a token when a result was queued, room when results were sent.
	ready, room chan struct{}
	// open counts the admitted requests. finished counts how many of them have a queued result.
	open, finished atomic.Int64
}

func newInFlight(limit int64) *inFlight {
	return &inFlight{limit: limit, ready: make(chan struct{}, 1), room: make(chan struct{}, 1)}
}

// admit waits until the stream is below its limits, and adds n requests. Each needs one call of finish.
func (f *inFlight) admit(ctx context.Context, n int) error {
	for f.open.Load() >= f.limit || f.full != nil && f.full() {
		select {
		case <-f.room:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	f.open.Add(int64(n))
	return nil
}

// finish says that a request's result is queued for flush. It never blocks, so apply may call it.
func (f *inFlight) finish() {
	f.finished.Add(1)
	wakeup.Send(f.ready)
}

// release removes n requests whose results were sent.
func (f *inFlight) release(n int64) {
	if n > 0 {
		f.open.Add(-n)
		wakeup.Send(f.room)
	}
}

// receiveFrame returns the caller's next frame, or io.EOF if the caller has ended its side.
func receiveFrame[In, Out any](stream *connect.BidiStream[wire.Frame[In], Out]) ([]byte, error) {
	f, err := stream.Receive()
	if err != nil {
		return nil, err
	}
	if f.Err != nil {
		return nil, invalid(f.Err)
	}
	return f.Bytes, nil
}

// borrowFrames returns a function like receiveFrame, whose frame is valid until its next call.
func borrowFrames[M any](receive func(any) error) func() ([]byte, error) {
	var f wire.Frame[M]
	return func() ([]byte, error) {
		if f.Bytes = f.Bytes[:0]; cap(f.Bytes) > 2*maxSpare {
			f.Bytes = nil
		}
		if err := receive(&f); err != nil {
			return nil, err
		}
		if f.Err != nil {
			return nil, invalid(f.Err)
		}
		return f.Bytes, nil
	}
}

// noFirstFrame is the error of a stream whose first frame could not be received.
func noFirstFrame(err error) error {
	if errors.Is(err, io.EOF) {
		return event.Errorf(event.CodeInvalid, "the stream ended before its first frame")
	}
	return err
}

// awaitReset is called when a worker or a member has ended its side of a stream. It returns nil if
// the caller still listens, and so stops gracefully.
func awaitReset(ctx context.Context) error {
	_ = timing.Sleep(ctx, resetTime)
	return ctx.Err()
}

// reuse returns an empty buffer with the memory of b, unless that is too much to keep.
func reuse(b []byte) []byte {
	if cap(b) > maxSpare {
		return nil
	}
	return b[:0]
}
