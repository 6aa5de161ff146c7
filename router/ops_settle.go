package router

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// These are the results that a member can report for a delivery: success (ack), retry (nak), make it a dead letter
// (park), or pass over the event (skip). The numbers match edri.v1.Settle.Verb.
const (
	verbAck  = 0
	verbNak  = 1
	verbPark = 2
	verbSkip = 3
)

// verbLost marks an attempt whose member never reported a result. Clients cannot send it.
const verbLost = 4

const (
	maxDelay = 7 * 24 * time.Hour

	minTimeout     = time.Millisecond
	maxTimeout     = 30 * 24 * time.Hour
	defaultTimeout = 30 * time.Second
	maxGather      = 1000
)

// settleOp is a decoded edri.v1.Settle, with which a member reports the result of a delivery.
type settleOp struct {
	name     []byte
	position event.Position
	token    []byte
	verb     int
	reason   []byte
	delay    int64
	delayed  bool // true if the member has given a retry delay, even a delay of 0
}

// fails reports whether the member's result counts as a failed attempt.
func (o *settleOp) fails() bool { return o.verb == verbNak || o.verb == verbPark }

// sendOp is a decoded edri.v1.SendRequest. If the sender waits for a response, sendOp.call is true. Only the leader
// reads that flag, before it appends the operation to the Raft log.
type sendOp struct {
	stream  []byte
	event   []byte
	timeout int64
	call    bool
	gather  int
	once    *onceOp // nil: no idempotency key
	// These fields are set for a request from another cluster. They name the clusters that it came through (see package
	// origin), and the link over which it arrived.
	origin string
	link   []byte
}

// respondOp is a decoded edri.v1.Respond, which answers a request.
type respondOp struct {
	request event.Position
	stream  []byte
	event   []byte
}

func decodeSettle(b []byte) (settleOp, error) {
	var o settleOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetUint64((*uint64)(&o.position))
		case 3:
			f.SetBytes(&o.token)
		case 4:
			f.SetInt(&o.verb)
		case 5:
			f.SetBytes(&o.reason)
		case 6:
			f.SetInt64(&o.delay)
			o.delayed = true
		default:
			f.Unknown()
		}
	}
	if o.verb > verbSkip {
		f.Failf("unknown verb %d", o.verb)
	}
	return o, f.Err()
}

func decodeSend(b []byte) (sendOp, error) {
	var o sendOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.stream)
		case 2:
			f.SetBytes(&o.event)
		case 3:
			f.SetInt64(&o.timeout)
		case 4:
			f.SetBool(&o.call)
		case 5:
			f.SetInt(&o.gather)
		case 6:
			setOnce(&f, &o.once)
		case 7:
			f.SetString(&o.origin)
		case 8:
			f.SetBytes(&o.link)
		default:
			f.Unknown()
		}
	}
	if o.once != nil {
		o.once.forwarded = o.origin != ""
	}
	// These defaults must never change, because the results of log entries depend on them.
	if o.timeout == 0 {
		o.timeout = int64(defaultTimeout)
	}
	if o.gather == 0 {
		o.gather = 1
	}
	return o, f.Err()
}

func decodeRespond(b []byte) (respondOp, error) {
	var o respondOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&o.request))
		case 2:
			f.SetBytes(&o.stream)
		case 3:
			f.SetBytes(&o.event)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
