package wire

import "google.golang.org/protobuf/encoding/protowire"

const (
	sendStream  protowire.Number = 1 // SendRequest
	sendEvent   protowire.Number = 2
	sendTimeout protowire.Number = 3
	sendCall    protowire.Number = 4
	sendGather  protowire.Number = 5
	sendOnce    protowire.Number = 6
	sendOrigin  protowire.Number = 7
	sendLink    protowire.Number = 8

	outcomePosition  protowire.Number = 1 // RequestOutcome
	outcomeState     protowire.Number = 2
	outcomeResponses protowire.Number = 3
	outcomeDeadline  protowire.Number = 4
	outcomeReplayed  protowire.Number = 5
	outcomeEpoch     protowire.Number = 6
)

// SendRequest is an edri.v1.SendRequest whose event stays encoded.
type SendRequest struct {
	Stream  string
	Event   []byte // encoded
	Timeout int64  // nanoseconds
	Call    bool
	Gather  uint32
	Once    []byte // encoded edri.v1.Once; nil: none
	// Origin and Link are set for a request from another cluster.
	Origin, Link string
}

// AppendSendRequest appends an encoded SendRequest.
func AppendSendRequest(dst []byte, r *SendRequest) []byte {
	if r.Stream != "" {
		dst = protowire.AppendTag(dst, sendStream, protowire.BytesType)
		dst = protowire.AppendString(dst, r.Stream)
	}
	dst = AppendMessage(dst, sendEvent, r.Event)
	dst = appendVarint(dst, sendTimeout, uint64(r.Timeout))
	if r.Call {
		dst = appendVarint(dst, sendCall, 1)
	}
	dst = appendVarint(dst, sendGather, uint64(r.Gather))
	if r.Once != nil {
		dst = AppendMessage(dst, sendOnce, r.Once)
	}
	if r.Origin != "" {
		dst = AppendMessage(AppendMessage(dst, sendOrigin, []byte(r.Origin)), sendLink, []byte(r.Link))
	}
	return dst
}

// Decode fills r from an encoded SendRequest. Its byte slices alias b.
func (r *SendRequest) Decode(b []byte) error {
	*r = SendRequest{}
	f := Walk(b)
	for f.Next() {
		if m, ok := f.Bytes(sendStream); ok {
			r.Stream = string(m)
		} else if m, ok := f.Bytes(sendEvent); ok {
			r.Event = m
		} else if v, ok := f.Varint(sendTimeout); ok {
			r.Timeout = int64(v)
		} else if v, ok := f.Varint(sendCall); ok {
			r.Call = v != 0
		} else if v, ok := f.Varint(sendGather); ok {
			r.Gather = uint32(v)
		} else if m, ok := f.Bytes(sendOnce); ok {
			r.Once = present(m)
		} else if m, ok := f.Bytes(sendOrigin); ok {
			r.Origin = string(m)
		} else if m, ok := f.Bytes(sendLink); ok {
			r.Link = string(m)
		}
	}
	return f.Err()
}

// RequestOutcome is a decoded edri.v1.RequestOutcome. Its byte slices alias the encoded
// message.
type RequestOutcome struct {
	Position  uint64
	State     uint64   // as in edri.v1.RequestOutcome.State
	Responses [][]byte // encoded RecordedEvents
	Deadline  int64    // nanoseconds since 1970
	Replayed  bool
	Epoch     []byte
}

// Encode returns the encoded RequestOutcome.
func (o *RequestOutcome) Encode() []byte {
	size := 32
	for _, r := range o.Responses {
		size += sizeBytes(outcomeResponses, len(r))
	}
	b := appendVarint(make([]byte, 0, size), outcomePosition, o.Position)
	b = appendVarint(b, outcomeState, o.State)
	for _, r := range o.Responses {
		b = AppendMessage(b, outcomeResponses, r)
	}
	b = appendVarint(b, outcomeDeadline, uint64(o.Deadline))
	if o.Replayed {
		b = appendVarint(b, outcomeReplayed, 1)
	}
	if len(o.Epoch) > 0 {
		b = AppendMessage(b, outcomeEpoch, o.Epoch)
	}
	return b
}

// Decode fills o from an encoded RequestOutcome.
func (o *RequestOutcome) Decode(b []byte) error {
	*o = RequestOutcome{}
	f := Walk(b)
	for f.Next() {
		if v, ok := f.Varint(outcomePosition); ok {
			o.Position = v
		} else if v, ok := f.Varint(outcomeState); ok {
			o.State = v
		} else if m, ok := f.Bytes(outcomeResponses); ok {
			o.Responses = append(o.Responses, m)
		} else if v, ok := f.Varint(outcomeDeadline); ok {
			o.Deadline = int64(v)
		} else if v, ok := f.Varint(outcomeReplayed); ok {
			o.Replayed = v != 0
		} else if m, ok := f.Bytes(outcomeEpoch); ok {
			o.Epoch = m
		}
	}
	return f.Err()
}
