package links

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/origin"
)

// Stored links and the operations on them are protobuf messages. Each type lists its fields once, for both encode and
// decode. A new field goes last.

// encode appends a protobuf message to dst. The fields are given as pointers, in the order of their field numbers from
// 1 on.
func encode(dst []byte, fields ...any) []byte {
	for i, field := range fields {
		number := uint32(i + 1)
		switch v := field.(type) {
		case *string:
			dst = wire.AppendBytes(dst, number, *v)
		case *[]string:
			for _, text := range *v {
				dst = wire.AppendMessage(dst, number, text)
			}
		case *bool:
			dst = wire.AppendBool(dst, number, *v)
		case *int64:
			dst = wire.AppendUint(dst, number, uint64(*v))
		case *uint64:
			dst = wire.AppendUint(dst, number, *v)
		case *event.Position:
			dst = wire.AppendUint(dst, number, uint64(*v))
		case *event.Epoch:
			dst = wire.AppendBytes(dst, number, v[:])
		case *origin.Lineage:
			dst = wire.AppendBytes(dst, number, v.Append(nil))
		case *Config:
			dst = wire.AppendBytes(dst, number, v.Encode())
		default:
			panic("links: a field has an unknown type")
		}
	}
	return dst
}

// decode is the inverse of encode. The fields share no memory with b.
func decode(b []byte, fields ...any) error {
	f := wire.Walk(b)
	for f.Next() {
		if int(f.Number) > len(fields) {
			f.Unknown()
			break
		}
		var err error
		switch v := fields[f.Number-1].(type) {
		case *string:
			f.SetString(v)
		case *[]string:
			if f.WantBytes() {
				*v = append(*v, string(f.Bytes))
			}
		case *bool:
			f.SetBool(v)
		case *int64:
			f.SetInt64(v)
		case *uint64:
			f.SetUint64(v)
		case *event.Position:
			f.SetUint64((*uint64)(v))
		case *event.Epoch:
			if f.WantBytes() && len(f.Bytes) != len(v) {
				f.Failf("an epoch has %d bytes", len(f.Bytes))
			}
			copy(v[:], f.Bytes)
		case *origin.Lineage:
			if f.WantBytes() {
				*v, err = origin.ParseLineage(f.Bytes)
			}
		case *Config:
			if f.WantBytes() {
				*v, err = DecodeConfig(f.Bytes)
			}
		}
		if err != nil {
			f.Fail(err)
		}
	}
	return f.Err()
}
