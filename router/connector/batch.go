package connector

import (
	"encoding/binary"
	"iter"

	"github.com/klauspost/compress/s2"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/links"
)

const (
	// maxBatchEvents is one less than a commit's limit of operations, because the commit needs one operation to record
	// the link's progress.
	maxBatchEvents = 999
	// fullBatchBytes is the size at which a batch takes no more events. The last event may make the batch larger, but
	// not larger than maxBatchBytes.
	fullBatchBytes = 256 << 10
	maxBatchBytes  = 2 << 20
)

// batch is a group of events that a link copies together. It has the events that the link selects from the positions
// (from, to] of the source cluster.
type batch struct {
	from, to event.Position
	end      event.Position // the source's last position
	stamp    int64          // the commit time of the source's last event
	gap      event.Position // the position up to which retention deleted uncopied events, or 0
	skipped  *edriv1.LinkRefusal
	count    int
	// rows holds the encoded events. The layout of each is: position (uvarint), stamp (uvarint), stream, origin, event.
	// The last three have a length prefix. The origin names the clusters that the event has come from, as the
	// destination will store it.
	rows []byte
	// This is the size of the events after compression. It is set when the batch is sent or received.
	sent int
}

// entry is one event of a batch. Its slices share memory with batch.rows.
type entry struct {
	position              event.Position
	stamp                 int64
	stream, origin, event []byte
}

func (b *batch) add(position event.Position, stamp int64, stream string, origin, encoded []byte) {
	b.rows = binary.AppendUvarint(binary.AppendUvarint(b.rows, uint64(position)), uint64(stamp))
	b.rows = wire.AppendText(wire.AppendText(wire.AppendText(b.rows, stream), origin), encoded)
	b.count++
}

func readEntry(r *wire.Row) entry {
	return entry{event.Position(r.Uvarint()), int64(r.Uvarint()), r.Text(), r.Text(), r.Text()}
}

func (b *batch) entries() iter.Seq[entry] {
	return func(yield func(entry) bool) {
		for r := wire.ReadRow(b.rows); r.More() && yield(readEntry(&r)); {
		}
	}
}

// first returns the first event, a zero entry if there is none.
func (b *batch) first() entry {
	r := wire.ReadRow(b.rows)
	return readEntry(&r)
}

// catchesUp reports whether the batch is part of a backlog: it has events, and the source's journal continues after it.
func (b *batch) catchesUp() bool { return b.count > 0 && b.to < b.end }

// split returns a batch with the first n events, and a batch with the remaining events. The second batch is nil if no
// events remain.
func (b *batch) split(n int) (head, rest *batch) {
	if n >= b.count {
		return b, nil
	}
	r := wire.ReadRow(b.rows)
	for range n {
		readEntry(&r)
	}
	size := len(b.rows) - r.Len()
	at := readEntry(&r).position - 1
	sent := b.sent * size / len(b.rows)
	return &batch{from: b.from, to: at, end: b.end, stamp: b.stamp, gap: b.gap, count: n, rows: b.rows[:size], sent: sent},
		&batch{from: at, to: b.to, end: b.end, stamp: b.stamp, count: b.count - n, rows: b.rows[size:], sent: b.sent - sent}
}

// message compresses the batch into a message. For a slow network (narrow), it uses a slower but stronger compression.
func (b *batch) message(narrow bool) *edriv1.LinkBatch {
	m := &edriv1.LinkBatch{From: uint64(b.from), To: uint64(b.to), End: uint64(b.end), Stamp: b.stamp, Gap: uint64(b.gap), Skipped: b.skipped}
	switch {
	case b.count == 0:
	case narrow:
		//lint:ignore SA1019 Links send S2.
		m.Events = s2.EncodeBetter(nil, b.rows)
	default:
		//lint:ignore SA1019 Links send S2.
		m.Events = s2.Encode(nil, b.rows)
	}
	b.sent = len(m.Events)
	return m
}

var errBatch = event.Errorf(event.CodeInvalid, "a batch of the link is malformed")

// parseBatch decodes the result of batch.message. It validates the input, which comes from another cluster.
func parseBatch(m *edriv1.LinkBatch) (*batch, error) {
	b := &batch{
		from: event.Position(m.GetFrom()), to: event.Position(m.GetTo()), end: event.Position(m.GetEnd()),
		stamp: m.GetStamp(), gap: event.Position(m.GetGap()), skipped: m.GetSkipped(), sent: len(m.GetEvents()),
	}
	if b.sent == 0 {
		return b, nil
	}
	size, err := s2.DecodedLen(m.Events)
	if err != nil || size > maxBatchBytes {
		return nil, errBatch
	}
	if b.rows, err = s2.Decode(nil, m.Events); err != nil {
		return nil, errBatch
	}
	r := wire.ReadRow(b.rows)
	for last := b.from; r.More(); b.count++ {
		e := readEntry(&r)
		if e.position <= last || e.position > b.to || len(e.stream) == 0 || b.count == maxBatchEvents {
			return nil, errBatch
		}
		last = e.position
	}
	return b, r.Done(errBatch, "rows")
}

// These are protobuf field numbers of edri.v1.Commit and edri.v1.Append.
const (
	fieldOps    = 7
	fieldStream = 1
	fieldEvent  = 4
)

// commit returns an encoded edri.v1.Commit for the destination cluster. The commit appends the batch's events, and
// records how far the link has copied. The source cluster is identified by its epoch.
func (b *batch) commit(link string, source event.Epoch, prefix string) []byte {
	receive := links.Receive{Link: link, Epoch: source, From: b.from, To: b.to, Stamp: b.stamp, Gap: b.gap, Origins: make([]string, 0, b.count)}
	if s := b.skipped; s != nil {
		receive.Skipped = links.Skipped{Position: event.Position(s.Position), Source: s.Source, ID: s.Id, Reason: s.Reason}
	}
	for e := range b.entries() {
		receive.Origins = append(receive.Origins, string(e.origin))
	}
	number, body := links.Encode(&receive)
	commit := make([]byte, 0, len(body)+len(b.rows)+b.count*len(prefix)+16)
	commit = append(beginField(commit, fieldOps, fieldSize(number, len(body))), wire.AppendMessage(nil, number, body)...)
	for e := range b.entries() {
		stream := len(prefix) + len(e.stream)
		size := fieldSize(fieldStream, stream) + fieldSize(fieldEvent, len(e.event))
		commit = beginField(beginField(commit, fieldOps, fieldSize(ops.Append, size)), ops.Append, size)
		commit = append(append(beginField(commit, fieldStream, stream), prefix...), e.stream...)
		commit = wire.AppendMessage(commit, fieldEvent, e.event)
	}
	return commit
}

// beginField appends the tag and the length of a protobuf field. The caller then appends the field's content.
func beginField(dst []byte, number uint32, size int) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(number)<<3|2), uint64(size))
}

func fieldSize(number uint32, size int) int {
	var head [2 * binary.MaxVarintLen64]byte
	return len(beginField(head[:0], number, size)) + size
}
