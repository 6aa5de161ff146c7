package routerop

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// MaxTimeout is how long a request can stay open.
const MaxTimeout = 30 * 24 * time.Hour

const (
	minTimeout     = time.Millisecond
	defaultTimeout = 30 * time.Second
	maxGather      = 1000
)

// Send is a decoded edri.v1.SendRequest. If the sender waits for a response, Send.Call is true. Only the leader
// reads that flag, before it appends the operation to the Raft log.
type Send struct {
	Stream  []byte
	Event   []byte
	Timeout int64
	Call    bool
	Gather  int
	Once    *Once // nil: no idempotency key
	// These fields are set for a request from another cluster. They name the clusters that it came through (see package
	// origin), and the link over which it arrived.
	Origin string
	Link   []byte
}

// DecodeSend decodes the operation send_request.
func DecodeSend(b []byte) (Send, error) {
	var o Send
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Stream)
		case 2:
			f.SetBytes(&o.Event)
		case 3:
			f.SetInt64(&o.Timeout)
		case 4:
			f.SetBool(&o.Call)
		case 5:
			f.SetInt(&o.Gather)
		case 6:
			setOnce(&f, &o.Once)
		case 7:
			f.SetString(&o.Origin)
		case 8:
			f.SetBytes(&o.Link)
		default:
			f.Unknown()
		}
	}
	if o.Once != nil {
		o.Once.Forwarded = o.Origin != ""
	}
	// These defaults must never change, because the results of log entries depend on them.
	if o.Timeout == 0 {
		o.Timeout = int64(defaultTimeout)
	}
	if o.Gather == 0 {
		o.Gather = 1
	}
	return o, f.Err()
}

// CheckSend validates the operation send_request.
func CheckSend(o Send, limits *event.Limits) error {
	switch timeout := time.Duration(o.Timeout); {
	case timeout < minTimeout || timeout > MaxTimeout:
		return event.Errorf(event.CodeInvalid, "timeout %v is not within %v and %v", timeout, minTimeout, MaxTimeout)
	case o.Gather > maxGather:
		return event.TooLarge("responses to gather", int64(o.Gather), maxGather)
	}
	if o.Once != nil {
		if err := CheckOnce(*o.Once); err != nil {
			return err
		}
	}
	if err := checkForwarded(&o); err != nil {
		return err
	}
	return checkEvent(limits, o.Stream, o.Event, event.KindRequest)
}

// Respond is a decoded edri.v1.Respond, which answers a request.
type Respond struct {
	Request event.Position
	Stream  []byte
	Event   []byte
}

// DecodeRespond decodes the operation respond.
func DecodeRespond(b []byte) (Respond, error) {
	var o Respond
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&o.Request))
		case 2:
			f.SetBytes(&o.Stream)
		case 3:
			f.SetBytes(&o.Event)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckRespond validates the operation respond.
func CheckRespond(o Respond, limits *event.Limits) error {
	if o.Request == 0 {
		return event.Errorf(event.CodeInvalid, "request 0: the first position is 1")
	}
	return checkEvent(limits, o.Stream, o.Event, event.KindResponse)
}

// checkEvent validates an encoded event and its stream. The event must have the given kind.
func checkEvent(limits *event.Limits, stream, encoded []byte, kind string) error {
	if encoded == nil {
		return event.Errorf(event.CodeInvalid, "a %s without an event", kind)
	}
	h, err := event.CheckEncoded(encoded, limits.EventData)
	if err != nil {
		return err
	}
	if string(h.Kind) != kind {
		return event.Errorf(event.CodeInvalid, "%s %q: must be %s", event.AttrKind, h.Kind, kind)
	}
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if err := event.CheckStream("stream", stream); err != nil {
		return err
	}
	return event.CheckUnreserved(stream, h.Type)
}
