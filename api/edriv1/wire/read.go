package wire

import "google.golang.org/protobuf/encoding/protowire"

const (
	responseEvents  protowire.Number = 1
	responseCursor  protowire.Number = 2
	responseEnd     protowire.Number = 3
	responseLooked  protowire.Number = 4
	responseWarning protowire.Number = 5
	responseWhere   protowire.Number = 6

	recordedPosition protowire.Number = 1
	recordedRevision protowire.Number = 2
	recordedStream   protowire.Number = 3
	recordedStamp    protowire.Number = 4
	recordedEvent    protowire.Number = 5
	recordedActor    protowire.Number = 6
	recordedCause    protowire.Number = 7
	recordedOrigin   protowire.Number = 8
	recordedRoute    protowire.Number = 9
)

// Recorded is a decoded edri.v1.RecordedEvent with its event as encoded bytes.
type Recorded struct {
	Position, Revision uint64
	Stream             []byte
	Stamp              int64 // nanoseconds since 1970
	Event              []byte
	Actor              []byte
	Cause              uint64
	Origin             []byte
	Route              []string
}

// Traces returns the fields of a RecordedEvent that tell where it came from; nil: there are none.
func Traces(actor string, cause uint64) []byte {
	if actor == "" && cause == 0 {
		return nil
	}
	return appendVarint(AppendMessage(nil, recordedActor, []byte(actor)), recordedCause, cause)
}

// AppendOrigin appends to Traces the fields of an event that came over a link.
func AppendOrigin(traces []byte, origin string, route []string) []byte {
	traces = protowire.AppendString(protowire.AppendTag(traces, recordedOrigin, protowire.BytesType), origin)
	for _, cluster := range route {
		traces = protowire.AppendString(protowire.AppendTag(traces, recordedRoute, protowire.BytesType), cluster)
	}
	return traces
}

// AppendRecorded appends a RecordedEvent, with its Traces.
func AppendRecorded[S ~string | ~[]byte](dst []byte, position, revision uint64, stream S, stamp int64, event, traces []byte) []byte {
	dst = appendVarint(dst, recordedPosition, position)
	dst = appendVarint(dst, recordedRevision, revision)
	if len(stream) > 0 {
		dst = protowire.AppendTag(dst, recordedStream, protowire.BytesType)
		dst = protowire.AppendVarint(dst, uint64(len(stream)))
		dst = append(dst, stream...)
	}
	dst = appendVarint(dst, recordedStamp, uint64(stamp))
	return append(AppendMessage(dst, recordedEvent, event), traces...)
}

// AppendResponseEvent appends a RecordedEvent to the ReadResponse in dst.
func AppendResponseEvent[S ~string | ~[]byte](dst []byte, position, revision uint64, stream S, stamp int64, event, traces []byte) []byte {
	size := sizeVarint(recordedPosition, position) + sizeVarint(recordedRevision, revision) +
		sizeVarint(recordedStamp, uint64(stamp)) + sizeBytes(recordedEvent, len(event)) + len(traces)
	if len(stream) > 0 {
		size += sizeBytes(recordedStream, len(stream))
	}
	dst = protowire.AppendTag(dst, responseEvents, protowire.BytesType)
	dst = protowire.AppendVarint(dst, uint64(size))
	return AppendRecorded(dst, position, revision, stream, stamp, event, traces)
}

// AppendResponseCursor appends the cursor to the ReadResponse in dst.
func AppendResponseCursor(dst []byte, cursor string) []byte {
	dst = protowire.AppendTag(dst, responseCursor, protowire.BytesType)
	return protowire.AppendString(dst, cursor)
}

// AppendResponseEnd appends the end of the read to the ReadResponse in dst.
func AppendResponseEnd(dst []byte, end uint64) []byte {
	return appendVarint(dst, responseEnd, end)
}

// AppendResponsePosition appends how far the read has looked to the ReadResponse in dst.
func AppendResponsePosition(dst []byte, looked uint64) []byte {
	return appendVarint(dst, responseLooked, looked)
}

// Decode fills r from an encoded RecordedEvent; Stream and Event alias b.
func (r *Recorded) Decode(b []byte) error {
	*r = Recorded{}
	f := Walk(b)
	for f.Next() {
		if v, ok := f.Varint(recordedPosition); ok {
			r.Position = v
		} else if v, ok := f.Varint(recordedRevision); ok {
			r.Revision = v
		} else if m, ok := f.Bytes(recordedStream); ok {
			r.Stream = m
		} else if v, ok := f.Varint(recordedStamp); ok {
			r.Stamp = int64(v)
		} else if m, ok := f.Bytes(recordedEvent); ok {
			r.Event = m
		} else if m, ok := f.Bytes(recordedActor); ok {
			r.Actor = m
		} else if v, ok := f.Varint(recordedCause); ok {
			r.Cause = v
		} else if m, ok := f.Bytes(recordedOrigin); ok {
			r.Origin = m
		} else if m, ok := f.Bytes(recordedRoute); ok {
			r.Route = append(r.Route, string(m))
		}
	}
	return f.Err()
}

// SplitResponse returns the encoded RecordedEvents of an encoded ReadResponse,
// appended to dst, its cursor, the end of the read and how far it has looked.
func SplitResponse(dst [][]byte, b []byte) (events [][]byte, cursor string, end, looked uint64, err error) {
	f := Walk(b)
	for f.Next() {
		if m, ok := f.Bytes(responseEvents); ok {
			dst = append(dst, m)
		} else if m, ok := f.Bytes(responseCursor); ok {
			cursor = string(m)
		} else if v, ok := f.Varint(responseEnd); ok {
			end = v
		} else if v, ok := f.Varint(responseLooked); ok {
			looked = v
		}
	}
	return dst, cursor, end, looked, f.Err()
}

// AppendResponseWarning appends a warning to the ReadResponse in dst, unless it is empty.
func AppendResponseWarning(dst []byte, warning string) []byte {
	if warning == "" {
		return dst
	}
	return protowire.AppendString(protowire.AppendTag(dst, responseWarning, protowire.BytesType), warning)
}

// ResponseWarning returns the warning of a ReadResponse that SplitResponse accepts.
func ResponseWarning(b []byte) string {
	for f := Walk(b); f.Next(); {
		if m, ok := f.Bytes(responseWarning); ok {
			return string(m)
		}
	}
	return ""
}

// AppendWhereWarnings appends the warnings about a where to the ReadResponse in dst.
func AppendWhereWarnings(dst []byte, warnings []string) []byte {
	for _, warning := range warnings {
		dst = protowire.AppendString(protowire.AppendTag(dst, responseWhere, protowire.BytesType), warning)
	}
	return dst
}

// WhereWarnings returns the warnings about a where in a ReadResponse that SplitResponse accepts.
func WhereWarnings(b []byte) (warnings []string) {
	for f := Walk(b); f.Next(); {
		if m, ok := f.Bytes(responseWhere); ok {
			warnings = append(warnings, string(m))
		}
	}
	return warnings
}
