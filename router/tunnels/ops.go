package tunnels

import (
	"crypto/sha256"
	"encoding/json"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/frames"
)

const (
	// defaultTimeout is how long a new tunnel waits for a handler. It must never change, because old Raft entries must
	// give the same results when they are applied again.
	defaultTimeout  = 30 * time.Second
	maxProblemBytes = 8 << 10
	maxMemberBytes  = 1 << 10
)

// openOp is a decoded edri.v1.OpenTunnel, with which a caller opens a tunnel or returns to it.
type openOp struct {
	keyHash, ticket  []byte
	stream, event    []byte
	typ              string
	kept, repeatable bool
	timeout          int64
}

func decodeOpen(b []byte) (openOp, error) {
	var o openOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.keyHash)
		case 2:
			f.SetBytes(&o.ticket)
		case 3:
			f.SetBytes(&o.stream)
		case 4:
			f.SetBytes(&o.event)
		case 5:
			f.SetBool(&o.kept)
		case 6:
			f.SetInt64(&o.timeout)
		case 7:
			f.SetString(&o.typ)
		case 8:
			f.SetBool(&o.repeatable)
		default:
			f.Unknown()
		}
	}
	if o.timeout == 0 {
		o.timeout = int64(defaultTimeout)
	}
	return o, f.Err()
}

func (m *machine) checkOpen(o openOp) error {
	switch {
	case len(o.keyHash) != sha256.Size:
		return event.Errorf(event.CodeInvalid, "key_hash has %d bytes: a SHA-256 has %d", len(o.keyHash), sha256.Size)
	case o.timeout < int64(time.Millisecond) || o.timeout > int64(maxAge):
		return event.Errorf(event.CodeInvalid, "timeout %v: must be between 1ms and %v", time.Duration(o.timeout), maxAge)
	case o.event == nil:
		return checkTicket(o.ticket)
	}
	h, err := event.CheckEncoded(o.event, m.router.Limits.EventData)
	if err != nil {
		return err
	}
	if string(h.Kind) != event.KindTunnel {
		return event.Errorf(event.CodeInvalid, "%s %q: must be %s", event.AttrKind, h.Kind, event.KindTunnel)
	}
	if err := event.CheckStream("stream", o.streamOf(&h)); err != nil {
		return err
	}
	if err := event.CheckUnreserved(o.streamOf(&h), h.Type); err != nil {
		return err
	}
	return checkTicket(o.ticket)
}

func (o *openOp) streamOf(h *event.Header) []byte {
	if len(o.stream) > 0 {
		return o.stream
	}
	return h.DefaultStream()
}

func checkTicket(ticket []byte) error {
	if len(ticket) != frames.TicketBytes {
		return event.Errorf(event.CodeInvalid, "ticket has %d bytes: it must be %d random bytes", len(ticket), frames.TicketBytes)
	}
	return nil
}

// attachOp is a decoded edri.v1.AttachTunnel, with which a member becomes a tunnel's handler.
type attachOp struct {
	subscription, member string
	position             event.Position
	token, ticket        []byte
}

func decodeAttach(b []byte) (attachOp, error) {
	var o attachOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.subscription)
		case 2:
			f.SetUint64((*uint64)(&o.position))
		case 3:
			f.SetBytes(&o.token)
		case 4:
			f.SetBytes(&o.ticket)
		case 5:
			f.SetString(&o.member)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// settle returns the edri.v1.Settle that acknowledges the delivery of the tunnel's opening event.
func (o *attachOp) settle() []byte {
	b := wire.AppendUint(wire.AppendBytes(nil, 1, o.subscription), 2, uint64(o.position))
	return wire.AppendBytes(b, 3, o.token)
}

func (m *machine) checkAttach(o attachOp) error {
	if err := m.routing.Check(ops.Settle, o.settle()); err != nil {
		return err
	}
	return checkTicket(o.ticket)
}

func checkWrite(w frames.Write) error {
	check := (*frames.Frame).CheckInput
	if w.Handler {
		check = (*frames.Frame).Check
	}
	for i := range w.Frames {
		if err := check(&w.Frames[i]); err != nil {
			return err
		}
	}
	switch {
	case !w.Handler && (w.Verb != 0 && w.Verb != frames.Abort || w.Mark != frames.Mark{}):
		return event.Errorf(event.CodeInvalid, "a caller has no mark, and ends a tunnel only by ABORT")
	case w.Delay < 0 || w.Delay > maxAge:
		return event.Errorf(event.CodeInvalid, "delay %v: must be between 0 and %v", w.Delay, maxAge)
	case w.Verb == frames.Problem && len(w.Reason) > maxProblemBytes:
		return event.TooLarge("problem in bytes", int64(len(w.Reason)), maxProblemBytes)
	case w.Verb == frames.Problem && !json.Valid([]byte(w.Reason)):
		return event.Errorf(event.CodeInvalid, "the problem is not JSON")
	case w.KeyHash != nil && (w.Handler || w.Ticket != nil || w.Batch != 0):
		return event.Errorf(event.CodeInvalid, "key_hash is for a caller without a ticket and a batch")
	case w.KeyHash != nil:
		return nil
	case w.Batch == 0:
		return event.Errorf(event.CodeInvalid, "batch 0: batches begin at 1")
	}
	return checkTicket(w.Ticket)
}

// closeOp is a decoded edri.v1.CloseTunnel, with which an operator ends a tunnel.
type closeOp struct {
	id     event.Position
	reason string
}

func decodeClose(b []byte) (closeOp, error) {
	var o closeOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&o.id))
		case 2:
			f.SetString(&o.reason)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// loseOp is the leader's report that a tunnel's caller or handler stayed disconnected for too long. It has no effect if
// that client has been replaced meanwhile.
//
// The leader also reports the handler as gone if a tunnel waits for a new handler, but will get no further attempt.
//
// The protobuf fields are:
//
//	1 id, 2 is handler, 3 attachment, 4 reason
type loseOp struct {
	id         event.Position
	handler    bool
	attachment uint64
	reason     string
}

func (o *loseOp) encode() []byte {
	b := wire.AppendBool(wire.AppendUint(nil, 1, uint64(o.id)), 2, o.handler)
	return wire.AppendBytes(wire.AppendUint(b, 3, o.attachment), 4, o.reason)
}

func decodeLose(b []byte) (loseOp, error) {
	var o loseOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&o.id))
		case 2:
			f.SetBool(&o.handler)
		case 3:
			f.SetUint64(&o.attachment)
		case 4:
			f.SetString(&o.reason)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
