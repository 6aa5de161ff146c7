package runop

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// DefaultRetention is how long ended runs are kept if their workflow sets no retention age.
const DefaultRetention = 7 * 24 * time.Hour

// Definition is a decoded edri.v1.DefineWorkflow. It is also the row of a workflow. The stored layout is: version | the
// protobuf message as it was received.
type Definition struct {
	Name           []byte
	Version        uint32
	description    []byte
	Attributes     []Attribute
	retentionAge   int64
	RetentionCount uint64
	Queue          Queue // the name is empty if the workflow has no queue
	KeyAttribute   []byte

	QueueField []byte // the encoded protobuf field "queue", or nil if the message lacks it
	Wire       []byte
}

// ParseAttributes parses a JSON object of search attributes, and checks them against the workflow's declaration. A nil
// value in the result removes an attribute. Large numbers are rounded, unless the last argument is true.
func (d *Definition) ParseAttributes(text []byte, exact bool) (map[string]attr.Value, error) {
	if len(text) == 0 {
		return nil, nil
	}
	given := map[string]jsonread.Value{} // If a name appears twice, the last value wins.
	if !jsonread.Members(text, func(name, v jsonread.Value) { given[name.Text()] = v }) {
		return nil, check.Invalid("attributes: is no JSON object")
	}
	values := make(map[string]attr.Value, len(given))
	for _, name := range slices.Sorted(maps.Keys(given)) {
		typ, ok := d.Attribute(name)
		if !ok {
			// Use %+q, because the output of %q depends on the Unicode version, and all nodes must agree.
			return nil, check.Invalid("attributes: workflow %s declares no attribute %+q", d.Name, name)
		}
		v, err := typ.Convert(name, given[name], exact)
		if err != nil {
			return nil, err
		}
		values[name] = v
	}
	return values, nil
}

// Attribute returns the type of a search attribute. It returns false if the workflow declares no attribute with this
// name.
func (d *Definition) Attribute(name string) (attr.Type, bool) {
	for _, a := range d.Attributes {
		if string(a.Name) == name {
			return a.Type, true
		}
	}
	return 0, false
}

// Keep returns the retention period of ended runs, in nanoseconds.
func (d *Definition) Keep() int64 { return cmp.Or(d.retentionAge, int64(DefaultRetention)) }

// KeepQueue copies the queue of the previous definition into d's message. It also copies the declaration of the
// attribute that serves as the queue key, because a start with an undeclared attribute is refused.
func (d *Definition) KeepQueue(before *Definition) {
	key := before.KeyAttribute
	d.Wire = wire.AppendBytes(wire.AppendMessage(rows.Clone(d.Wire), 7, before.QueueField), 8, key)
	if _, declared := d.Attribute(string(key)); len(key) > 0 && !declared {
		typ, _ := before.Attribute(string(key))
		d.Wire = wire.AppendMessage(d.Wire, 4, wire.AppendUint(wire.AppendBytes(nil, 1, key), 2, uint64(typ)))
	}
}

// Attribute declares a search attribute of a workflow.
type Attribute struct {
	Name []byte
	Type attr.Type
}

// DecodeDefinition decodes an edri.v1.DefineWorkflow.
func DecodeDefinition(b []byte) (Definition, error) { return decodeDefinition(b, false) }

// DecodeStoredDefinition decodes the message in a workflow's row. That message may have key_attribute twice: empty from
// the client, and then with the value that KeepQueue has added.
func DecodeStoredDefinition(b []byte) (Definition, error) { return decodeDefinition(b, true) }

func decodeDefinition(b []byte, stored bool) (Definition, error) {
	d := Definition{Wire: b}
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&d.Name)
		case 2:
			f.SetUint32(&d.Version)
		case 3:
			f.SetBytes(&d.description)
		case 4:
			if f.WantBytes() {
				a, err := decodeAttribute(f.Bytes)
				f.Fail(err)
				d.Attributes = append(d.Attributes, a)
			}
		case 5:
			f.SetInt64(&d.retentionAge)
		case 6:
			f.SetUint64(&d.RetentionCount)
		case 7:
			d.Queue.declare(&f)
			d.QueueField = append([]byte{}, f.Bytes...)
		case 8:
			if f.WantBytes() && (!stored || len(f.Bytes) > 0) {
				f.SetBytes(&d.KeyAttribute)
			}
		default:
			f.Unknown()
		}
	}
	return d, f.Err()
}

func decodeAttribute(b []byte) (Attribute, error) {
	var a Attribute
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&a.Name)
		case 2:
			if f.Within(uint64(attr.TypeTime)) {
				a.Type = attr.Type(f.Value)
			}
		default:
			f.Unknown()
		}
	}
	return a, f.Err()
}
