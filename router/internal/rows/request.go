package rows

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// A request is open until it has all its responses (answered) or its deadline passes (expired). The numbers match
// edri.v1.RequestOutcome.State.
const (
	RequestOpen     = 0
	RequestAnswered = 1
	RequestExpired  = 2
)

// Request is the state of a request. The stored layout is:
//
//	version | state | BE8 deadline | uvarint gather | uvarint count | uvarint positions …
//	text sender | 16 bytes holder | 16 bytes for each cluster that has declined
//
// The holder is the linked cluster that has claimed the request. It is omitted if no cluster has claimed or declined
// the request. An empty sender is then omitted too.
type Request struct {
	State     byte
	Deadline  int64 // when the request expires, in nanoseconds since 1970
	Gather    int   // the number of expected responses
	Responses []event.Position
	Sender    string // the principal that sent the request
	Claims
}

func (r *Request) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, Version, r.State), uint64(r.Deadline))
	dst = binary.AppendUvarint(dst, uint64(r.Gather))
	dst = binary.AppendUvarint(dst, uint64(len(r.Responses)))
	for _, p := range r.Responses {
		dst = binary.AppendUvarint(dst, uint64(p))
	}
	claimed := !r.Holder.IsZero() || len(r.Declined) > 0
	if r.Sender != "" || claimed {
		dst = wire.AppendText(dst, r.Sender)
	}
	if claimed {
		dst = append(dst, r.Holder[:]...)
	}
	for _, cluster := range r.Declined {
		dst = append(dst, cluster[:]...)
	}
	return dst
}

// ParseRequest decodes the row of a request.
func ParseRequest(row []byte) (Request, error) {
	r := wire.ReadRow(row)
	r.Version(Version)
	q := Request{State: r.Byte(), Deadline: int64(r.BE8()), Gather: int(r.Uvarint())}
	count := r.Uvarint()
	if count > uint64(r.Len()) {
		r.Fail()
		count = 0
	}
	q.Responses = make([]event.Position, count)
	for i := range q.Responses {
		q.Responses[i] = event.Position(r.Uvarint())
	}
	if r.More() {
		q.Sender = string(r.Text())
		if q.Sender == "" && !r.More() {
			r.Fail()
		}
	}
	const idBytes = len(q.Holder)
	if r.Len()%idBytes != 0 {
		r.Fail()
	}
	if r.More() {
		ids := r.Rest()
		q.Holder = event.Epoch(ids)
		for id := range slices.Chunk(ids[idBytes:], idBytes) {
			q.Declined = append(q.Declined, event.Epoch(id))
		}
	}
	return q, r.Done(ErrCorrupt, "request")
}

// GetRequest reads the request at a position, false if there is none.
func GetRequest(tx *core.Tx, position event.Position) (Request, bool, error) {
	row, err := tx.Get(NumberKey(KindRequest, uint64(position)))
	if row == nil || err != nil {
		return Request{}, false, err
	}
	r, err := ParseRequest(row)
	return r, err == nil, err
}

// PutRequest stores a request.
func PutRequest(tx *core.Tx, position event.Position, r *Request) {
	tx.Put(NumberKey(KindRequest, uint64(position)), r.append(nil))
}

// ViewRequest is like GetRequest, but reads from a read-only view instead of a transaction.
func ViewRequest(v *core.View, position event.Position) (Request, bool, error) {
	row, err := v.Get(Table, NumberKey(KindRequest, uint64(position)))
	if row == nil || err != nil {
		return Request{}, false, err
	}
	r, err := ParseRequest(row)
	return r, err == nil, err
}

// maxDeclined is how many clusters may decline a request. After that no cluster gets it.
const maxDeclined = 64

// Claims records which linked cluster has the sole right to handle a request, and which clusters have declined it.
type Claims struct {
	Holder   event.Epoch // the cluster that may have begun to handle the request, or zero if there is none
	Declined []event.Epoch
}

// Allows reports whether the request may be forwarded to the given cluster.
func (c *Claims) Allows(cluster event.Epoch) bool {
	if !c.Holder.IsZero() {
		return cluster == c.Holder && !slices.Contains(c.Declined, cluster)
	}
	return len(c.Declined) < maxDeclined && !slices.Contains(c.Declined, cluster)
}

// Unanswered marks a request that has become a dead letter while its caller still waits. The stored layout is:
//
//	version | uvarint id of the subscription that gave it up last
//
// The row is written in the same commit as the dead letter, so it survives crashes and leader changes. Only the
// leader knows whether another subscription may still answer. Once none can, the leader proposes an error response,
// which deletes the row. The id is 0 for an attempt that must not reach a handler (call.go).
type Unanswered struct{ ID uint64 }

// Append appends the stored form to dst.
func (u Unanswered) Append(dst []byte) []byte {
	return binary.AppendUvarint(append(dst, Version), u.ID)
}

// ParseUnanswered decodes the row of a request that was given up.
func ParseUnanswered(row []byte) (Unanswered, error) {
	r := wire.ReadRow(row)
	r.Version(Version)
	u := Unanswered{ID: r.Uvarint()}
	return u, r.Done(ErrCorrupt, "request without an answer")
}

// UnansweredKey returns the row key of a request that was given up.
func UnansweredKey(p event.Position) []byte { return NumberKey(KindUnanswered, uint64(p)) }
