package history

import (
	"encoding/binary"
	"math/bits"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// sourcePrefix, followed by the workflow's name, is the source attribute of history events.
const sourcePrefix = "/edri/workflows/"

// Protobuf field numbers of io.cloudevents.v1.CloudEvent, of its attribute map entries, and of attribute values.
const (
	ceID          = 1
	ceSource      = 2
	ceSpecVersion = 3
	ceType        = 4
	ceAttributes  = 5
	ceText        = 7

	entryName  = 1
	entryValue = 2

	valueString    = 3
	valueTimestamp = 7
)

// EncodeEvent encodes the newest event of a run's history in the format of event.AppendEvent. The data is JSON, and the
// extra attributes are already encoded. Speed matters here: this is most of the work that a run causes on a node.
func EncodeEvent(r *rows.Run, again uint64, kind string, at int64, data, attributes []byte) []byte {
	const rest = 220 // an upper bound for the parts of fixed length
	b := make([]byte, 0, rest+len(r.ID)+3*len(r.Type)+len(r.Correlated())+len(data)+len(attributes))
	var space [3 * event.MaxNameBytes]byte
	b = wire.AppendBytes(b, ceID, appendEventID(space[:0], r, again))
	b = wire.AppendBytes(b, ceSource, AppendSource(space[:0], r.Type))
	b = wire.AppendBytes(b, ceSpecVersion, "1.0")
	b = wire.AppendBytes(b, ceType, append(append(space[:0], run.HistoryPrefix...), kind...))
	b = AppendTextAttribute(b, event.AttrCorrelation, r.Correlated())
	if data != nil {
		b = AppendTextAttribute(b, "datacontenttype", []byte("application/json"))
	}
	if rules := r.Rules(); rules >= replayrules.Defaults07 {
		b = AppendTextAttribute(b, replayrules.Attribute, strconv.AppendUint(space[:0], uint64(rules), 10))
	}
	b = AppendTextAttribute(b, "subject", r.ID)
	seconds, nanos := at/1e9, at%1e9
	t := wire.AppendUint(wire.AppendUint(space[:0], 1, uint64(seconds)), 2, uint64(nanos))
	b = appendAttribute(b, "time", valueTimestamp, t)
	if data != nil {
		b = wire.AppendMessage(b, ceText, data)
	}
	return append(b, attributes...)
}

// AppendTextAttribute appends a string attribute to an encoded event.
func AppendTextAttribute(dst []byte, name string, value []byte) []byte {
	return appendAttribute(dst, name, valueString, value)
}

// appendAttribute appends an entry of the attribute map, whose value has the one field kind.
func appendAttribute(dst []byte, name string, kind uint32, value []byte) []byte {
	size := fieldSize(len(value))
	dst = beginField(dst, ceAttributes, fieldSize(len(name))+fieldSize(size))
	dst = append(beginField(dst, entryName, len(name)), name...)
	return append(beginField(beginField(dst, entryValue, size), kind, len(value)), value...)
}

// beginField appends the tag and the length of a field whose number is below 16.
func beginField(dst []byte, number uint32, length int) []byte {
	const delimited = 2
	return binary.AppendUvarint(append(dst, byte(number<<3|delimited)), uint64(length))
}

// fieldSize returns the size of such a field.
func fieldSize(length int) int { return 1 + (bits.Len(uint(length)|1)+6)/7 + length }

// appendEventID appends the id of a run's newest event, which is "run number/event count". If that id is taken, the
// caller tries again with a counter above 0, which becomes a third part of the id.
func appendEventID(dst []byte, r *rows.Run, again uint64) []byte {
	dst = append(strconv.AppendUint(dst, r.Number, 10), '/')
	dst = strconv.AppendUint(dst, r.Events, 10)
	if again > 0 {
		dst = strconv.AppendUint(append(dst, '/'), again, 10)
	}
	return dst
}

// AppendSource appends the source attribute for a workflow's history events. It percent-encodes the workflow's name.
func AppendSource(dst, typ []byte) []byte {
	const upper = "0123456789ABCDEF"
	dst = append(dst, sourcePrefix...)
	for _, c := range typ {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("-._~/:@", c) >= 0 {
			dst = append(dst, c)
		} else {
			dst = append(dst, '%', upper[c>>4], upper[c&15])
		}
	}
	return dst
}
