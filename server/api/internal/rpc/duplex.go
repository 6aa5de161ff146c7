package rpc

import (
	"context"
	"errors"
	"io"
	"net/http"
	"runtime"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

const (
	// MaxSpare bounds the memory that an idle stream keeps for its next frame.
	MaxSpare = 256 << 10
	// resetTime is how long after the end of a request the reset of its stream may come. Go's HTTP/2
	// client aborts a stream in these two steps, unless it is used through package abort.
	resetTime = 50 * time.Millisecond
)

// ServedStream is the part of a two-way stream that differs between procedures. ServeDuplex does the rest.
//
//	caller ──▶ handle ── InFlight.admit ─▶ node       in a goroutine of its own
//	caller ◀── flush ◀── InFlight.finish ◀─┘          in the handler's goroutine
type ServedStream struct {
	InFlight *InFlight
	// Handle carries out one frame of the caller. ctx ends with the stream, and when the node stops.
	Handle func(ctx context.Context, frame []byte) error
	// Flush sends everything that is queued, in as few frames as possible. send does not keep a frame.
	Flush func(send func(frame []byte) error) error
	// Pushed, if set, has a token when the node has queued something that is not a result.
	Pushed <-chan struct{}
	// Leave, if set, is called when the caller has ended its side and still listens.
	Leave func(graceful bool)
	// Borrows says that handle does not keep a frame, so that the next frame may use its memory.
	Borrows bool
}

// ServeDuplex runs a two-way stream. It returns nil if the caller has ended its side and all its
// results were sent. It returns an error after a bad frame, if the caller is gone, and when the node
// stops. handle is not running any more when ServeDuplex returns.
func ServeDuplex[In, Out any](ctx context.Context, s *backend.Service, stream *connect.BidiStream[wire.Frame[In], wire.Frame[Out]], d ServedStream) error {
	ctx, cancel := s.UntilStop(ctx)
	received := make(chan error, 1)
	unsure := d.Leave != nil && stream.RequestHeader().Get(abort.Header) == ""
	next := func() ([]byte, error) { return ReceiveFrame(stream) }
	if d.Borrows {
		next = borrowFrames[In](stream.Conn().Receive)
	}
	go func() { received <- d.receive(ctx, unsure, next) }()
	ended, err := d.send(ctx, received, func(frame []byte) error { return stream.Send(&wire.Frame[Out]{Bytes: frame}) })
	cancel()
	if !ended {
		stopReading(ctx)
		<-received
	}
	return s.WhyEnded(err)
}

// receive handles frames until the stream ends. It returns nil if the caller has ended its side.
// unsure says that such an end may be the first step of an abort.
func (d *ServedStream) receive(ctx context.Context, unsure bool, next func() ([]byte, error)) error {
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
		if err := d.Handle(ctx, frame); err != nil {
			return err
		}
	}
}

// send flushes whenever something is queued, until the stream ends. ended says that receive has returned.
func (d *ServedStream) send(ctx context.Context, received <-chan error, write func([]byte) error) (ended bool, _ error) {
	var sent bool
	send := func(frame []byte) error {
		sent = true
		return write(frame)
	}
	for {
		runtime.Gosched() // results come one right after another: let more join this frame
		sent = false
		finished := d.InFlight.finished.Swap(0) // before flush, which therefore sends all of these results
		if err := d.Flush(send); err != nil {
			return ended, err
		}
		d.InFlight.release(finished)
		if sent {
			continue
		}
		if ended && d.InFlight.open.Load() == 0 {
			return true, nil
		}
		select {
		case <-d.InFlight.ready:
		case <-d.Pushed:
		case err := <-received:
			ended, received = true, nil
			if err != nil {
				return true, err
			}
			if d.Leave != nil {
				d.Leave(true)
			}
		case <-ctx.Done():
			return ended, ctx.Err()
		}
	}
}

// InFlight counts a stream's requests whose results were not sent yet. At its limit nothing more is read
// from the stream, so HTTP/2 makes a caller wait who sends faster than it reads.
type InFlight struct {
	limit int64
	// Full, if set, reports whether the stream has reached another limit.
	Full func() bool
	// ready has a token when a result was queued, room when results were sent.
	ready, room chan struct{}
	// open counts the admitted requests. finished counts how many of them have a queued result.
	open, finished atomic.Int64
}

// NewInFlight returns a counter that admits requests until limit of them are open.
func NewInFlight(limit int64) *InFlight {
	return &InFlight{limit: limit, ready: make(chan struct{}, 1), room: make(chan struct{}, 1)}
}

// Admit waits until the stream is below its limits, and adds n requests. Each needs one call of finish.
func (f *InFlight) Admit(ctx context.Context, n int) error {
	for f.open.Load() >= f.limit || f.Full != nil && f.Full() {
		select {
		case <-f.room:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	f.open.Add(int64(n))
	return nil
}

// Finish says that a request's result is queued for flush. It never blocks, so apply may call it.
func (f *InFlight) Finish() {
	f.finished.Add(1)
	wakeup.Send(f.ready)
}

// release removes n requests whose results were sent.
func (f *InFlight) release(n int64) {
	if n > 0 {
		f.open.Add(-n)
		wakeup.Send(f.room)
	}
}

// ReceiveFrame returns the caller's next frame, or io.EOF if the caller has ended its side.
func ReceiveFrame[In, Out any](stream *connect.BidiStream[wire.Frame[In], Out]) ([]byte, error) {
	f, err := stream.Receive()
	if err != nil {
		return nil, err
	}
	if f.Err != nil {
		return nil, apierror.Invalid(f.Err)
	}
	return f.Bytes, nil
}

// borrowFrames returns a function like ReceiveFrame, whose frame is valid until its next call.
func borrowFrames[M any](receive func(any) error) func() ([]byte, error) {
	var f wire.Frame[M]
	return func() ([]byte, error) {
		if f.Bytes = f.Bytes[:0]; cap(f.Bytes) > 2*MaxSpare {
			f.Bytes = nil
		}
		if err := receive(&f); err != nil {
			return nil, err
		}
		if f.Err != nil {
			return nil, apierror.Invalid(f.Err)
		}
		return f.Bytes, nil
	}
}

// NoFirstFrame is the error of a stream whose first frame could not be received.
func NoFirstFrame(err error) error {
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

// Reuse returns an empty buffer with the memory of b, unless that is too much to keep.
func Reuse(b []byte) []byte {
	if cap(b) > MaxSpare {
		return nil
	}
	return b[:0]
}

// responseKey finds the request's http.ResponseWriter in a context, which
// connect keeps to itself.
type responseKey struct{}

// ResponseOf returns the controller of the response that WithResponse has put into a context.
func ResponseOf(ctx context.Context) *http.ResponseController {
	w, _ := ctx.Value(responseKey{}).(http.ResponseWriter) // without one, the controller supports nothing
	return http.NewResponseController(w)
}

// WithResponse returns a context through which a stream can interrupt its reads and writes.
func WithResponse(ctx context.Context, w http.ResponseWriter) context.Context {
	return context.WithValue(ctx, responseKey{}, w)
}

// stopReading makes the read of a stream's request that is under way, and those that
// follow, fail at once. It is for streams both ways, which have HTTP/2: on HTTP/1.1 it
// would spoil the connection for the requests that follow.
func stopReading(ctx context.Context) {
	auth.FlowOf(ctx).End()
	_ = ResponseOf(ctx).SetReadDeadline(time.Unix(1, 0)) // without support the handler's end does it
}

// StopReadingWithNode is stopReading when the node stops, until the handler calls end.
func StopReadingWithNode(ctx context.Context, s *backend.Service) (end func()) {
	stopped := make(chan struct{})
	stop := context.AfterFunc(s.Config.Lifetime, func() {
		defer close(stopped)
		stopReading(ctx)
	})
	return func() {
		if !stop() {
			<-stopped // the response is not there any more when the handler has returned
		}
	}
}
