package wire

import "encoding/binary"

// Rewrite returns a copy of a message in which change has replaced the bytes of each field with a number. It returns
// a malformed message as it is.
func Rewrite(message []byte, number uint32, change func([]byte) []byte) []byte {
	changed := make([]byte, 0, len(message)+96)
	f := Walk(message)
	for f.Next() {
		if f.Number == number && !f.Varint {
			changed = AppendMessage(changed, number, change(f.Bytes))
		} else {
			changed = f.Append(changed)
		}
	}
	if f.Err() != nil {
		return message
	}
	return changed
}

// Insert returns a copy of a message with one more encoded field, which has the given number. The field stands before
// the first higher number, where a protobuf encoder writes it. Insert returns the message as it is if it is malformed,
// or if it has the field already.
func Insert(message []byte, number uint32, field []byte) []byte {
	with := make([]byte, 0, len(message)+len(field))
	f := Walk(message)
	for f.Next() {
		if f.Number == number {
			return message
		}
		if f.Number > number {
			with = append(with, field...)
			field = nil
		}
		with = f.Append(with)
	}
	if f.Err() != nil {
		return message
	}
	return append(with, field...)
}

// Find returns the first field of a message that has a number, or a zero field.
func Find(message []byte, number uint32) Fields {
	for f := Walk(message); f.Next(); {
		if f.Number == number {
			return f
		}
	}
	return Fields{}
}

// Append appends the current field to dst. It keeps a zero, which may be the value of a oneof.
func (f *Fields) Append(dst []byte) []byte {
	if f.Varint {
		return binary.AppendUvarint(appendTag(dst, f.Number, typeVarint), f.Value)
	}
	return AppendMessage(dst, f.Number, f.Bytes)
}
