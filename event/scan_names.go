package event

import "google.golang.org/protobuf/encoding/protowire"

// Names are the attributes that an event is searched by. They alias its bytes; one
// that is nil is absent.
type Names struct {
	Source, Type, Subject, Correlation []byte
}

// ScanNames finds the names of an encoded event that was checked before. It skips all other fields
// and checks nothing, so it takes less than half the time of ScanHeader. If ScanHeader accepts the
// event, both return the same names. Otherwise names may be missing.
func ScanNames(b []byte) Names {
	var n Names
	for len(b) > 0 {
		num, body, size := consumeBytesField(b)
		if size < 0 {
			break
		}
		b = b[size:]
		switch num {
		case fieldSource:
			n.Source = body
		case fieldType:
			n.Type = body
		case fieldAttributes:
			n.entry(body)
		}
	}
	return n
}

// entry reads an entry of the attributes map: its name and value, in either order.
func (n *Names) entry(b []byte) {
	num, name, size := consumeBytesField(b)
	if size < 0 || num == entryKey && n.field(name) == nil {
		return
	}
	second, value, size := consumeBytesField(b[size:])
	if size < 0 {
		return
	}
	if num == entryValue && second == entryKey {
		name, value = value, name
	}
	kind, text, size := consumeBytesField(value)
	if into := n.field(name); into != nil && size >= 0 && kind == protowire.Number(ValueString) {
		*into = text
	}
}

// field returns the place for an attribute of the map, or nil.
func (n *Names) field(name []byte) *[]byte {
	switch string(name) {
	case attrSubject:
		return &n.Subject
	case AttrCorrelation:
		return &n.Correlation
	}
	return nil
}
