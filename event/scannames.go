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
	if size < 0 {
		return
	}
	second, value, size2 := consumeBytesField(b[size:])
	if size2 < 0 {
		return
	}
	if num == entryValue && second == entryKey {
		name, value = value, name
	}
	var into *[]byte
	switch len(name) { // no two names that matter have one length
	case len(attrSubject):
		if string(name) == attrSubject {
			into = &n.Subject
		}
	case len(AttrCorrelation):
		if string(name) == AttrCorrelation {
			into = &n.Correlation
		}
	}
	if into == nil {
		return
	}
	if kind, text, size := consumeBytesField(value); size >= 0 && kind == protowire.Number(ValueString) {
		*into = text
	}
}
