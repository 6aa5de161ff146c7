package log

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"strings"
	"unsafe"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// Record is one event with its place in the history.
type Record struct {
	Position event.Position
	Revision event.Revision
	// Stamp is when the event was committed, in nanoseconds since 1970.
	Stamp int64
	// Stream and Event, the encoded CloudEvent, must not be modified. In a
	// record that a Reader returned they, Actor and Origin alias the file, and live as long
	// as the Reader says; see Clone.
	Stream string
	Event  []byte
	// Actor is the principal who had the event appended, Cause the position of the event whose
	// delivery the same commit settled. Empty and 0: nothing is known.
	Actor string
	Cause event.Position
	// Origin says from which clusters the event came, see package origin. Empty: it was appended here.
	Origin string
	// Roll says that the record is the first of its segment. Mark.Add sets it;
	// in a record that was read it is always false.
	Roll bool
	// erased says that only position, revision, stamp and stream are left. No reader returns
	// such a record.
	erased bool
}

var (
	errRecord = errors.New("malformed record")
	errField  = fmt.Errorf("a record has a field that only newer versions know: %w", store.ErrFormat)
)

// A record in its chunk; the position follows from its place there:
//
//	uvarint n | stamp, 8 bytes little endian | uvarint revision | uvarint length, stream | event
//	          |<------------------------------- n bytes ------------------------------------->|
//
// Revisions begin at 1. In a segment of version 2 a 0 in the place of the revision says that
// fields come before it, which stand beside the event:
//
//	… | 0 | uvarint length, fields | uvarint revision | …
//	field    uvarint tag | uvarint length, value
//
// A reader passes over a field of an even tag that it does not know. An odd tag changes what
// the record means, so a reader that does not know it refuses the record. An erased record has
// the field fieldErased, empty, no other, and no event.
func appendRecord(dst []byte, r *Record) []byte {
	dst = binary.AppendUvarint(dst, uint64(r.bodySize()))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(r.Stamp))
	if r.hasFields() {
		dst = r.appendFields(dst)
	}
	dst = binary.AppendUvarint(dst, uint64(r.Revision))
	dst = binary.AppendUvarint(dst, uint64(len(r.Stream)))
	dst = append(dst, r.Stream...)
	return append(dst, r.Event...)
}

const (
	fieldErased = 1 // empty
	fieldActor  = 2 // the principal
	fieldCause  = 4 // uvarint position
	fieldOrigin = 6 // see package origin
)

func (r *Record) hasFields() bool { return r.Actor != "" || r.Cause != 0 || r.Origin != "" }

// fieldsSize is the length of the fields alone.
func (r *Record) fieldsSize() (n int) {
	if r.Actor != "" {
		n += 1 + uvarintSize(uint64(len(r.Actor))) + len(r.Actor)
	}
	if r.Cause != 0 {
		n += 2 + uvarintSize(uint64(r.Cause))
	}
	if r.Origin != "" {
		n += 1 + uvarintSize(uint64(len(r.Origin))) + len(r.Origin)
	}
	return n
}

// appendFields appends the sign that fields follow, and the fields.
func (r *Record) appendFields(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, 0), uint64(r.fieldsSize()))
	if r.Actor != "" {
		dst = binary.AppendUvarint(append(dst, fieldActor), uint64(len(r.Actor)))
		dst = append(dst, r.Actor...)
	}
	if r.Cause != 0 {
		dst = append(dst, fieldCause, byte(uvarintSize(uint64(r.Cause))))
		dst = binary.AppendUvarint(dst, uint64(r.Cause))
	}
	if r.Origin != "" {
		dst = binary.AppendUvarint(append(dst, fieldOrigin), uint64(len(r.Origin)))
		dst = append(dst, r.Origin...)
	}
	return dst
}

// appendErased appends r without its event.
func appendErased(dst []byte, r *Record) []byte {
	const fields = "\x00\x02\x01\x00" // no revision yet | 2 bytes of fields: | fieldErased | 0 bytes
	n := 8 + len(fields) + uvarintSize(uint64(r.Revision)) + uvarintSize(uint64(len(r.Stream))) + len(r.Stream)
	dst = binary.AppendUvarint(dst, uint64(n))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(r.Stamp))
	dst = append(dst, fields...)
	dst = binary.AppendUvarint(dst, uint64(r.Revision))
	dst = binary.AppendUvarint(dst, uint64(len(r.Stream)))
	return append(dst, r.Stream...)
}

// decode reads the n bytes of a record into r. Stream and Event alias b; the
// position is the caller's to set.
func (r *Record) decode(b []byte) error {
	if len(b) < 8 {
		return errRecord
	}
	*r = Record{Stamp: int64(binary.LittleEndian.Uint64(b))}
	b = b[8:]
	revision, n := binary.Uvarint(b)
	if n <= 0 {
		return errRecord
	}
	b = b[n:]
	if revision == 0 {
		var err error
		if revision, b, err = r.decodeFields(b); err != nil {
			return err
		}
	}
	length, n := binary.Uvarint(b)
	if n <= 0 || length > uint64(len(b)-n) {
		return errRecord
	}
	b = b[n:]
	r.Revision = event.Revision(revision)
	r.Stream = unsafe.String(unsafe.SliceData(b), int(length))
	r.Event = b[length:len(b):len(b)]
	return nil
}

// decodeFields reads the fields of a record, which alias b, and returns the revision after them.
func (r *Record) decodeFields(b []byte) (revision uint64, rest []byte, err error) {
	fields, rest, err := cutFrame(b)
	if err != nil {
		return 0, nil, err
	}
	for len(fields) > 0 {
		tag, n := binary.Uvarint(fields)
		if n <= 0 {
			return 0, nil, errRecord
		}
		var value []byte
		if value, fields, err = cutFrame(fields[n:]); err != nil {
			return 0, nil, err
		}
		switch {
		case tag == fieldErased:
			r.erased = true
		case tag == fieldActor:
			r.Actor = unsafe.String(unsafe.SliceData(value), len(value))
		case tag == fieldCause:
			cause, n := binary.Uvarint(value)
			if n != len(value) || cause == 0 {
				return 0, nil, errRecord
			}
			r.Cause = event.Position(cause)
		case tag == fieldOrigin:
			r.Origin = unsafe.String(unsafe.SliceData(value), len(value))
		case tag%2 == 1:
			return 0, nil, errField
		}
	}
	revision, n := binary.Uvarint(rest)
	if n <= 0 || revision == 0 {
		return 0, nil, errRecord
	}
	return revision, rest[n:], nil
}

// cutFrame splits the first length-prefixed record off b.
func cutFrame(b []byte) (body, rest []byte, err error) {
	length, n := binary.Uvarint(b)
	if n <= 0 || length > uint64(len(b)-n) || length > math.MaxInt32 {
		return nil, nil, errRecord
	}
	end := n + int(length)
	return b[n:end:end], b[end:], nil
}

func (r *Record) bodySize() int {
	n := 8 + uvarintSize(uint64(r.Revision)) + uvarintSize(uint64(len(r.Stream))) + len(r.Stream) + len(r.Event)
	if r.hasFields() {
		fields := r.fieldsSize()
		n += 1 + uvarintSize(uint64(fields)) + fields
	}
	return n
}

// size is the number of bytes that the record adds to its chunk, and to
// Mark.SegmentBytes.
func (r *Record) size() int64 {
	n := r.bodySize()
	return int64(uvarintSize(uint64(n)) + n)
}

// Clone returns a record that shares no memory with r. It is the one way to keep a record
// that a Reader returned.
func (r Record) Clone() Record {
	return r.copiedBy(strings.Clone, bytes.Clone)
}

// copiedBy returns r with copies of all fields that may point into a reader's memory.
func (r *Record) copiedBy(text func(string) string, data func([]byte) []byte) Record {
	c := *r
	c.Stream, c.Actor, c.Origin, c.Event = text(r.Stream), text(r.Actor), text(r.Origin), data(r.Event)
	return c
}

func uvarintSize(v uint64) int { return (bits.Len64(v|1) + 6) / 7 }
