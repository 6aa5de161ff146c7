package spans

import (
	"iter"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Fields of edri.v1.Commit, CloudEvent, StartRun and AdvanceRun, of an entry of the attributes, and of its value.
const (
	commitOps = 7

	eventID         = 1
	eventType       = 4
	eventAttributes = 5

	startID       = 1
	startType     = 2
	startParent   = 14 // the state follows
	advanceParent = 16 // the state follows

	entryName   = 1
	entryValue  = 2
	valueString = 3
)

// eventField returns the field of an operation's event; 0: it has none.
func eventField(op uint32) uint32 {
	switch op {
	case ops.Append:
		return 4
	case ops.Respond:
		return 3
	case ops.SendRequest, ops.AppendLater:
		return 2
	}
	return 0
}

// Item is an event, or the start or an advance of a run. Its bytes alias the commit.
type Item struct {
	Op       uint32
	Type, ID []byte // an advance has neither
	Trace    Context
}

// Items yields the operations of an encoded commit that can carry a context.
func Items(commit []byte) iter.Seq[Item] {
	return func(yield func(Item) bool) {
		for f := wire.Walk(commit); f.Next(); {
			op := wire.Walk(f.Bytes)
			if f.Number != commitOps || f.Varint || !op.Next() || op.Varint {
				continue
			}
			var item Item
			switch body := op.Bytes; {
			case op.Number == ops.StartRun:
				item = Item{Type: field(body, startType), ID: field(body, startID), Trace: contextAt(body, startParent)}
			case op.Number == ops.AdvanceRun:
				item.Trace = contextAt(body, advanceParent)
			case eventField(op.Number) != 0:
				item = ItemOf(field(body, eventField(op.Number)))
			default:
				continue
			}
			item.Op = op.Number
			if !yield(item) {
				return
			}
		}
	}
}

// ItemOf describes an encoded event.
func ItemOf(encoded []byte) Item {
	var item Item
	var parent, state []byte
	for f := wire.Walk(encoded); f.Next(); {
		switch {
		case f.Varint:
		case f.Number == eventID:
			item.ID = f.Bytes
		case f.Number == eventType:
			item.Type = f.Bytes
		case f.Number == eventAttributes:
			switch string(field(f.Bytes, entryName)) {
			case event.AttrTraceParent:
				parent = textOf(f.Bytes)
			case event.AttrTraceState:
				state = textOf(f.Bytes)
			}
		}
	}
	item.Trace = Parse(string(parent), string(state))
	return item
}

func textOf(entry []byte) []byte { return field(field(entry, entryValue), valueString) }

func contextAt(message []byte, parent uint32) Context {
	return Parse(string(field(message, parent)), string(field(message, parent+1)))
}

// field returns the bytes of a message's field; nil: it has none.
func field(message []byte, number uint32) []byte {
	for f := wire.Walk(message); f.Next(); {
		if f.Number == number && !f.Varint {
			return f.Bytes
		}
	}
	return nil
}

// Carry returns an encoded commit in which c is the context of each event and start that has none. It also replaces
// the context inherited, unless that is zero.
// The given bytes are not changed. They are returned if the result would exceed the default limit of a commit.
func Carry(commit []byte, c, inherited Context) []byte {
	if c.IsZero() {
		return commit
	}
	carried := wire.Rewrite(commit, commitOps, func(op []byte) []byte {
		f := wire.Walk(op)
		switch {
		case !f.Next():
		case f.Number == ops.StartRun:
			return wire.Rewrite(op, f.Number, func(start []byte) []byte {
				if !lacksContext(start) {
					return start
				}
				return wire.AppendBytes(wire.AppendBytes(start[:len(start):len(start)], startParent, c.Parent), startParent+1, c.State)
			})
		case eventField(f.Number) != 0:
			return wire.Rewrite(op, f.Number, func(body []byte) []byte {
				return wire.Rewrite(body, eventField(f.Number), func(e []byte) []byte { return c.inEvent(e, inherited) })
			})
		}
		return op
	})
	const head = 1 << 10 // more than the other fields of a commit
	if len(carried)+head > event.DefaultLimits().Commit {
		return commit
	}
	return carried
}

// lacksContext reports whether an encoded StartRun is well-formed, and has neither traceparent nor tracestate.
// Bytes that are added to a truncated message could become the rest of its last field.
func lacksContext(start []byte) bool {
	f := wire.Walk(start)
	for f.Next() {
		if f.Number == startParent || f.Number == startParent+1 {
			return false
		}
	}
	return f.Err() == nil
}

// inEvent returns an encoded event with the context, unless the event has its own traceparent or tracestate.
func (c Context) inEvent(encoded []byte, inherited Context) []byte {
	with := make([]byte, 0, len(encoded)+len(c.Parent)+len(c.State)+48)
	var found Context
	count, size, traced := 0, 0, false
	f := wire.Walk(encoded)
	for f.Next() {
		if f.Number == eventAttributes && !f.Varint {
			switch string(field(f.Bytes, entryName)) {
			case event.AttrTraceParent:
				found.Parent, traced = string(textOf(f.Bytes)), true
				continue
			case event.AttrTraceState:
				found.State, traced = string(textOf(f.Bytes)), true
				continue
			}
			count, size = count+1, size+len(f.Bytes)
		}
		with = f.Append(with)
	}
	if traced && (inherited.IsZero() || found != inherited) {
		return encoded
	}
	if f.Err() != nil || count+reservedAttributes > event.MaxAttributes || size+reservedBytes > event.MaxAttributesBytes {
		return encoded
	}
	return AppendAttributes(with, c)
}

// AppendAttributes appends a context to an encoded event.
func AppendAttributes(dst []byte, c Context) []byte {
	for _, a := range [...][2]string{{event.AttrTraceParent, c.Parent}, {event.AttrTraceState, c.State}} {
		if a[1] != "" {
			var value, entry [96]byte
			dst = wire.AppendMessage(dst, eventAttributes,
				wire.AppendMessage(wire.AppendBytes(entry[:0], entryName, a[0]), entryValue, wire.AppendBytes(value[:0], valueString, a[1])))
		}
	}
	return dst
}
