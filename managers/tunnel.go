package managers

import (
	"context"
	"io"
	"iter"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

// HandleTunnel makes h the manager's handler of tunnels of a type. An empty type stands for all types
// without a handler; the manager then skips events that open no tunnel.
//
// Each call of h has its own goroutine, outside Config.Concurrency and Config.Timeout. Its context ends
// when the tunnel does, or Config.Grace after the context of Run. What h returns decides the outcome:
//
//   - nil ends the tunnel well, and commits EffectsFrom(ctx) with the end.
//   - A *Problem ends it with that problem.
//   - Reject gives it up: the opening event goes to the dead letters.
//   - After any other error or a panic, a kept tunnel gets another attempt, as an event does. A live
//     tunnel is broken, unless h has sent nothing and the caller can send its input again.
//
// The next attempt of a kept tunnel begins at the last mark, which Commit sets. It receives the input after the mark
// again. A handler that greets its caller asks Resumed first.
//
// The attempt's replies are compared with those that were sent after the mark. The caller gets no reply twice. If they
// differ, the caller is told that the answer starts again.
func HandleTunnel[In, Out any](m *Manager, typ schema.Tunnel[In, Out], h func(context.Context, *Tunnel[In, Out]) error) {
	switch {
	case h == nil:
		m.noteNil(string(typ))
		return
	case typ == "" && m.tunnels[""] != nil:
		m.note(event.Errorf(event.CodeInvalid, "two handlers serve the tunnels of all types; register only one"))
		return
	case typ != "" && !m.claim(string(typ)):
		return
	}
	m.tunnels[string(typ)] = typedTunnelHandler(h)
}

func typedTunnelHandler[In, Out any](h func(context.Context, *Tunnel[In, Out]) error) tunnelHandler {
	return func(ctx context.Context, s *served) error {
		t := &Tunnel[In, Out]{served: s}
		if d := s.delivery; len(d.Data) > 0 {
			var err error
			if t.first, err = frames.Decode[In](frames.FrameOf(d.DataContentType, d.Data)); err != nil {
				return park(event.Errorf(event.CodeInvalid, "the opening event: %s", event.AsError(err).Message))
			}
		}
		if err := s.end.Compare(); err != nil {
			return err
		}
		return h(ctx, t)
	}
}

// Tunnel is the handler's end of a tunnel. A lost connection, node or leader does not interrupt it. One
// goroutine may receive while others send. When the handler's context ends, all calls return its cause.
type Tunnel[In, Out any] struct {
	*served
	first In
}

// First returns the data of the opening event. DeliveryFrom returns the whole event.
func (t *Tunnel[In, Out]) First() In { return t.first }

// Kept reports whether the messages are events in the history.
func (t *Tunnel[In, Out]) Kept() bool { return t.end.Kept() }

// Receive yields the caller's messages, until the caller closes its direction. After a message that cannot
// be decoded (invalid) the loop may go on. Any other error is the last.
//
// In a kept tunnel, pass a message's effects to Commit. A retry would lose them in EffectsFrom(ctx), so Commit refuses that.
func (t *Tunnel[In, Out]) Receive() iter.Seq2[In, error] {
	return func(yield func(In, error) bool) {
		t.end.MarkLateReplies()
		t.beginReceive()
		defer t.endReceive()
		for message, err := range frames.Receive[In](t.end) {
			t.endReceive()
			if !yield(message, err) {
				return
			}
			t.end.MarkLateReplies()
			t.beginReceive()
		}
	}
}

// Next returns the caller's next message, or io.EOF after the last.
func (t *Tunnel[In, Out]) Next() (In, error) {
	t.end.MarkLateReplies()
	t.beginReceive()
	defer t.endReceive()
	return frames.Next[In](t.end)
}

// Received returns the number of the last message that this attempt has received, or 0. It is for CommitThrough.
func (t *Tunnel[In, Out]) Received() uint64 { return t.end.Received() }

// Send sends a message of up to 1 MiB. It waits only while earlier messages fill the window.
//
// In a kept tunnel, send a message's replies before its commit, or pass them to it. Send refuses a later reply, because
// a retry could not repeat it. The tunnel is then given up, as after Reject.
func (t *Tunnel[In, Out]) Send(message Out) error {
	if err := t.guard.checkReply(); err != nil {
		return err
	}
	return frames.Send(t.end, 0, message)
}

// CloseSend ends the handler's direction. The caller may go on sending.
func (t *Tunnel[In, Out]) CloseSend() error { return t.end.CloseSend() }

// Flush waits until all messages so far are committed, or taken by a live tunnel's caller.
func (t *Tunnel[In, Out]) Flush() error {
	_, err := t.end.Flush()
	return err
}

// Commit commits effects, unless another attempt has the tunnel by now (stale_token). In a kept tunnel the
// same commit marks the received message as handled, and writes all output with the messages out. So
// each message has its effect once. In a live tunnel, out is sent after the commit.
//
// If the effects are refused, there is no mark and out is not sent. The tunnel goes on. So pass a reply that
// depends on a conditional write as out, and not to Send.
//
// The attempt fails if the commit would mark several messages. Use CommitThrough then.
func (t *Tunnel[In, Out]) Commit(effects Effects, out ...Out) (err error) {
	through := uint64(frames.All)
	if t.Kept() {
		if through, err = t.end.OnlyOpen(); err != nil {
			return err
		}
	}
	return t.guardCommit(through, func() error { return t.commitThrough(through, effects, out...) })
}

// CommitThrough is Commit for a handler that reads ahead, or handles several messages at once. It marks only the
// messages up to a number, which Received has returned.
func (t *Tunnel[In, Out]) CommitThrough(number uint64, effects Effects, out ...Out) error {
	if received := t.Received(); number > received {
		return event.Errorf(event.CodeInvalid, "commit through message %d: the last message that the handler has received is %d", number, received)
	}
	return t.guardCommit(number, func() error { return t.commitThrough(number, effects, out...) })
}

func (t *Tunnel[In, Out]) commitThrough(number uint64, effects Effects, out ...Out) error {
	encoded := make([]frames.Frame, len(out))
	for i := range out {
		var err error
		if encoded[i], err = frames.Encode(out[i]); err != nil {
			return err
		}
	}
	return t.commit(number, effects, encoded)
}

// Resumed reports whether this attempt begins after a mark. Do not send again what came before the mark,
// such as a greeting: it would be taken for the output after the mark.
func (t *Tunnel[In, Out]) Resumed() bool {
	return t.end.Resumed()
}

// Continue keeps the replies of earlier attempts, and stops the comparison. It returns how many
// messages the caller has got from earlier attempts since the last mark. Call it before the first Send.
func (t *Tunnel[In, Out]) Continue() (sent int) { return t.end.Continue() }

// Reader returns the data of the caller's messages as a stream of bytes. It sets no marks, and Commit also
// marks a message that is read only in part.
func (t *Tunnel[In, Out]) Reader() io.Reader { return guardedReader{t.served, t.end.Reader()} }

// Writer returns a writer that sends bytes, in messages of up to 64 KiB. Its Close is CloseSend. In a
// further attempt it compares bytes, not messages.
func (t *Tunnel[In, Out]) Writer() io.WriteCloser { return t.end.Writer() }

// SendFile describes the bytes that follow. The gateway serves them as a download with this name and type.
func (t *Tunnel[In, Out]) SendFile(f schema.File) error { return t.end.SendFile(f) }

// File waits for the caller's first message. If the caller began with SendFile, File returns that
// description, else the zero File.
func (t *Tunnel[In, Out]) File() (schema.File, error) { return t.end.File() }
