package router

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
	requestOpen     = 0
	requestAnswered = 1
	requestExpired  = 2
)

// request is the state of a request. The stored layout is:
//
//	version | state | BE8 deadline | uvarint gather | uvarint count | uvarint positions …
//	text sender | 16 bytes holder | 16 bytes for each cluster that has declined
//
// The holder is the linked cluster that has claimed the request. It is omitted if no cluster has claimed or declined
// the request. An empty sender is then omitted too.
type request struct {
	state     byte
	deadline  int64 // when the request expires, in nanoseconds since 1970
	gather    int   // the number of expected responses
	responses []event.Position
	sender    string // the principal that sent the request
	claims
}

func (r *request) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, rowVersion, r.state), uint64(r.deadline))
	dst = binary.AppendUvarint(dst, uint64(r.gather))
	dst = binary.AppendUvarint(dst, uint64(len(r.responses)))
	for _, p := range r.responses {
		dst = binary.AppendUvarint(dst, uint64(p))
	}
	claimed := !r.holder.IsZero() || len(r.declined) > 0
	if r.sender != "" || claimed {
		dst = wire.AppendText(dst, r.sender)
	}
	if claimed {
		dst = append(dst, r.holder[:]...)
	}
	for _, cluster := range r.declined {
		dst = append(dst, cluster[:]...)
	}
	return dst
}

func parseRequest(row []byte) (request, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	q := request{state: r.Byte(), deadline: int64(r.BE8()), gather: int(r.Uvarint())}
	count := r.Uvarint()
	if count > uint64(r.Len()) {
		r.Fail()
		count = 0
	}
	q.responses = make([]event.Position, count)
	for i := range q.responses {
		q.responses[i] = event.Position(r.Uvarint())
	}
	if r.More() {
		q.sender = string(r.Text())
		if q.sender == "" && !r.More() {
			r.Fail()
		}
	}
	const idBytes = len(q.holder)
	if r.Len()%idBytes != 0 {
		r.Fail()
	}
	if r.More() {
		ids := r.Rest()
		q.holder = event.Epoch(ids)
		for id := range slices.Chunk(ids[idBytes:], idBytes) {
			q.declined = append(q.declined, event.Epoch(id))
		}
	}
	return q, r.Done(errRow, "request")
}

// getRequest reads the request at a position, false if there is none.
func getRequest(tx *core.Tx, position event.Position) (request, bool, error) {
	row, err := tx.Get(numberKey(kindRequest, uint64(position)))
	if row == nil || err != nil {
		return request{}, false, err
	}
	r, err := parseRequest(row)
	return r, err == nil, err
}

func putRequest(tx *core.Tx, position event.Position, r *request) {
	tx.Put(numberKey(kindRequest, uint64(position)), r.append(nil))
}

// viewRequest is like getRequest, but reads from a read-only view instead of a transaction.
func viewRequest(v *core.View, position event.Position) (request, bool, error) {
	row, err := v.Get(machineName, numberKey(kindRequest, uint64(position)))
	if row == nil || err != nil {
		return request{}, false, err
	}
	r, err := parseRequest(row)
	return r, err == nil, err
}
