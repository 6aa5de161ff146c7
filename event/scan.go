package event

import (
	"bytes"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// Header is a view of an encoded event. Its slices alias the event's bytes. A nil slice means that
// the attribute is absent.
type Header struct {
	ID, Source, Type []byte
	Subject          []byte
	DataContentType  []byte
	DataSchema       []byte
	// Correlation, PartitionKey and Kind are extensions that edri acts on. They are also nil if the
	// extension is not a string.
	Correlation  []byte
	PartitionKey []byte
	Kind         []byte
	// Data may be empty without being nil: then the event has data of no bytes.
	Data []byte

	encoded []byte
	// sorted says that the attributes stand in ascending order of their names.
	sorted bool
	// timed says that the event has a time, which is in seconds and nanos.
	timed      bool
	extensions uint16 // their number
	nanos      int32
	seconds    int64
}

// DefaultStream returns the name of the stream that the event goes to if the append
// names none: the subject, else the source.
func (h *Header) DefaultStream() []byte {
	if len(h.Subject) > 0 {
		return h.Subject
	}
	return h.Source
}

// Time returns the event's own time, or the zero time if it has none.
func (h *Header) Time() time.Time {
	if !h.timed {
		return time.Time{}
	}
	return time.Unix(h.seconds, int64(h.nanos)).UTC()
}

// ScanHeader reads an encoded event without allocating. It accepts only one unambiguous CloudEvent
// 1.0: no unknown, repeated or wrongly typed fields and attributes, no missing id, source or type.
// It does not check the rules of each attribute. CheckEncoded does that when an event enters edri.
func ScanHeader(b []byte) (Header, error) {
	h := Header{}
	if err := h.scan(b, nil); err != nil {
		return Header{}, err
	}
	return h, nil
}

// scan fills h. check, where not nil, sees every attribute with its encoded length.
func (h *Header) scan(b []byte, check *checker) *Error {
	h.encoded, h.sorted = b, true
	var version, previous []byte
	var seen, twice uint64 // sets of nameBit
	count := 0
	for len(b) > 0 {
		num, body, n := consumeBytesField(b)
		if n < 0 {
			return badField(b)
		}
		b = b[n:]
		into := &version
		switch num {
		case fieldID:
			into = &h.ID
		case fieldSource:
			into = &h.Source
		case fieldSpecVersion:
		case fieldType:
			into = &h.Type
		case fieldBinaryData, fieldTextData:
			into = &h.Data
			if check != nil && num == fieldTextData {
				check.text = true
			}
		case fieldAttributes:
			count++
			if count > MaxAttributes {
				return TooLarge("number of attributes", int64(count), MaxAttributes)
			}
			var a attribute
			if err := a.parse(body); err != nil {
				return err
			}
			if bytes.Compare(a.name, previous) <= 0 {
				h.sorted = false
			}
			bit := nameBit(a.name)
			previous, seen, twice = a.name, seen|bit, twice|seen&bit
			if err := h.keep(&a); err != nil {
				return err
			}
			if check != nil {
				if err := check.attribute(&a, len(body)); err != nil {
					return err
				}
			}
			continue
		default:
			return unknownField(num)
		}
		if *into != nil {
			return Errorf(CodeInvalid, "event: field %d appears twice", num)
		}
		*into = body
	}
	if err := h.complete(version); err != nil {
		return err
	}
	if !h.sorted && twice != 0 {
		return h.refuseDuplicates()
	}
	return nil
}

// nameBit hashes a name to one bit, which differs for the usual attributes.
func nameBit(name []byte) uint64 { return 1 << ((3*len(name) + int(name[len(name)/2])) % 64) }

// complete checks that the required attributes are there.
func (h *Header) complete(version []byte) *Error {
	switch {
	case string(version) != specVersion:
		if version == nil {
			return Errorf(CodeInvalid, "specversion: is missing")
		}
		return Errorf(CodeInvalid, "specversion %s: only 1.0 is supported", quote(version))
	case len(h.ID) == 0:
		return Errorf(CodeInvalid, "id: is missing")
	case len(h.Source) == 0:
		return Errorf(CodeInvalid, "source: is missing")
	case len(h.Type) == 0:
		return Errorf(CodeInvalid, "type: is missing")
	}
	return nil
}

// keep remembers the attributes that Header shows.
func (h *Header) keep(a *attribute) *Error {
	want := ValueString
	var into *[]byte
	switch string(a.name) {
	case attrSubject:
		into = &h.Subject
	case attrDataContentType:
		into = &h.DataContentType
	case attrDataSchema:
		into, want = &h.DataSchema, ValueURI
	case attrTime:
		want = ValueTimestamp
		if a.kind == want && a.num == minSeconds && a.nanos == 0 {
			return Errorf(CodeInvalid, "time 0001-01-01T00:00:00Z: stands for no time")
		}
		h.timed, h.seconds, h.nanos = true, a.num, a.nanos
	case AttrCorrelation, AttrPartitionKey, AttrKind:
		h.extensions++
		if a.kind == want {
			h.keepExtension(a)
		}
		return nil
	default:
		h.extensions++
		return nil
	}
	if a.kind != want {
		return Errorf(CodeInvalid, "%s: is of type %s, want %s", a.name, a.kind, want)
	}
	if into != nil {
		if len(a.raw) == 0 {
			return Errorf(CodeInvalid, "%s: is empty", a.name)
		}
		*into = a.raw
	}
	return nil
}

func (h *Header) keepExtension(a *attribute) {
	switch string(a.name) {
	case AttrCorrelation:
		h.Correlation = a.raw
	case AttrPartitionKey:
		h.PartitionKey = a.raw
	case AttrKind:
		h.Kind = a.raw
	}
}

// attributes yields the attributes of a scanned event in the order of the bytes.
func (h *Header) attributes(yield func(attribute) bool) {
	for b := h.encoded; len(b) > 0; {
		num, body, n := consumeBytesField(b)
		if n < 0 {
			return
		}
		b = b[n:]
		if num != fieldAttributes {
			continue
		}
		var a attribute
		if a.parse(body) != nil || !yield(a) {
			return
		}
	}
}

// refuseDuplicates is quadratic; MaxAttributes bounds it. Attributes in the order of
// their names, as AppendEvent writes them, do not need it.
func (h *Header) refuseDuplicates() *Error {
	var names [MaxAttributes][]byte
	n := 0
	for a := range h.attributes {
		for _, name := range names[:n] {
			if bytes.Equal(name, a.name) {
				return Errorf(CodeInvalid, "attribute %s: appears twice", quote(a.name))
			}
		}
		names[n] = a.name
		n++
	}
	return nil
}

// consumeBytesField reads a length-delimited field, the only kind that an event and its
// map entries have. n is negative where b starts with none.
func consumeBytesField(b []byte) (num protowire.Number, body []byte, n int) {
	// Field numbers below 16 have tags of one byte, most lengths one or two: reading
	// those here takes a third of the time that the general way does.
	if len(b) < 3 || b[0] >= 0x80 || b[0]&7 != byte(protowire.BytesType) || b[0] < 1<<3 {
		return consumeAnyBytesField(b)
	}
	size, start := int(b[1]), 2
	if size >= 0x80 {
		if b[2] >= 0x80 {
			return consumeAnyBytesField(b)
		}
		size, start = size&0x7f|int(b[2])<<7, 3
	}
	end := start + size
	if end > len(b) {
		return 0, nil, -1
	}
	return protowire.Number(b[0] >> 3), b[start:end], end
}

func consumeAnyBytesField(b []byte) (num protowire.Number, body []byte, n int) {
	num, typ, n := protowire.ConsumeTag(b)
	if n < 0 || typ != protowire.BytesType {
		return 0, nil, -1
	}
	body, m := protowire.ConsumeBytes(b[n:])
	if m < 0 {
		return 0, nil, -1
	}
	return num, body, n + m
}

// badField says why consumeBytesField refused b.
func badField(b []byte) *Error {
	num, typ, n := protowire.ConsumeTag(b)
	if n >= 0 && typ != protowire.BytesType {
		return Errorf(CodeInvalid, "event: field %d has wire type %d, which no field of an event has", num, typ)
	}
	return Errorf(CodeInvalid, "event: malformed protobuf")
}

func unknownField(num protowire.Number) *Error {
	if num == fieldProtoData {
		return Errorf(CodeInvalid, "proto_data: data inside google.protobuf.Any is not supported; send its bytes as binary_data")
	}
	return Errorf(CodeInvalid, "event: has the unknown field %d", num)
}
