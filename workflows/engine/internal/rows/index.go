package rows

import (
	"bytes"
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
)

// The built-in fields of the index. They cannot collide with attributes, whose names never contain a dot.
const (
	FieldStatus = ".status"
	FieldType   = ".type"
)

// IndexKey returns the key of an index row. The stored layout is: kind | field | 0 | value, encoded by
// attr.AppendOrdered | BE8 run number.
func IndexKey(field string, v attr.Value, number uint64) []byte {
	key := append(append(append(make([]byte, 0, usualKey), KindIndex), field...), 0)
	return binary.BigEndian.AppendUint64(attr.AppendOrdered(key, v), number)
}

// IndexPrefix returns the key prefix of all runs whose field has the value v.
func IndexPrefix(field string, v attr.Value) []byte { return attr.AppendOrdered(FieldPrefix(field), v) }

// FieldPrefix returns the key prefix of a field's whole index.
func FieldPrefix(field string) []byte { return append(append([]byte{KindIndex}, field...), 0) }

// IndexRun adds a new run to the indexes of status, type and attributes.
func IndexRun(tx *core.Tx, r *Run, values map[string]attr.Value) {
	IndexStatus(tx, r)
	tx.Put(IndexKey(FieldType, string(r.Type), r.Number), []byte{Version})
	if len(values) == 0 {
		return // sorting allocates even then
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		tx.Put(IndexKey(name, values[name], r.Number), []byte{Version})
	}
}

// IndexStatus adds a run to the index of its current status.
func IndexStatus(tx *core.Tx, r *Run) {
	tx.Put(IndexKey(FieldStatus, r.Status.String(), r.Number), []byte{Version})
}

// UnindexStatus removes a run from the index of its current status. Call it before the status changes.
func UnindexStatus(tx *core.Tx, r *Run) {
	tx.Delete(IndexKey(FieldStatus, r.Status.String(), r.Number))
}

// UnindexRun removes a run from the indexes of status, type and attributes.
func UnindexRun(tx *core.Tx, r *Run, values map[string]attr.Value) {
	UnindexStatus(tx, r)
	tx.Delete(IndexKey(FieldType, string(r.Type), r.Number))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		tx.Delete(IndexKey(name, values[name], r.Number))
	}
}

// AppendValues encodes attributes: their count, and then the name, type and value of each. A value keeps the type that
// the workflow declared when the value was set.
func AppendValues(dst []byte, values map[string]attr.Value) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(values)))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		dst = wire.AppendText(dst, name)
		switch v := values[name].(type) {
		case string:
			dst = wire.AppendText(append(dst, byte(attr.TypeString)), v)
		case float64:
			dst = binary.BigEndian.AppendUint64(append(dst, byte(attr.TypeNumber)), math.Float64bits(v))
		case attr.LargeNumber:
			dst = binary.BigEndian.AppendUint64(append(dst, storedLarge), math.Float64bits(v.Nearest))
			dst = wire.AppendText(dst, v.Digits)
		case bool:
			dst = append(dst, byte(attr.TypeBool), BoolByte(v))
		case int64:
			dst = binary.BigEndian.AppendUint64(append(dst, byte(attr.TypeTime)), uint64(v))
		}
	}
	return dst
}

func readValues(b *wire.Row) map[string]attr.Value {
	n := b.Uvarint()
	if n == 0 {
		return nil
	}
	values := map[string]attr.Value{}
	for ; n > 0 && b.More(); n-- {
		name := string(b.Text())
		switch attr.Type(b.Byte()) {
		case attr.TypeString:
			values[name] = string(b.Text())
		case attr.TypeNumber:
			values[name] = math.Float64frombits(b.BE8())
		case storedLarge:
			values[name] = attr.LargeNumber{Nearest: math.Float64frombits(b.BE8()), Digits: string(b.Text())}
		case attr.TypeBool:
			values[name] = b.Byte() != 0
		case attr.TypeTime:
			values[name] = int64(b.BE8())
		default:
			b.Fail()
		}
	}
	return values
}

// storedLarge marks an attr.LargeNumber in a row, in the place of an attr.Type.
const storedLarge = 4

// KeyAfter returns the first key after all keys with a prefix. The prefix must have a byte below 255.
func KeyAfter(prefix []byte) []byte {
	next := bytes.Clone(prefix)
	for i := len(next) - 1; i > 0; i-- {
		if next[i] < math.MaxUint8 {
			next[i]++
			return next[:i+1]
		}
	}
	next[0]++
	return next[:1]
}

// Span is the key range [Lo, Hi) in the index of one attribute.
type Span struct{ Lo, Hi []byte }
