package client

import (
	"io"
	"iter"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

// Tunnel is the caller's end of a tunnel. A lost connection, node or leader does not interrupt it. One
// goroutine may receive while others send. Close, Detach and the end of the context release all calls
// that wait.
//
// If the tunnel fails, its methods return one of these errors:
//
//   - *Problem: the handler ended it with a problem, or it was given up (event.ProblemGivenUp).
//   - broken: a live tunnel's handler failed, a receiver took no data for 60 s, or an operator closed it. Or the
//     handler's answer starts again, and the caller has not called OnRestart.
//   - stale_token: another caller has attached with the same key.
//   - deadline_exceeded: no handler attached in time, or the tunnel is 7 days old.
type Tunnel[In, Out any] struct{ a attachment }

// ID returns the tunnel's id, which is the position of its opening event.
func (t *Tunnel[In, Out]) ID() event.Position { return t.a.id }

// Key returns the secret with which AttachTunnel finds the tunnel.
func (t *Tunnel[In, Out]) Key() string { return t.a.key }

// Kept reports whether the tunnel's messages are stored as events in the journal.
func (t *Tunnel[In, Out]) Kept() bool { return t.a.end.Kept() }

// Existed reports whether another caller was attached before.
func (t *Tunnel[In, Out]) Existed() bool { return t.a.existed }

// Receive yields the handler's messages, until the handler closes its direction or finishes. A message that cannot be
// decoded yields the error code invalid, and the loop may continue. Any other error ends the sequence.
func (t *Tunnel[In, Out]) Receive() iter.Seq2[Out, error] { return frames.Receive[Out](t.a.end) }

// Next returns the handler's next message, or io.EOF after the last.
func (t *Tunnel[In, Out]) Next() (Out, error) { return frames.Next[Out](t.a.end) }

// OnRestart lets the caller of a kept tunnel go on if a retried handler answers differently. The call that receives
// then calls discard, which must drop the last count messages that were received, and continues with the new answer.
// Without OnRestart, that call and all later ones fail with the error code broken.
func (t *Tunnel[In, Out]) OnRestart(discard func(count int)) { t.a.end.OnRestart(discard) }

// Confirm acknowledges the handler's messages up to the given number. The handler then no longer keeps them for
// resending; see TunnelOptions.Confirm.
func (t *Tunnel[In, Out]) Confirm(number uint64) { t.a.end.Confirm(number) }

// Send sends a message of up to 1 MiB. It waits only while earlier messages fill the flow-control window. It returns
// io.ErrClosedPipe after CloseSend, and if the tunnel has ended successfully.
func (t *Tunnel[In, Out]) Send(message In) error { return frames.Send(t.a.end, 0, message) }

// SendNumbered is Send for a message that may have been sent before, also by an earlier caller. The first message has
// the number 1. A message with a repeated number is dropped. Skipping a number fails with the error code invalid.
func (t *Tunnel[In, Out]) SendNumbered(number uint64, message In) error {
	if number == 0 {
		return event.Errorf(event.CodeInvalid, "message 0: the numbers of messages begin at 1")
	}
	return frames.Send(t.a.end, number, message)
}

// CloseSend tells the handler that the caller will send no more messages. The handler may go on sending.
func (t *Tunnel[In, Out]) CloseSend() error { return t.a.end.CloseSend() }

// Flush waits until all sent messages are committed, or until the tunnel has ended successfully. If the tunnel does not
// store its messages, Flush waits until the handler has received them.
//
// It returns the number of the last message, which an earlier caller may have sent. CloseSend counts as a message.
func (t *Tunnel[In, Out]) Flush() (uint64, error) { return t.a.end.Flush() }

// Reader returns the data of the handler's messages as a stream of bytes.
func (t *Tunnel[In, Out]) Reader() io.Reader { return t.a.end.Reader() }

// Writer returns a writer that sends bytes, in messages of up to 64 KiB. Its Close is CloseSend.
func (t *Tunnel[In, Out]) Writer() io.WriteCloser { return t.a.end.Writer() }

// SendFile sends the description of a file to the handler. Send the file's bytes afterwards.
func (t *Tunnel[In, Out]) SendFile(f schema.File) error { return t.a.end.SendFile(f) }

// File waits for the handler's first message. If the handler began with SendFile, File returns that
// description, else the zero File.
func (t *Tunnel[In, Out]) File() (schema.File, error) { return t.a.end.File() }

// Wait discards further messages until the tunnel has ended. It returns nil if the handler has finished,
// and its effects are committed.
func (t *Tunnel[In, Out]) Wait() error { return t.a.end.Wait() }

// Close is the caller's last call. After Detach or the tunnel's end it only frees the caller's memory.
//
// It leaves a kept tunnel like CloseSend, Flush and Detach, so the handler finishes all messages. Call Abort first
// if the input is incomplete. Any other tunnel is aborted, unless both directions have ended.
func (t *Tunnel[In, Out]) Close() error { return t.a.end.Close() }

// Abort ends the tunnel at once. The handler's context ends, and the messages that it has not committed are discarded.
// After Close, Detach or the tunnel's end it does nothing.
func (t *Tunnel[In, Out]) Abort() error { return t.a.end.Abort() }

// Detach leaves the tunnel open for AttachTunnel. If the tunnel stores its messages (see Kept), the handler
// continues. Otherwise the tunnel waits 60 s for a new caller. Messages that are not flushed may be lost.
func (t *Tunnel[In, Out]) Detach() { t.a.end.Detach() }
